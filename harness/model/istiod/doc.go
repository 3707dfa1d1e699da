// Package istiod groups the models of Istio's control plane: connmodel predicts how proxy
// connections spread over replicas, cpumodel predicts CPU throttling, and memmodel predicts memory
// use. This package itself contains no code.
package istiod
