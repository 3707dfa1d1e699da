package kustomize

import (
	"encoding/json"
	"net/url"
	"path"
	"strings"
	"sync"
)

// WellKnownFile returns an equivalent of a file that the Argo Rollouts documentation tells users to
// include by URL in the openapi and configurations fields.
func WellKnownFile(address string) (content []byte, ok bool) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, false
	}
	onGitHub := (u.Host == "github.com" || u.Host == "raw.githubusercontent.com") && strings.HasPrefix(u.Path, "/argoproj/")
	if !onGitHub && u.Host != "argoproj.github.io" && u.Host != "argo-rollouts.readthedocs.io" {
		return nil, false
	}
	if generate := wellKnownFiles[path.Base(u.Path)]; generate != nil {
		return generate(), true
	}
	return nil, false
}

var wellKnownFiles = map[string]func() []byte{
	"rollout-transform.yaml":              asJSON(func() any { return transformerConfig(false) }),
	"rollout-transform-kustomize-v5.yaml": asJSON(func() any { return transformerConfig(true) }),
	"rollout_cr_schema.json":              asJSON(func() any { return schema(false, rolloutKinds) }),
	"argo_rollouts_kustomize_schema.json": asJSON(func() any { return schema(true, rolloutKinds) }),
	"argo_all_k8s_kustomize_schema.json":  asJSON(func() any { return schema(true, rolloutKinds, builtinKinds) }),
}

func asJSON(generate func() any) func() []byte {
	return sync.OnceValue(func() []byte {
		text, _ := json.Marshal(generate()) // maps, lists and strings
		return text
	})
}
