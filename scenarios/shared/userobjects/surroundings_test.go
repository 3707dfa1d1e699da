package userobjects

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

func isListed(s *Set, reason judge.Reason) bool {
	return slices.ContainsFunc(s.Substitutions, func(sub judge.Substitution) bool { return sub.Reason == reason })
}

func TestAQuotaHasTheRoomThatOthersLeave(t *testing.T) {
	t.Parallel()
	const requests = "resources: {requests: {cpu: 500m}}"
	web, other := deployment("web", "tier: a", "", requests), deployment("other", "tier: a", "", requests)
	shared := coreObject("Service", "web", "spec: {selector: {tier: a}}")
	for name, tt := range map[string]struct {
		others, spec, want string
		room               QuotaRoom
	}{
		"alone":            {"", "hard: {pods: 2}", "{pods:2}", QuotaRoom{Pods: 2}},
		"too small":        {"", "hard: {pods: 1}", "{pods:1}", QuotaRoom{1, true}},
		"shared":           {other, "hard: {requests.cpu: 2500m}", "{requests.cpu:1500m}", QuotaRoom{Pods: 3}},
		"a peer runs":      {other + shared, "hard: {pods: 5}", "{pods:5}", QuotaRoom{Pods: 3}},
		"not all deployed": {other, "hard: {pods: 3}", "{pods:3}", QuotaRoom{Pods: 3}},
		"own objects":      {"", "hard: {pods: 3, replicationcontrollers: 0}", "{pods:3}", QuotaRoom{Pods: 3}},
		"other scope":      {"", "hard: {pods: 0}, scopes: [BestEffort]", "", QuotaRoom{}},
	} {
		s, got := collectFirst(t, web+tt.others+coreObject(kindQuota, "q", "spec: {"+tt.spec+"}")), ""
		if quota := s.Find(kindQuota, "q"); quota != nil {
			got = summarize(Get(quota, "spec.hard"))
		}
		if got != tt.want || s.QuotaRoom["q"] != tt.room {
			t.Errorf("%s: the quota is %s with the room %v, want %s and %v", name, got, s.QuotaRoom["q"], tt.want, tt.room)
		}
		s.Replace(s.Workload(), "spec.replicas", 4, reasonBounds)
		s.LeaveOutExceededQuotas()
		if isKept := s.Find(kindQuota, "q") != nil; isKept != tt.room.IsTooSmall {
			t.Errorf("%s: at a size that the run chose, the quota is kept: %t", name, isKept)
		}
	}
}

func TestPeersRunWithTheWorkload(t *testing.T) {
	t.Parallel()
	const mounts = "volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]"
	const avoids = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, " +
		"labelSelector: {matchExpressions: [{key: app, operator: In, values: [other-0]}]}}]}}"
	const budget = "---\n{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: all, namespace: shop}, spec: {selector: {}}}\n"
	for name, tt := range map[string]struct {
		pod, shared   string
		others, peers int
		isCut         bool
	}{
		"nothing shared": {"", coreObject("Service", "web", "spec: {selector: {app: web}}"), 2, 0, false},
		"Service":        {"", coreObject("Service", "web", "spec: {selector: {tier: a}}"), 2, 2, false},
		"budget":         {"", budget, 5, 5, false},
		"too many":       {"", budget, 20, 5, true},
		"claim":          {mounts, coreObject(kindClaim, "data", "spec: {}"), 1, 1, false},
		"anti-affinity":  {avoids, "", 2, 1, false},
	} {
		text := deployment("web", "tier: a", tt.pod, "") + tt.shared
		for i := range tt.others {
			text += deployment(fmt.Sprint("other-", i), "tier: a", tt.pod, "env: [{name: A, value: hunter2}]")
		}
		s := collectFirst(t, text)
		if peers := s.OfKind(kindPeer); len(peers) != tt.peers || isListed(s, reasonManyPeers) != tt.isCut || strings.Contains(encode(s), "hunter2") {
			t.Errorf("%s: want %d peers, cut: %t, and no value in %s", name, tt.peers, tt.isCut, encode(s))
		}
	}
}

func TestPoliciesAreAppliedOrListed(t *testing.T) {
	t.Parallel()
	s := collectFirst(t, deployment("web", "", "", "")+coreObject(kindLimitRange, "limits", "spec: {limits: []}")+`---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {pod-security.kubernetes.io/enforce: restricted, istio-injection: enabled}}}
---
{apiVersion: kyverno.io/v1, kind: ClusterPolicy, metadata: {name: signed}}
`)
	objects := strings.Join(lists.Map(s.Objects, Title), ", ")
	if objects != "LimitRange limits, Deployment web" || summarize(s.NamespaceLabels) != "{pod-security.kubernetes.io/enforce:restricted}" ||
		!isListed(s, reasonPolicyEngine) {
		t.Errorf("got %s", encode(s))
	}
	s.Isolate()
	if len(s.Objects) != 1 || s.NamespaceLabels != nil || !isListed(s, reasonIsolated) {
		t.Errorf("after Isolate: %s", encode(s))
	}
}

func TestARefusalOfASubstitutionIsNotTheUsersFault(t *testing.T) {
	t.Parallel()
	s := collectFirst(t, deployment("web", "", "serviceAccount: web", ""))
	invalid := func(path, value string) error {
		return apierrors.NewInvalid(schema.GroupKind{}, "web", field.ErrorList{field.Invalid(field.NewPath(path), value, "bad")})
	}
	for name, tt := range map[string]struct {
		kind string
		err  error
		want bool
	}{
		"written field":    {"Deployment", invalid("spec.minReadySeconds", "x"), true},
		"admission":        {"Deployment", apierrors.NewForbidden(schema.GroupResource{}, "web", fmt.Errorf("violates PodSecurity")), true},
		"replaced field":   {"Deployment", invalid(podSpec+".readinessGates[0]", "x"), false},
		"placeholder":      {"Deployment", invalid("spec.minReadySeconds", "${SECONDS}"), false},
		"generated object": {"ServiceAccount", invalid("metadata.name", "x"), false},
		"no refusal":       {"Deployment", apierrors.NewServiceUnavailable("later"), false},
		"no error":         {"Deployment", nil, false},
	} {
		if got := s.IsUsersFault(s.Find(tt.kind, "web"), tt.err); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}

func TestAnUnreadablePolicyIsLeftOutWithACaveat(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ kind, spec string }{
		{kindQuota, "hard: {pods: '${X}'}"},
		{kindQuota, "hard: {cpu: 1e999999999}"},
		{kindQuota, "hard: {cpu: '1e-999999999'}"},
		{kindLimitRange, "limits: [{type: Container, max: {cpu: '${X}'}}]"},
		{kindLimitRange, "limits: [{type: Container, max: {cpu: 1E999999999}}]"},
	} {
		s := collectFirst(t, deployment("web", "", "", "")+coreObject(tt.kind, "p", "spec: {"+tt.spec+"}"))
		if s.Find(tt.kind, "p") != nil || !isListed(s, reasonUnreadable) {
			t.Errorf("%s: got %s", tt.spec, encode(s))
		}
	}
}
