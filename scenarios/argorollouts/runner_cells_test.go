package argorollouts_test

// cells lists, by scenario, parameter overrides that cover all branches of the predictions.
var cells = map[string][]string{
	"rollout": {
		"", "script: [update, unpin stable]", "script: [update, stop controller, promote, lose 2 stable, restart controller]",
		"script: [update, {set: {dynamicStableScale: true}}, apply again]",
		"steps: [50, analysis], script: [update, analysis fails, retry, analysis passes]",
	},
	"blue-green": {
		"", "previewReplicaCount: 0", "approval: none", "approval: seconds", "approval: seconds, promoteEarly: true", "course: abort",
		"course: abort, abortScaleDownDelaySeconds: 0", "course: retry", "course: retry, previewReplicaCount: 0", "course: superseded",
		"course: superseded-approved, scaleDownDelaySeconds: 40", "course: rollback",
		"course: rollback, rollbackWindow: 3, previewReplicaCount: 0", "course: rollback, rollbackWindow: 3, promoteFull: true",
		"course: rollback, rollbackWindow: 3, approval: none", "course: rollback-early, previewReplicaCount: 0",
		"course: rollback-early, previewReplicaCount: 0, missingPods: 1", "course: rollback-early",
		"course: forward-again, previewReplicaCount: 0", "course: scaled",
	},
	"canary-superseded": {
		"", "routing: subsets", "missingPods: 1", "missingPods: 1, routing: subsets", "dynamicStableScale: true", "course: back-to-first",
		"course: back-to-first, missingPods: 2", "course: back-to-first, dynamicStableScale: true",
		"course: back-to-older, rollbackWindow: 3, routing: subsets", "course: third-then-first, rollbackWindow: 1",
		"course: third-then-first, rollbackWindow: 2", "course: third-then-second", "course: third-then-second, rollbackWindow: 3",
		"course: degraded, missingPods: 2", "course: degraded, missingPods: 6, routing: subsets",
	},
	"canary-steps-edited": {
		"", "routing: subsets", "newSteps: []", "newSteps: [30, pause forever, 60, pause forever, 100]", "newSteps: [80, pause forever]",
		"edit: replicas", "edit: replicas, newReplicas: 16, scaleBack: true", "edit: replicas, newReplicas: 0, scaleBack: true",
	},
	"canary-routing": {
		"", "routes: omitted", "routes: omitted, header: scaled", "virtualServices: 2", "header: first",
		"header: scaled", "header: removed",
		"header: scaled, course: third", "header: scaled, course: canary-lost", "header: scaled, course: degraded", "course: edited",
		"course: edited, virtualServices: 2",
	},
	"rollback-window": {
		"", "routing: subsets", "rollbackWindow: 0", "rollbackWindow: 0, routing: subsets", "replicas: 0",
		"replicas: 1, minPodsPerReplicaSet: 1", "steps: []", "steps: [100]", "steps: [5, pause]", "steps: [50, 20]",
		"steps: [50, 20], routing: subsets", "rollbackWindow: 0, steps: [5, pause forever, 100]",
		"steps: [{setCanaryScale: {replicas: 3}}, 5, 100]", "dynamicStableScale: true", "dynamicStableScale: true, routing: subsets",
		"oldReplicaSet: running, scaleDownDelaySeconds: 30", "oldReplicaSet: running, scaleDownDelaySeconds: 30, routing: subsets",
	},
	"rollback-window-abort": {
		"", "routing: subsets", "atWeight: 0", "rollbackWindow: 0, atWeight: 5", "steps: [5, pause]", "replicas: 0, atWeight: 0",
		"escape: promote-full", "escape: promote-full, steps: []", "escape: promote-full, routing: subsets",
	},
	"canary-abort": {
		"", "abortScaleDownDelaySeconds: -1", "abortScaleDownDelaySeconds: 0",
		"abortScaleDownDelaySeconds: 0, steps: [{setCanaryScale: {replicas: 3}}, 30, pause forever]", "stableMissing: 1",
		"stableMissing: 1, routing: subsets", "canaryMissing: 3, routing: subsets", "retry: after",
		"retry: at-once, again: true, abortScaleDownDelaySeconds: 10", "routing: none",
		"dynamicStableScale: true, steps: [20, 50, 80, pause forever]",
		"dynamicStableScale: true, steps: [20, 50, 80, pause forever], retry: after",
		"dynamicStableScale: true, steps: [20, 50, 80, pause forever], abortScaleDownDelaySeconds: 0",
		"dynamicStableScale: true, steps: [20, 50, 80, pause forever], abortScaleDownDelaySeconds: -1",
		"dynamicStableScale: true, steps: [20, 50, 80, pause forever], abortScaleDownDelaySeconds: -1, retry: at-once",
		"dynamicStableScale: true, steps: [20, 50, 80, pause forever], abortScaleDownDelaySeconds: -1, routing: subsets",
		"dynamicStableScale: true, steps: [20, 50, 80, pause forever], abortScaleDownDelaySeconds: -1, stableMissing: 1",
		"dynamicStableScale: true, abortScaleDownDelaySeconds: -1, minPodsPerReplicaSet: 3, steps: [5, 50, pause forever]",
	},
	"canary-sizes": {
		"", "replicas: 1", "replicas: 0", "replicas: 1, dynamicStableScale: true", "dynamicStableScale: true", "routing: subsets",
		"routing: none", "steps: [pause, 30, pause, pause forever, pause]",
		"steps: [{setCanaryScale: {replicas: 1}}, pause forever, 40, pause forever]",
		"steps: [{setCanaryScale: {weight: 30}}, pause forever, 40, pause forever]",
		"dynamicStableScale: true, steps: [{setCanaryScale: {replicas: 1}}, pause forever, 40, pause forever]",
		"steps: [{setCanaryScale: {replicas: 3}}, 40, pause forever, {setCanaryScale: {matchTrafficWeight: true}}, pause forever]",
		"routing: none, replicas: 0", "routing: none, replicas: 10, maxSurge: 0, maxUnavailable: 1",
		"routing: none, replicas: 10, maxSurge: 3, maxUnavailable: 0", "routing: none, replicas: 1, maxSurge: 0, maxUnavailable: 1",
		"routing: none, replicas: 1, maxSurge: 1, maxUnavailable: 0", "replicas: 20, maxSurge: 2, maxUnavailable: 0",
	},
	"canary-promote": {
		"when: paused, command: promote", "when: paused, command: promote-full", "when: paused, command: skip-step",
		"when: paused, command: skip-all", "when: scaling, command: promote", "when: scaling, command: promote-full",
		"when: scaling, command: skip-step", "when: scaling, command: skip-all", "when: no-pods, command: promote",
		"when: no-pods, command: promote-full", "when: no-pods, command: skip-step", "when: no-pods, command: skip-all",
		"when: aborted, command: promote", "when: aborted, command: promote-full", "when: aborted, command: skip-step",
		"when: aborted, command: skip-all", "dynamicStableScale: true", "dynamicStableScale: true, when: scaling",
		"routing: subsets, when: scaling", "routing: none", "dynamicStableScale: true, command: promote-full",
		"dynamicStableScale: true, when: scaling, command: promote-full", "routing: subsets, when: scaling, command: promote-full",
		"routing: none, command: promote-full", "steps: [20], when: no-pods",
		"replicas: 1, dynamicStableScale: true, command: promote-full, steps: [{setCanaryScale: {replicas: 2}}, pause forever]",
	},
	"canary-progress": {
		"", "progressDeadlineAbort: true", "progressDeadlineAbort: true, ready: 0", "progressDeadlineAbort: true, routing: subsets",
		"progressDeadlineAbort: true, dynamicStableScale: true", "progressDeadlineAbort: true, routing: none, ready: 2", "ready: 5",
		"threshold: pods, enough: 2", "threshold: pods, enough: 2, steps: [50]", "threshold: percent, enough: 60",
		"threshold: percent, enough: 50, steps: [50], ready: 5", "threshold: percent, enough: 80",
		"threshold: pods, enough: 0, ready: 0, steps: [50]", "replicas: 1, minPodsPerReplicaSet: 2, ready: 0",
	},
	"canary-autoscaled": {
		"", "when: scaling", "when: finishing", "routing: subsets", "routing: subsets, when: scaling", "dynamicStableScale: true",
		"dynamicStableScale: true, when: finishing", "maxReplicas: 12", "newLoad: 400", "newLoad: 2660",
		"load: 1000, newLoad: 1000, steps: [10, pause forever, 50, pause forever]",
		"replicas: 20, maxReplicas: 80, load: 1850, newLoad: 4000, when: scaling, steps: [5, pause forever, 10, pause forever]",
	},
	"upgrade-mid-flight": {
		"", "meanwhile: false", "routing: none", "election: true", "when: scaling", "when: scaling, how: kill", "when: scaling, at: write",
		"when: scaling, routing: subsets, meanwhile: false", "when: aborting", "when: aborting, meanwhile: false",
		"when: aborting, at: write, meanwhile: false",
		"when: aborting, meanwhile: false, dynamicStableScale: true, steps: [20, 50, 80, pause forever]",
		"when: aborting, meanwhile: false, dynamicStableScale: true, steps: [20, 50, 80, pause forever], abortScaleDownDelaySeconds: -1",
		"when: analysing, steps: [20, 50, pause forever, 100]", "when: analysing, steps: [20, 50, pause forever, 100], meanwhile: false",
		"when: rolling-back", "when: rolling-back, at: write", "when: rolling-back, routing: subsets",
		"when: rolling-back, meanwhile: false",
	},
}

