// Package autoscaled implements the scenarios autoscaled-update and autoscaled-apply, which change
// a Deployment while a HorizontalPodAutoscaler (HPA) scales it.
package autoscaled
