package cluster

import (
	"context"

	"reckon.dev/reckon/harness/recording"
)

// ApplicationHost is a cluster that can run a user's own images. Create it with Options.IsIsolated.
type ApplicationHost interface {
	// ProveIsolation tries to leave the cluster from every node and from a pod on it. The pods run
	// the traffic program's image, which must be loaded. Any error means that no user code may run.
	ProveIsolation(ctx context.Context, trafficImage string) error
	// LoadUserImage copies an image from the container engine, which pulls it if it is missing, into
	// every node. It returns the name for pods, or an *ImageError if the image is not available.
	LoadUserImage(ctx context.Context, ref string) (string, error)
	// ProvideVolumes gives each PersistentVolumeClaim of a namespace an empty volume until ctx ends,
	// and then returns nil. The PersistentVolumes are deleted with the namespace.
	ProvideVolumes(ctx context.Context, namespace string) error
	// HookFailures returns why preStop hooks of a namespace's pods have failed so far.
	HookFailures(ctx context.Context, namespace string) ([]recording.HookFailure, error)
}

// ImageError means that a user's image is not available, or cannot run on this machine.
type ImageError struct{ Ref, Reason string }

func (e *ImageError) Error() string { return "image " + e.Ref + ": " + e.Reason }
