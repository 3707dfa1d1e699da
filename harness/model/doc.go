// Package model groups the simulations from which Reckon derives its predictions. Each subpackage
// models one component: Argo Rollouts, a Kubernetes controller, kube-proxy or istiod.
//
// The models are written from the upstream source code and cite it by file, line and tag. They use
// no cluster, network or clock. This package itself contains no code.
package model
