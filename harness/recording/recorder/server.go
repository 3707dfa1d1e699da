package recorder

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/recording/jsonscan"
)

const (
	// pageSize bounds the objects of one page of a list.
	pageSize = 500
	// watchTimeout is the timeoutSeconds of a watch. Without it, the server closes a watch within
	// an hour.
	watchTimeout = 24 * 60 * 60
	// streamBuffer is the size of a watch's read buffer, in bytes.
	streamBuffer = 256 << 10
	// maxEvent bounds one line of a watch, in bytes.
	maxEvent = 16 << 20
	// pageLimit is the timeout for one page of a list.
	pageLimit = time.Minute
	// maxStatus is the maximum size of an error response, in bytes.
	maxStatus = 64 << 10

	acceptWhole    = "application/json"
	acceptMetadata = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1," + acceptWhole
)

// server lists and watches resources as plain JSON and passes objects on as raw bytes. Decoding and
// re-encoding them would cost more than all of the recorder's other work.
type server struct {
	base *url.URL
	http *http.Client
}

func newServer(cfg *rest.Config) (*server, error) {
	cfg = rest.CopyConfig(cfg)
	cfg.Timeout = 0 // a timeout would end watches
	cfg.DisableCompression = true
	cfg.UserAgent = cmp.Or(cfg.UserAgent, "reckon-recorder")
	base, _, err := rest.DefaultServerUrlFor(cfg)
	if err != nil {
		return nil, err
	}
	client, err := rest.HTTPClientFor(cfg)
	if err != nil {
		return nil, err
	}
	return &server{base: base, http: client}, nil
}

// get sends a GET for a resource and returns the response body. Any status other than 200 becomes
// an API status error.
func (s *server) get(ctx context.Context, res Resource, accept string, query url.Values) (io.ReadCloser, error) {
	u := *s.base
	u.Path = path.Join("/", u.Path, resourcePath(res))
	u.RawQuery = query.Encode()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept", accept)
	resp, err := s.http.Do(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode == http.StatusOK {
		return resp.Body, nil
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, maxStatus))
	return nil, statusError(resp.StatusCode, text)
}

func resourcePath(res Resource) string {
	root := "api"
	if res.GVR.Group != "" {
		root = "apis/" + res.GVR.Group
	}
	if res.Namespace == "" {
		return path.Join(root, res.GVR.Version, res.GVR.Resource)
	}
	return path.Join(root, res.GVR.Version, "namespaces", res.Namespace, res.GVR.Resource)
}

// statusError converts an error response to an API error, even if the body is not a Status.
func statusError(code int, text []byte) error {
	var st metav1.Status
	if err := json.Unmarshal(text, &st); err != nil || st.Kind != "Status" {
		st = metav1.Status{Status: metav1.StatusFailure, Message: http.StatusText(code)}
	}
	st.Code = cmp.Or(st.Code, int32(code))
	return &apierrors.StatusError{ErrStatus: st}
}

// list does a consistent list, calls each for every object, and returns the list's resourceVersion.
// each may retain the bytes.
func (s *server) list(ctx context.Context, res Resource, accept string, each func(object []byte) error) (version uint64, err error) {
	query := url.Values{"limit": {strconv.Itoa(pageSize)}}
	for {
		v, next, err := s.page(ctx, res, accept, query, each)
		if err != nil {
			return 0, err
		}
		version = cmp.Or(version, v)
		if next == "" {
			return version, nil
		}
		query.Set("continue", next)
	}
}

func (s *server) page(ctx context.Context, res Resource, accept string, query url.Values,
	each func([]byte) error) (version uint64, next string, err error) {
	ctx, cancel := context.WithTimeout(ctx, pageLimit)
	defer cancel()
	body, err := s.get(ctx, res, accept, query)
	if err != nil {
		return 0, "", err
	}
	defer body.Close()
	text, err := io.ReadAll(body)
	if err != nil {
		return 0, "", err
	}
	var list struct {
		Metadata struct {
			ResourceVersion uint64 `json:"resourceVersion,string"`
			Continue        string `json:"continue"`
		} `json:"metadata"`
	}
	scanner := jsonscan.New(text)
	for key := range scanner.Items {
		switch string(jsonscan.Key(key)) {
		case "metadata":
			err = json.Unmarshal(scanner.Value(), &list.Metadata)
		case "items":
			err = eachElement(scanner, each)
		}
		if err != nil {
			break
		}
	}
	return list.Metadata.ResourceVersion, list.Metadata.Continue, cmp.Or(scanner.Err(), err)
}

// eachElement calls each for every element of the scanner's next value, which is an array or null.
func eachElement(s *jsonscan.Scanner, each func([]byte) error) error {
	if s.Peek() == 'n' {
		return nil
	}
	for range s.Items {
		if err := each(s.Value()); err != nil {
			return err
		}
	}
	return nil
}

// watch starts a watch after the given resourceVersion and returns once the server has responded.
func (s *server) watch(ctx context.Context, res Resource, version uint64) (*stream, error) {
	body, err := s.get(ctx, res, acceptWhole, url.Values{
		"watch":               {"true"},
		"allowWatchBookmarks": {"true"},
		"resourceVersion":     {strconv.FormatUint(version, 10)},
		"timeoutSeconds":      {strconv.Itoa(watchTimeout)},
	})
	if err != nil {
		return nil, err
	}
	return &stream{body: body, lines: bufio.NewReaderSize(body, streamBuffer)}, nil
}

// stream reads the events of a watch, one line each.
type stream struct {
	body   io.Closer
	cancel context.CancelFunc
	lines  *bufio.Reader
	long   []byte
}

// next returns one event, valid until the next call. io.EOF means that the server ended the watch
// cleanly; any other error means that it was interrupted.
func (s *stream) next() ([]byte, error) {
	text, err := s.lines.ReadSlice('\n')
	if err == nil {
		return text, nil
	}
	s.long = s.long[:0]
	for errors.Is(err, bufio.ErrBufferFull) {
		s.long = append(s.long, text...)
		if len(s.long) > maxEvent {
			return nil, fmt.Errorf("a watch event is longer than %d bytes", maxEvent)
		}
		text, err = s.lines.ReadSlice('\n')
	}
	s.long = append(s.long, text...)
	if err == io.EOF && len(s.long) > 0 {
		err = io.ErrUnexpectedEOF
	}
	return s.long, err
}

func (s *stream) close() {
	if s.cancel != nil {
		s.cancel()
	}
	_ = s.body.Close()
}
