// Package shared groups the helpers that scenarios of more than one controller use: stub metrics
// APIs for autoscalers, and applying many manifests at once. It contains no scenarios.
package shared
