package toolchain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"runtime"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
)

// fromImage takes one program out of an image in a registry, and returns the
// digest of the image for this machine. No engine takes part, and only the layers
// above the program's own are read beside it.
func (f *fetcher) fromImage(ctx context.Context, ref, program, to string) (digest string, err error) {
	at := public(f.mirrored(ref))
	f.meter.send(PhaseDownload, 0, 0, at)
	parsed, err := reference(at)
	if err != nil {
		return "", err
	}
	want, err := f.known(ref)
	if err != nil {
		return "", err
	}
	img, err := remote.Image(parsed, remote.WithContext(ctx), remote.WithTransport(f.client.Transport),
		credentials(f.mirrored(ref)), remote.WithPlatform(v1.Platform{OS: runtime.GOOS, Architecture: runtime.GOARCH}))
	if err != nil {
		return "", refusedBy(at, err)
	}
	id, err := img.Digest()
	if err != nil {
		return "", refusedBy(at, err)
	}
	if err := want.check(at, id.Hex); err != nil {
		return "", err
	}
	if err := fromLayers(img, program, to); err != nil {
		return "", refusedBy(at, err)
	}
	if want.digest != "" {
		return id.Hex, nil
	}
	return id.Hex, f.remember(ref, id.Hex)
}

// credentials are the login in a mirror's address, else what `docker login` has kept.
func credentials(at string) remote.Option {
	found := login.FindStringSubmatch(at)
	if found == nil {
		return remote.WithAuthFromKeychain(authn.DefaultKeychain)
	}
	u, err := url.Parse("//" + found[3] + "@host") // undoes %40, as for files
	if err != nil {
		return remote.WithAuth(authn.Anonymous)
	}
	password, _ := u.User.Password()
	return remote.WithAuth(&authn.Basic{Username: u.User.Username(), Password: password})
}

// refusedBy says what went wrong at a registry, without the page that came with a refusal.
func refusedBy(at string, err error) error {
	if refusal, ok := errors.AsType[*transport.Error](err); ok {
		return fmt.Errorf("%s answers %d %s", at, refusal.StatusCode, http.StatusText(refusal.StatusCode))
	}
	return fmt.Errorf("%s: %w", at, err)
}

// reference reads an image's name, before which a mirror's address may have left a scheme.
func reference(at string) (name.Reference, error) {
	if plain, ok := strings.CutPrefix(at, "http://"); ok {
		return name.ParseReference(plain, name.Insecure)
	}
	return name.ParseReference(strings.TrimPrefix(at, "https://"))
}

// fromLayers takes a file as a container would see it: of the topmost layer that
// has it.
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
	return fmt.Errorf("no layer has a file /%s", strings.TrimPrefix(program, "/"))
}

// fromLayer reads the layer to its end, where its digest is checked.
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
