package plan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/scenario"
)

// normalizeControllerManager removes the controller manager's version if it equals the Kubernetes
// version. Otherwise it checks the version skew against the API server.
func normalizeControllerManager(versions map[string]string) error {
	manager, ok := versions[scenario.ControllerManager]
	if !ok {
		return nil
	}
	server := versions[scenario.Kubernetes]
	if manager == server {
		delete(versions, scenario.ControllerManager)
		return nil
	}
	for _, component := range []string{scenario.Kubernetes, scenario.ControllerManager} {
		if dir, base := scenario.SplitVersion(versions[component]); dir != "" && base == "" {
			return fmt.Errorf("%s=%s: add the release that the directory is based on, such as %s@v1.37.2, "+
				"so that Reckon can check the version skew",
				component, dir, dir)
		}
	}
	return checkSkew(server, manager)
}

// checkSkew enforces the Kubernetes version skew policy: the controller manager must have the API
// server's minor version or the previous one. Patch versions are ignored.
func checkSkew(server, manager string) error {
	_, of := scenario.SplitVersion(server)
	_, base := scenario.SplitVersion(manager)
	allowed := allowedMinors(of)
	if slices.Contains(allowed, semver.MajorMinor(base)) {
		return nil
	}
	return fmt.Errorf("%s %s cannot run against the kube-apiserver of %s %s: the version skew policy of Kubernetes allows %s",
		scenario.ControllerManager, manager, scenario.Kubernetes, server, strings.Join(allowed, " and "))
}

// allowedMinors returns the API server's minor version, followed by the previous one.
func allowedMinors(server string) []string {
	own := semver.MajorMinor(server)
	minor, err := strconv.Atoi(strings.TrimPrefix(own, semver.Major(server)+"."))
	if err != nil || minor == 0 {
		return []string{own}
	}
	return []string{own, fmt.Sprintf("%s.%d", semver.Major(server), minor-1)}
}
