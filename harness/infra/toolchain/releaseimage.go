package toolchain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
)

// fromImage extracts one program from a registry image and returns the image's digest for this
// platform. It needs no container engine and skips the layers below the program's.
func (f *fetcher) fromImage(ctx context.Context, ref, program, to string) (digest string, err error) {
	at := redactLogin(f.mirrored(ref))
	f.meter.send(PhaseDownload, 0, 0, at)
	parsed, err := reference(at)
	if err != nil {
		return "", err
	}
	// Each platform has its own image, so the digest is stored under a name that includes it.
	key := ref + "#" + f.platform.String()
	want, err := f.knownDigest(key)
	if err == nil && want.digest == "" {
		want, err = f.knownDigest(ref) // caches of earlier versions have it without the platform
	}
	if err != nil {
		return "", err
	}
	pull := func(auth authn.Authenticator) error {
		return f.retry(ctx, func() (err error) {
			digest, err = f.pull(ctx, parsed, auth, want, program, to)
			return registryError(at, err)
		})
	}
	auth, loginErr := credentials(ctx, f.mirrored(ref), parsed)
	err = pull(auth)
	if isDenied(err) && auth != authn.Anonymous && pull(authn.Anonymous) == nil {
		err = nil // the login has expired, but the image is public
	}
	if isDenied(err) && loginErr != nil {
		err = fmt.Errorf("%w, and the stored registry credentials could not be read: %w", err, loginErr)
	}
	if err != nil || want.digest != "" {
		return digest, err
	}
	f.announce(ref, digest)
	return digest, f.remember(key, digest)
}

// pull makes one attempt to extract the program from the image, and returns the image's digest.
func (f *fetcher) pull(ctx context.Context, ref name.Reference, auth authn.Authenticator, want expectedDigest,
	program, to string) (string, error) {
	img, err := remote.Image(ref, f.registryOptions(ctx, auth)...)
	if err != nil {
		return "", err
	}
	id, err := img.Digest()
	if err != nil {
		return "", err
	}
	if err := want.check("the image", id.Hex); err != nil {
		return "", err
	}
	// A reference to a single image, as mirrors often have, resolves on every platform.
	config, err := img.ConfigFile()
	if err != nil {
		return "", err
	}
	if arch := config.Architecture; arch != "" && arch != f.platform.Architecture {
		return "", fmt.Errorf("the image is for %s, but this machine is %s", arch, f.platform.Architecture)
	}
	if err := os.RemoveAll(to); err != nil { // left by an earlier attempt
		return "", err
	}
	return id.Hex, fromLayers(img, program, to)
}

func (f *fetcher) registryOptions(ctx context.Context, auth authn.Authenticator) []remote.Option {
	return []remote.Option{remote.WithContext(ctx), remote.WithTransport(f.client.Transport),
		remote.WithAuth(auth), remote.WithPlatform(f.platform),
		// The caller retries. Unlike the library, it also covers a layer that is cut off.
		remote.WithRetryStatusCodes(), remote.WithRetryPredicate(func(error) bool { return false })}
}

// credentials returns the login in a mirror's address, else the one that `docker login` stored.
// If that cannot be read, for example because a credential helper is missing, it returns anonymous
// access together with the error.
func credentials(ctx context.Context, at string, ref name.Reference) (authn.Authenticator, error) {
	found := login.FindStringSubmatch(at)
	if found == nil {
		auth, err := authn.Resolve(ctx, authn.DefaultKeychain, ref.Context())
		if err != nil {
			return authn.Anonymous, err
		}
		return auth, nil
	}
	u, err := url.Parse("//" + found[3] + "@host") // undoes %40, as for files
	if err != nil {
		return authn.Anonymous, nil
	}
	password, _ := u.User.Password()
	return &authn.Basic{Username: u.User.Username(), Password: password}, nil
}

func isDenied(err error) bool {
	status, ok := errors.AsType[*statusError](err)
	return ok && (status.code == http.StatusUnauthorized || status.code == http.StatusForbidden)
}

// registryError describes a registry failure without the response body.
func registryError(at string, err error) error {
	if err == nil {
		return nil
	}
	if refusal, ok := errors.AsType[*transport.Error](err); ok {
		return &statusError{url: at, code: refusal.StatusCode}
	}
	return fmt.Errorf("%s: %w", at, err)
}

// reference parses an image reference, which may start with a mirror's URL scheme.
func reference(at string) (name.Reference, error) {
	if plain, ok := strings.CutPrefix(at, "http://"); ok {
		return name.ParseReference(plain, name.Insecure)
	}
	return name.ParseReference(strings.TrimPrefix(at, "https://"))
}

// fromLayers extracts a file from the topmost layer that contains it.
func fromLayers(img v1.Image, program, to string) error {
	layers, err := img.Layers()
	if err != nil {
		return err
	}
	for _, layer := range slices.Backward(layers) {
		found, err := fromLayer(layer, program, to)
		if found || err != nil {
			return err
		}
	}
	return fmt.Errorf("no image layer contains /%s", strings.TrimPrefix(program, "/"))
}

// fromLayer extracts a file from a layer. It reads the whole layer, so that the digest is verified.
func fromLayer(layer v1.Layer, program, to string) (found bool, err error) {
	r, err := layer.Uncompressed()
	if err != nil {
		return false, err
	}
	found, err = fromTar(r, program, to)
	if err == nil {
		_, err = io.Copy(io.Discard, r)
	}
	return found, cmp.Or(err, r.Close())
}
