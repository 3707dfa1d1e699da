package istio

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/tree"
)

// RecordRejections records the Istio resources among objects that istiod's webhook refuses, and what
// istiod has rejected or ignored so far. The records are sorted and have no duplicates.
func (s *Session) RecordRejections(ctx context.Context, objects []*unstructured.Unstructured) error {
	if s.client == nil {
		return errNotStarted
	}
	if err := s.settle(ctx); err != nil { // a push publishes the status and the metrics of EnvoyFilters
		return err
	}
	samples, err := s.readMetrics(ctx, envoyFilterMetric, rejectedConfigsMetric)
	if err != nil {
		return err
	}
	log, err := s.readLog()
	if err != nil {
		return err
	}
	all := slices.Concat(rejectionsInMetrics(samples, objects), rejectionsInLog(log))
	for key, message := range s.pushStatus {
		all = append(all, recording.XDSRejection{Source: recording.RejectedInPushStatus, Reason: key[0], Name: key[1], Message: message})
	}
	for _, o := range objects {
		if !strings.HasSuffix(o.GroupVersionKind().Group, ".istio.io") {
			continue
		}
		if refusal, err := s.validate(ctx, o); err != nil {
			return err
		} else if refusal != "" {
			all = append(all, rejectionOf(o, recording.RejectedByWebhook, "", refusal))
		}
	}
	slices.SortFunc(all, func(a, b recording.XDSRejection) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	for _, r := range slices.Compact(all) {
		s.cfg.Record(recording.XDS{Rejection: &r})
	}
	return nil
}

func rejectionOf(o *unstructured.Unstructured, source recording.RejectionSource, reason, message string) recording.XDSRejection {
	return recording.XDSRejection{Source: source, Reason: reason, Kind: o.GetKind(), Namespace: o.GetNamespace(), Name: o.GetName(),
		Message: message}
}

// validate returns the reason why the webhook refuses an object, or "". Without an HTTPS port, istiod
// serves the webhook on its HTTP port (pilot/pkg/bootstrap/webhook.go, 1.31).
func (s *Session) validate(ctx context.Context, o *unstructured.Unstructured) (refusal string, err error) {
	review := admissionv1.AdmissionReview{
		TypeMeta: metav1.TypeMeta{APIVersion: "admission.k8s.io/v1", Kind: "AdmissionReview"},
		Request: &admissionv1.AdmissionRequest{Operation: admissionv1.Create, Kind: metav1.GroupVersionKind(o.GroupVersionKind()),
			Namespace: o.GetNamespace(), Name: o.GetName(), Object: runtime.RawExtension{Object: o}},
	}
	text, err := json.Marshal(review)
	if err == nil {
		text, err = s.call(ctx, s.replica.http, "/validate", text)
	}
	var answer struct {
		Response struct {
			Allowed bool
			Status  metav1.Status
		}
	}
	if err == nil {
		err = json.Unmarshal(text, &answer)
	}
	if err != nil {
		return "", fmt.Errorf("validating %s %s/%s: %w", o.GetKind(), o.GetNamespace(), o.GetName(), err)
	}
	if answer.Response.Allowed {
		return "", nil
	}
	return cmp.Or(strings.Join(strings.Fields(answer.Response.Status.Message), " "), "refused"), nil
}

// endpointStatuses are the entries of the push status that describe pods and not configuration.
var endpointStatuses = []string{"pilot_eds_no_instances", "pilot_endpoint_not_ready", "pilot_no_ip", "endpoint_no_pod"}

func (s *Session) readPushStatus(ctx context.Context) error {
	var status map[string]map[string]struct{ Message string }
	if err := s.getJSON(ctx, "/debug/push_status", &status); err != nil {
		return err
	}
	for reason, entries := range status {
		for key, entry := range entries {
			if !slices.Contains(endpointStatuses, reason) {
				s.pushStatus[[2]string{reason, key}] = entry.Message
			}
		}
	}
	return nil
}

const (
	envoyFilterMetric     = "pilot_envoy_filter_status"
	rejectedConfigsMetric = "pilot_total_rejected_configs"
)

// patchLabels maps an EnvoyFilter's applyTo to the label "patch" of envoyFilterMetric. istiod does
// not count other patches, and of those for clusters only MERGE (pilot/pkg/networking/core/envoyfilter, 1.31).
var patchLabels = map[string]string{
	"CLUSTER": "cluster", "LISTENER": "listener", "LISTENER_FILTER": "listenerfilter", "FILTER_CHAIN": "filterchain",
	"NETWORK_FILTER": "networkfilter", "HTTP_FILTER": "httpfilter", "ROUTE_CONFIGURATION": "route", "HTTP_ROUTE": "route",
	"VIRTUAL_HOST": "vhost",
}

// rejectionsInMetrics returns the rejected Gateways, and the kinds of patches of each EnvoyFilter among
// objects that applied to no proxy.
func rejectionsInMetrics(samples []recording.Sample, objects []*unstructured.Unstructured) (out []recording.XDSRejection) {
	applied := map[[2]string]bool{}
	for _, s := range samples {
		switch {
		case s.Value == 0:
		case s.Series == rejectedConfigsMetric:
			r := recording.XDSRejection{Source: recording.RejectedInMetric, Reason: s.Series, Kind: "Gateway", Name: s.Labels["name"],
				Message: "istiod ignored a server of the Gateway"}
			if namespace, name, ok := strings.Cut(r.Name, "/"); ok {
				r.Namespace, r.Name = namespace, name
			}
			out = append(out, r)
		case s.Labels["result"] == "applied":
			applied[[2]string{s.Labels["name"], s.Labels["patch"]}] = true
		}
	}
	for _, o := range objects {
		for _, fields := range tree.MapsAt(o.Object, "spec", "configPatches") {
			applyTo, operation := tree.StringAt(fields, "applyTo"), tree.StringAt(fields, "patch", "operation")
			label := patchLabels[applyTo]
			isCounted := label != "" && (applyTo != "CLUSTER" || operation == "MERGE") && !insertsAtAnEnd(fields, applyTo, operation)
			if isCounted && !applied[[2]string{o.GetNamespace() + "/" + o.GetName(), label}] {
				out = append(out, rejectionOf(o, recording.RejectedInMetric, envoyFilterMetric, "no "+applyTo+" patch applied to any proxy"))
			}
		}
	}
	return out
}

// anchorPaths lead from a patch's match to the element next to which it inserts.
var anchorPaths = map[string][]string{
	"LISTENER_FILTER": {"listener", "listenerFilter"}, "NETWORK_FILTER": {"listener", "filterChain", "filter"},
	"HTTP_FILTER": {"listener", "filterChain", "filter", "subFilter"}, "HTTP_ROUTE": {"routeConfiguration", "vhost", "route"},
}

// insertsAtAnEnd reports whether a patch inserts at the start or the end of a list. istiod does not count
// most of these as applied (pilot/pkg/networking/core/envoyfilter/listener_patch.go:462, 1.31).
func insertsAtAnEnd(patch map[string]any, applyTo, operation string) bool {
	_, hasAnchor, _ := unstructured.NestedFieldNoCopy(patch, append([]string{"match"}, anchorPaths[applyTo]...)...)
	return strings.HasPrefix(operation, "INSERT_") && (!hasAnchor || applyTo == "HTTP_FILTER" && operation == "INSERT_FIRST")
}

func (s *Session) readLog() (string, error) {
	text, err := os.ReadFile(filepath.Join(s.cfg.Processes.cfg.LogDir, s.replica.name+".log"))
	return string(text), err
}

// invalidMesh matches the warning with which istiod falls back to its default mesh config or networks.
var invalidMesh = regexp.MustCompile(`invalid (mesh \w+), using last known state: (.*(?:\n\t.*)*)`)

func (s *Session) checkMeshAccepted() error {
	log, err := s.readLog()
	if match := invalidMesh.FindStringSubmatch(log); match != nil {
		return fmt.Errorf("istiod %s rejects the %s: %s", s.cfg.Version, match[1], strings.Join(strings.Fields(match[2]), " "))
	}
	return err
}

var (
	// problemLine matches a warning or an error with its continuation lines, and captures what follows the level.
	problemLine = regexp.MustCompile(`(?m)^\S+\t(?:warn|error)\t(.*(?:\n\t.*)*)`)
	// rejectionWords tell problems with configuration from those of the environment, such as slow requests.
	rejectionWords = regexp.MustCompile(`(?i)reject|ignor|skip|invalid|conflict|duplicate|discard|unsupported|not supported|malformed|` +
		`(failed to|unable to|could not|cannot) (parse|build|convert|unmarshal|merge|generate|process|find|look ?up)`)
	// ownProblem matches lines about Reckon's probes and marker.
	ownProblem = regexp.MustCompile(`reckon\.invalid|` + markerNamespace)
)

func rejectionsInLog(log string) (out []recording.XDSRejection) {
	for _, match := range problemLine.FindAllStringSubmatch(log, -1) {
		if text := match[1]; rejectionWords.MatchString(text) && !ownProblem.MatchString(text) {
			out = append(out, recording.XDSRejection{Source: recording.RejectedInLog, Message: strings.Join(strings.Fields(text), " ")})
		}
	}
	return out
}
