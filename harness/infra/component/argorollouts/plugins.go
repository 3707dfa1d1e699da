package argorollouts

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/infra/process"
)

// A Plugin is the program of a traffic router plugin, or of a step plugin. Path is absolute.
type Plugin struct {
	Name, Path string
	IsStep     bool
}

// pluginName is the form that the controller requires (utils/config/config.go:31, v1.8.2).
var pluginName = regexp.MustCompile(`^[a-zA-Z0-9-]+/[a-zA-Z0-9_.-]+$`)

// CheckPluginName returns an error if the controller would reject a plugin's name.
func CheckPluginName(name string) error {
	if !pluginName.MatchString(name) {
		return fmt.Errorf("invalid plugin name %q, expected its key in trafficRouting.plugins, such as argoproj-labs/gatewayAPI", name)
	}
	return nil
}

// PluginChecksum returns the SHA-256 of a plugin's program in hexadecimal. It fails unless path is an
// executable file.
func PluginChecksum(path string) (string, error) {
	switch info, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("%s does not exist; expected the plugin's program on this machine, because Reckon downloads no plugins", path)
	case err != nil:
		return "", err
	case !info.Mode().IsRegular():
		return "", fmt.Errorf("%s is not a regular file; expected the plugin's program", path)
	case info.Mode().Perm()&0o111 == 0:
		return "", fmt.Errorf("%s is not executable; if it is the plugin's program, run chmod +x on it", path)
	}
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, file)
	return fmt.Sprintf("%x", sum.Sum(nil)), err
}

// PluginConfig returns the ConfigMap that gives plugins to the controller in a namespace. The controller
// reads it when it starts.
func PluginConfig(namespace string, plugins []Plugin) *corev1.ConfigMap {
	items := map[string][]map[string]string{}
	for _, p := range plugins {
		key := "trafficRouterPlugins"
		if p.IsStep {
			key = "stepPlugins"
		}
		location := url.URL{Scheme: "file", Path: p.Path}
		items[key] = append(items[key], map[string]string{"name": p.Name, "location": location.String()})
	}
	data := map[string]string{}
	for key, list := range items {
		text, _ := json.Marshal(list) // strings always encode
		data[key] = string(text)
	}
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "argo-rollouts-config"},
		Data: data}
}

// pluginHandshake is the line with which a plugin announces its socket, in version 1 of the protocol
// (rollout/trafficrouting/plugin/client/client.go, v1.8.2).
var pluginHandshake = regexp.MustCompile(`^1\|1\|(unix|tcp)\|`)

// ProbePlugin starts a program as the controller does, and stops it again. It returns an error unless the
// program identifies itself as a traffic router plugin before ctx ends.
func ProbePlugin(ctx context.Context, path string) error {
	dir, err := os.MkdirTemp("", "reckon-plugin-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	sup := process.NewSupervisor(process.Options{})
	defer sup.Close(context.WithoutCancel(ctx))
	answered := make(chan struct{})
	answer := sync.OnceFunc(func() { close(answered) })
	p, err := startContained(ctx, sup, dir, process.Spec{
		Name: "the plugin", Path: path, LogPath: filepath.Join(dir, "log"), Env: []string{"ARGO_ROLLOUTS_RPC_PLUGIN=trafficrouter"},
		OnLogLine: func(line string) {
			if pluginHandshake.MatchString(line) {
				answer()
			}
		},
	})
	if err != nil {
		return err
	}
	select {
	case <-answered:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-p.Done():
	}
	exit, ok := errors.AsType[*process.ExitError](p.Err())
	if !ok {
		return p.Err()
	}
	detail := exit.PanicMessage
	if detail == "" {
		detail = strings.Join(exit.LogTail[max(0, len(exit.LogTail)-3):], " ")
	}
	return fmt.Errorf("it ended at once with %s and the output %.300q", exit.State, detail)
}

// containedScript runs its arguments after the first, which is their directory. A subshell stays behind in
// the same process group. Descriptor 3 closes only when Reckon is killed: the subshell then removes the
// directory and kills the group.
const containedScript = `dir=$1; shift
(trap '' HUP TERM; read -r _ <&3; rm -rf -- "$dir"; kill -s KILL 0) &
exec "$@" 3<&-`

// startContained starts a process in dir, such that neither dir nor any of its children outlives it. The
// controller copies plugins into its working directory, and each plugin leaves a socket in TMPDIR. The
// parent death signal would reach only the controller.
func startContained(ctx context.Context, sup *process.Supervisor, dir string, spec process.Spec) (*process.Process, error) {
	program, err := filepath.Abs(spec.Path)
	if err != nil {
		return nil, err
	}
	watched, held, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer watched.Close()
	spec.Path, spec.Dir = program, dir
	if _, err := os.Stat("/bin/sh"); err == nil { // the image for Jobs has none, and nothing outlives its pod
		spec.Path, spec.Args = "/bin/sh", slices.Concat([]string{"-c", containedScript, "sh", dir, program}, spec.Args)
		spec.ExtraFiles = []*os.File{watched}
	}
	spec.Env = append(spec.Env, "TMPDIR=.") // relative, because a socket's path is limited to 107 bytes
	p, err := sup.Start(ctx, spec)
	if err != nil {
		return nil, errors.Join(err, held.Close())
	}
	go func() {
		<-p.Done()
		_ = held.Close()
		_ = os.RemoveAll(dir) // the caller also removes it, or its parent
	}()
	return p, nil
}

// pluginFailure matches the controller's error for a plugin that cannot be started or initialized. It
// leaves out a failed ping, after which the controller starts the plugin again.
var pluginFailure = regexp.MustCompile(`unable to start plugin system: (unable to (?:[^"\\]|\\.)*)`)

// PluginFailure returns an error if a line of the controller's log reports that a plugin did not start.
func PluginFailure(line string) error {
	if found := pluginFailure.FindStringSubmatch(line); found != nil {
		return errors.New(found[1])
	}
	return nil
}
