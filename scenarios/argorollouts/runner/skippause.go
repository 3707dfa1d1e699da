package runner

import (
	"context"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// skipPause ends the pause that the Rollout is in, and reports whether there was one. Unlike a promotion, it
// skips no step if the pause has just ended by itself.
func (s *Executor) skipPause(ctx context.Context) (bool, error) {
	ro := &v1alpha1.Rollout{}
	err := s.Driver.Client.Get(ctx, client.ObjectKey{Namespace: s.Driver.Namespace, Name: s.names().rollout}, ro)
	if err != nil || len(ro.Status.PauseConditions) == 0 {
		return false, client.IgnoreNotFound(err)
	}
	patch := client.MergeFromWithOptions(ro.DeepCopy(), client.MergeFromWithOptimisticLock{})
	ro.Status.PauseConditions = nil
	if err := s.Driver.Client.Status().Patch(ctx, ro, patch); !apierrors.IsConflict(err) {
		return true, err
	}
	return true, nil
}
