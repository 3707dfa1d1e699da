package userobjects

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/recording"
)

// An Application holds what a run needs in addition if the pods run the user's own images.
type Application struct {
	// Dependencies are the workloads that start before the one under test, and the objects that they need, in
	// creation order. Those that the tested workload also needs are among the Set's Objects too.
	Dependencies []*unstructured.Unstructured `json:"dependencies,omitempty"`
	// Hosts are the Services that the run creates, each with the namespace that it has in the manifests, as in "db.shop".
	Hosts []string `json:"hosts,omitempty"`
	// Endpoint is nil if no Service leads to the pods.
	Endpoint *Endpoint `json:"endpoint,omitempty"`
}

// An Endpoint says where the requests to an application go.
type Endpoint struct {
	Service string `json:"service"`
	// Port is the Service's port, and PodPort the one that it leads to, in Container.
	Port      int    `json:"port"`
	PodPort   int    `json:"podPort"`
	Container string `json:"container"`
	// Protocol is empty if only trying can tell.
	Protocol recording.Protocol `json:"protocol,omitempty"`
	Method   string             `json:"method"`
	Path     string             `json:"path"`
}

// RunsRealImages reports whether the pods run the user's own images. s may be nil.
func (s *Set) RunsRealImages() bool { return s != nil && s.Application != nil }
