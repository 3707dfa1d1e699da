// Package manifests embeds the YAML that scenarios apply to clusters.
package manifests

import "embed"

// Files are the manifests by path, such as "rollback/workload.yaml".
//
//go:embed bluegreen/*.yaml examples/*.yaml istiod/*.yaml rollback/*.yaml routing/*.yaml upgrade/*.yaml workload/*.yaml
var Files embed.FS
