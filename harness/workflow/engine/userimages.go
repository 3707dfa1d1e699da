package engine

import "context"

// loadUserImages copies images from the container engine into the run's cluster, and maps each reference
// to the name that pods must use with imagePullPolicy Never. An image that is not available results in
// a *cluster.ImageError.
func (s *podRuntime) loadUserImages(ctx context.Context, refs []string) (map[string]string, error) {
	host, err := applicationHost(s.run.cluster)
	if err != nil {
		return nil, err
	}
	names := map[string]string{}
	for _, ref := range refs {
		s.run.progressf("loading image %s", ref)
		names[ref], err = host.LoadUserImage(ctx, ref)
		if err != nil {
			return nil, err
		}
	}
	return names, nil
}

// provideVolumes gives the claims of the run's namespace empty volumes until end is called. Call it after
// start has set s.watching.
func (s *podRuntime) provideVolumes(fail context.CancelCauseFunc) {
	s.logs.Go(func() {
		host, err := applicationHost(s.run.cluster)
		if err == nil {
			err = host.ProvideVolumes(s.watching, s.run.namespace)
		}
		if err != nil {
			fail(&componentFault{"volumes", err})
		}
	})
}
