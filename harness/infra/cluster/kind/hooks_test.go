package kind

import (
	"slices"
	"testing"

	"reckon.dev/reckon/harness/recording"
)

func hookLog(err, namespace string) string {
	return `E0101 00:00:00.000000 1 kuberuntime_container.go:749] "PreStop hook failed" err=` + err +
		` pod="` + namespace + `/web-1" podUID="uid" containerName="app" containerID="containerd://1"` + "\n"
}

func TestParseHookFailures(t *testing.T) {
	const noProcess = `"rpc error: code = Unknown desc = failed to exec in container: OCI runtime exec failed: exec failed: unable to start container process: exec: `
	for name, c := range map[string]struct {
		err  string
		want recording.HookFailure
	}{
		"no file":      {noProcess + `\"/bin/sh\": stat /bin/sh: no such file or directory: unknown"`, recording.HookFailure{MissingProgram: "/bin/sh"}},
		"not in PATH":  {noProcess + `\"sleep\": executable file not found in $PATH: unknown"`, recording.HookFailure{MissingProgram: "sleep"}},
		"exit code":    {"<\n\tcommand '/bin/sh -c curl secret' exited with 127: /bin/sh: 1: curl: not found\n >", recording.HookFailure{ExitCode: 127}},
		"quoted cause": {`"command 'app' exited with 1: process: exec: \"secret\": executable file not found"`, recording.HookFailure{ExitCode: 1}},
		"HTTP":         {`"Get \"http://10.244.0.5:80/quit?secret\": EOF"`, recording.HookFailure{}},
	} {
		c.want.PodUID, c.want.Container = "uid", "app"
		if got := parseHookFailures("start\n"+hookLog(c.err, "other")+hookLog(c.err, "run"), "run"); !slices.Equal(got, []recording.HookFailure{c.want}) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func FuzzParseHookFailures(f *testing.F) {
	f.Add(hookLog(`"command 'app' exited with 1: "`, "run"))
	f.Fuzz(func(t *testing.T, log string) {
		for _, failure := range parseHookFailures(log, "run") {
			if failure.PodUID == "" || failure.Container == "" {
				t.Errorf("%+v names no container", failure)
			}
		}
	})
}
