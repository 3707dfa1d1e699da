package engine

import (
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/traffic/load"
	"reckon.dev/reckon/harness/scenario/driver"
)

func TestApplicationClientPodPassesTheRequest(t *testing.T) {
	t.Parallel()
	headers := map[string]string{"Authorization": "s3cret$$(POD_IP)"}
	s := &trafficSender{run: &run{namespace: "demo"}}
	c := s.podOf(driver.TrafficConfig{Client: driver.HTTPClient, Service: "shop", Port: 80, RequestsPerSecond: 60, Timeout: time.Second,
		Application: &driver.ApplicationRequest{Path: "/?t=s3cret", Headers: headers, PodsService: "pods", PodPort: 8080}}).Spec.Containers[0]
	env := map[string]string{}
	for _, e := range c.Env {
		env[e.Name] = e.Value
	}
	if strings.Contains(fmt.Sprint(c.Args), "s3cret") || strings.Contains(env[load.RequestVariable], "$") {
		t.Errorf("arguments %q, environment %q", c.Args, env)
	}
	got, err := load.ParseFlags(c.Args[1:], func(name string) string { return env[name] }, io.Discard)
	want := load.ApplicationRequest{Path: "/?t=s3cret", Headers: headers, PodsHost: "pods.demo.svc.cluster.local.", PodPort: "8080"}
	if err != nil || got.Target != "shop.demo.svc.cluster.local.:80" || !reflect.DeepEqual(got.Application, want) {
		t.Errorf("%+v, %v", got, err)
	}
}
