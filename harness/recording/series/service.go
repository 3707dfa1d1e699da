package series

import (
	"encoding/json"
	"fmt"
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/model/kubeproxy"
	"reckon.dev/reckon/harness/recording"
)

// EndpointSlices is the name of the EndpointSlice resource in a recording.
const EndpointSlices = "endpointslices.discovery.k8s.io"

// Namespace and name of istiod's Service in Istio's Helm charts.
const (
	xdsNamespace = "istio-system"
	xdsService   = "istiod"
)

// slice holds the fields of an EndpointSlice that show which istiod pods can receive connections.
type slice struct {
	Metadata struct {
		Labels map[string]string `json:"labels"`
	} `json:"metadata"`
	AddressType string `json:"addressType"`
	Endpoints   []struct {
		TargetRef struct {
			Name string `json:"name"`
		} `json:"targetRef"`
		// nil means true, except for Terminating (k8s.io/api/discovery/v1/types.go,
		// EndpointConditions, v0.37.2).
		Conditions struct {
			Ready       *bool `json:"ready"`
			Serving     *bool `json:"serving"`
			Terminating *bool `json:"terminating"`
		} `json:"conditions"`
	} `json:"endpoints"`
}

// xdsSlice adds the endpoints of o to the Service's history if o is an EndpointSlice of istiod's
// Service.
func (b *builder) xdsSlice(t time.Duration, o *recording.Object) error {
	if o.Resource != EndpointSlices || o.Namespace != xdsNamespace || !b.readsMesh {
		return nil
	}
	var s slice
	if err := json.Unmarshal(o.Body, &s); err != nil {
		return fmt.Errorf("%s %s@%d: %w", o.Resource, o.Name, o.ResourceVersion, err)
	}
	if s.Metadata.Labels["kubernetes.io/service-name"] != xdsService || s.AddressType != "IPv4" {
		return nil
	}
	c := kubeproxy.SliceChange{At: t, SliceName: o.Name, FromInitialList: o.Change == recording.ChangeListed}
	if o.Change != recording.Deleted {
		for _, e := range s.Endpoints {
			c.Endpoints = append(c.Endpoints, kubeproxy.Endpoint{
				Pod: e.TargetRef.Name, Ready: ptr.Deref(e.Conditions.Ready, true),
				Serving: ptr.Deref(e.Conditions.Serving, true), Terminating: ptr.Deref(e.Conditions.Terminating, false),
			})
		}
	}
	b.service.Changes = append(b.service.Changes, c)
	return nil
}

// kubeProxy records a kube-proxy log line at the line's own timestamp.
func (b *builder) kubeProxy(l *recording.Log) {
	if l.Component != kubeproxy.LogComponentName || !b.readsMesh {
		return
	}
	if said, ok := kubeproxy.ParseLogLine(l.Line, b.base); ok {
		b.service.Log = append(b.service.Log, said)
	}
}
