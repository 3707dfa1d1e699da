// Package kwok embeds the manifests for simulated nodes and pods: kwok's configuration
// and Stages, the Node template, and kwok's RBAC permissions.
package kwok

import "embed"

// Files are the manifests of this directory.
//
//go:embed *.yaml stages/*.yaml
var Files embed.FS
