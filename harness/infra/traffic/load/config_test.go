package load

import (
	"io"
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestParseFlags(t *testing.T) {
	t.Parallel()
	env := map[string]string{"POD_NAME": "load-0", "POD_NAMESPACE": "demo", "POD_IP": "10.1.0.9", "ISTIOD": "istiod:15010"}
	getenv := func(name string) string { return env[name] }
	got, err := ParseFlags([]string{"-target", "app.demo.svc.cluster.local:8080"}, getenv, io.Discard)
	want := Config{
		ClientName: "grpc", Transport: "grpc", Target: "app.demo.svc.cluster.local:8080", RequestsPerSecond: 50,
		Timeout: time.Second, MaxInFlight: 1000,
		ReportInterval: 100 * time.Millisecond, IstiodAddress: "istiod:15010", Namespace: "demo", Pod: "load-0", IP: "10.1.0.9",
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
	if got, err := ParseFlags([]string{"-transport=http", "-target=http://app.demo.svc/", "-client=web"},
		func(string) string { return "" }, io.Discard); err != nil || got.ClientName != "web" {
		t.Errorf("%+v, %v", got, err)
	}
	for args, want := range map[string]string{
		"":                                   `-target is "", expected HOST:PORT`,
		"-target a:1 b":                      `unexpected argument "b"`,
		"-target a:1 -rate 0 -timeout 0s":    "-rate is 0, expected more than 0 and at most 100000 requests per second; -timeout is 0s",
		"-target a:1 -ip x -istiod y":        `-istiod is "y", expected HOST:PORT; -ip is "x"`,
		"-transport http -target https://a/": "expected a URL such as http",
		"-transport tcp -target a:1":         `-transport is "tcp", expected grpc, http or application`,
		"-transport application":             "APPLICATION_REQUEST does not hold a request",
		"-target a:1 -max-in-flight 0":       "-max-in-flight is 0",
		"-target a:1 -bin 1us -duration -1s": "-duration is -1s, expected 0 or more; -bin is 1µs",
	} {
		if _, err := ParseFlags(strings.Fields(args), getenv, io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", args, err, want)
		}
	}
}
