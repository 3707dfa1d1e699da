package driver

import (
	"context"
	"errors"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/recording/recorder"
)

// watchRestartTimeout limits the wait for the API server to close the watches on a changed CRD's
// objects. The server waits one second for in-flight requests, and longer while any remain
// (apiextensions-apiserver pkg/apiserver/customresource_handler.go:565, v0.37.2). If a watch closes
// later, the claims that the gap could affect are inconclusive.
const watchRestartTimeout = 30 * time.Second

// InstallCRDs applies the CRDs of a controller release and waits until the watches on the changed CRDs
// have been re-established, so that the interruption does not fall into the next step.
func (s *Driver) InstallCRDs(ctx context.Context, version string) error {
	before, err := s.crdGenerations(ctx)
	if err != nil {
		return err
	}
	renewals := map[string]func(context.Context) error{}
	for crd := range before {
		renewed, err := s.Recorder.WatchRestartWaiter(crd)
		if errors.Is(err, recorder.ErrNotRecorded) {
			continue
		}
		renewals[crd] = renewed
	}
	if err := s.Controller.Install(ctx, version); err != nil {
		return err
	}
	after, err := s.crdGenerations(ctx)
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, watchRestartTimeout)
	defer cancel()
	for crd, renewed := range renewals {
		if after[crd] == before[crd] {
			continue
		}
		if err := renewed(limited); err != nil && limited.Err() == nil {
			return err
		}
	}
	return ctx.Err()
}

// crdGenerations returns metadata.generation of every CRD, keyed by CRD name, which is also the
// resource name.
func (s *Driver) crdGenerations(ctx context.Context) (map[string]int64, error) {
	list := metav1.PartialObjectMetadataList{TypeMeta: metav1.TypeMeta{APIVersion: "apiextensions.k8s.io/v1",
		Kind: "CustomResourceDefinitionList"}}
	if err := s.Client.List(ctx, &list); err != nil {
		return nil, fmt.Errorf("listing the CRDs: %w", err)
	}
	out := map[string]int64{}
	for _, crd := range list.Items {
		out[crd.Name] = crd.Generation
	}
	return out, nil
}