// rejectedCells lists parameters that are invalid on v1.8.2. The golden files hold the error
// messages.
var rejectedCells = map[string][]string{
	"rollout": {
		"routing: subsets, script: [unpin stable]",
		"routing: none, script: [{set: {dynamicStableScale: true}}]",
	},
	"blue-green": {
		"course: updates", "previewReplicaCount: 5", "course: superseded-approved, previewReplicaCount: 0", "promoteEarly: true",
		"promoteFull: true", "missingPods: 1", "course: retry, abortScaleDownDelaySeconds: 2",
		"course: superseded, scaleDownDelaySeconds: 5", "quiet: 1s",
	},
	"canary-superseded": {
		"steps: [50, 100]", "steps: [50, pause, 100]", "course: degraded", "missingPods: 11", "missingPods: 1, dynamicStableScale: true",
	},
	"canary-steps-edited": {
		"newSteps: [50, pause forever, 100]", "edit: replicas, newReplicas: 10", "scaleBack: true", "newSteps: [101]",
	},
	"canary-routing": {
		"routes: omitted, virtualServices: 2", "course: edited, weight: 50", "routing: subsets",
	},
	"rollback-window": {
		"replicas: -1", "replicas: 501", "routing: subset", "replicas: 1", "steps: [101]", "steps: [pause 500ms]", "ramp: 1ms",
		"oldReplicaSet: running", "oldReplicaSet: running, scaleDownDelaySeconds: 30, dynamicStableScale: true",
	},
	"rollback-window-abort": {
		"steps: [], atWeight: 1", "atWeight: 101", "escape: pray",
	},
	"canary-abort": {
		"replicas: 0", "replicas: 201", "steps: [50]", "stableMissing: 11", "canaryMissing: 6", "retry: at-once",
		"again: true", "quiet: 1s",
		"ramp: 1ms",
	},
	"canary-sizes": {
		"maxSurge: 0, maxUnavailable: 0", "routing: non", "routing: none, steps: [{setCanaryScale: {replicas: 3}}]",
		"routing: none, dynamicStableScale: true", "maxSurge: -2",
	},
	"canary-promote": {
		"replicas: 0", "steps: []", "steps: [20]", "when: scaling, replicas: 2", "abortScaleDownDelaySeconds: 4", "command: full",
	},
	"canary-progress": {
		"ready: 6", "ready: 11", "threshold: percent, enough: 101", "progressDeadlineSeconds: 5",
	},
	"canary-autoscaled": {
		"routing: none", "minReplicas: 11", "load: 1500", "steps: [20, pause, 30]", "quiet: 5s",
		"load: 1000, newLoad: 1000, steps: [20, 5, pause forever]", "ramp: 20s",
	},
	"upgrade-mid-flight": {
		"from: ''", "to: latest", "when: flying", "replicas: 1", "steps: [50]", "when: scaling, replicas: 3",
		"abortScaleDownDelaySeconds: 0", "at: write", "when: scaling, at: write, routing: none", "when: aborting, at: write", "away: 0s",
		"when: rolling-back, dynamicStableScale: true",
	},
}
