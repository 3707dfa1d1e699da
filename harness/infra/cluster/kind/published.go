package kind

import (
	"maps"
	"slices"
	"strings"

	"golang.org/x/mod/semver"
	"sigs.k8s.io/kind/pkg/apis/config/defaults"
)

// repository is where kind publishes its node images.
const repository = "kindest/node"

// published maps Kubernetes versions to the node image digests in kind's release notes. Most patch
// releases have no image. Images from older kind releases usually work, without a guarantee.
var published = map[string]string{
	// Published with kind v0.33.0
	"v1.37.0":  "sha256:a1ed56cfb0e7b93589bdf97c8cd566405a265939e3620fc4f5de89adff580ae5",
	"v1.36.4":  "sha256:099e049362a1526b2db71494e1947aae99bd16290d7c895f2b7ea312e3cbfaed",
	"v1.35.8":  "sha256:07b2536e30b803ed61d1677a79df6115f798ce64c80f9e22f6ed45afd09323c0",
	"v1.34.11": "sha256:44e222ee2132dab25ff87301682f89eb82c7880ea3a1bf543bfe9708fd08d67d",
	// Published with kind v0.32.0
	"v1.36.1":  "sha256:3489c7674813ba5d8b1a9977baea8a6e553784dab7b84759d1014dbd78f7ebd5",
	"v1.35.5":  "sha256:ce977ae6d65918d0b58a5f8b5e940429c2ce42fa3a5619ec2bbc60b949c0ac95",
	"v1.34.8":  "sha256:02722c2dedddcfc00febf5d27fbeb9b7b2c14294c82109ff4a85d89ac9ba3256",
	"v1.33.12": "sha256:3f5c8443c620245e4d355cfe09e96a91ead32ceaa569d3f1ca9edf0cb2fe2ff4",
	// Published with kind v0.31.0
	"v1.35.0":  "sha256:452d707d4862f52530247495d180205e029056831160e22870e37e3f6c1ac31f",
	"v1.34.3":  "sha256:08497ee19eace7b4b5348db5c6a1591d7752b164530a36f855cb0f2bdcbadd48",
	"v1.33.7":  "sha256:d26ef333bdb2cbe9862a0f7c3803ecc7b4303d8cea8e814b481b09949d353040",
	"v1.32.11": "sha256:5fc52d52a7b9574015299724bd68f183702956aa4a2116ae75a63cb574b35af8",
	"v1.31.14": "sha256:6f86cf509dbb42767b6e79debc3f2c32e4ee01386f0489b3b2be24b0a55aac2b",
}

// pinnedImage returns kind's node image for a Kubernetes version, or kind's default if the version
// is empty. It uses the digest if known. Otherwise it uses the tag, which may have been published
// since.
func pinnedImage(kubernetes string) string {
	if kubernetes == "" {
		return defaults.Image
	}
	tagged := repository + ":" + kubernetes
	if digest, ok := published[kubernetes]; ok {
		return tagged + "@" + digest
	}
	return tagged
}

// tagOf strips the digest from ref. An image loaded from a file is known only by its tag.
func tagOf(ref string) string {
	tagged, _, _ := strings.Cut(ref, "@")
	return tagged
}

// publishedVersions lists the Kubernetes versions with a published image, newest first.
func publishedVersions() string {
	versions := slices.SortedFunc(maps.Keys(published), func(a, b string) int { return semver.Compare(b, a) })
	return strings.Join(versions, ", ")
}

// reference converts a kind image name to the form that the engine accepts. podman rejects a tag
// combined with a digest and usually needs the registry name. kind does the same
// (pkg/cluster/internal/providers/podman/images.go, sanitizeImage).
func (e engine) reference(image string) string {
	if e.name != "podman" {
		return image
	}
	if _, digest, ok := strings.Cut(image, "@"); ok {
		image = repository + "@" + digest
	}
	return "docker.io/" + image
}
