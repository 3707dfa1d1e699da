package traefik

import (
	"net/http/httptest"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	typedv1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/util/testutil/await"
)

func TestViewServesListsAndWatches(t *testing.T) {
	t.Parallel()
	ctx, v := await.Context(t), newView()
	server := httptest.NewServer(v.handler())
	defer server.Close()
	services := func(token string) typedv1.ServiceInterface {
		config := &rest.Config{Host: server.URL, BearerToken: token, ContentConfig: rest.ContentConfig{ContentType: "application/json"}}
		return typedv1.NewForConfigOrDie(config).Services(testNamespace)
	}
	service := func(name string) fields {
		return vetter{namespace: testNamespace}.object("v1", kindService, name, fields{})
	}
	if _, err := services("guess").List(ctx, metav1.ListOptions{}); !apierrors.IsUnauthorized(err) {
		t.Errorf("with a wrong token: %v", err)
	}

	client := services(v.token)
	v.replace([]fields{service("kept"), service("deleted")})
	list, err := client.List(ctx, metav1.ListOptions{})
	if err != nil || len(list.Items) != 2 {
		t.Fatalf("got %v, %v, want two Services", list, err)
	}
	v.replace([]fields{service("kept")}) // between the list and the watch
	events, err := client.Watch(ctx, metav1.ListOptions{ResourceVersion: list.ResourceVersion})
	if err != nil {
		t.Fatal(err)
	}
	defer events.Stop()
	want := func(event watch.EventType, name string) *corev1.Service {
		t.Helper()
		got := <-events.ResultChan()
		s, _ := got.Object.(*corev1.Service)
		if got.Type != event || s.Name != name {
			t.Fatalf("got %v, want %s %s", got, event, name)
		}
		return s
	}
	want(watch.Deleted, "deleted")
	v.replace([]fields{service("kept"), service("deleted")})
	s := want(watch.Modified, "deleted")

	s.Spec.ExternalName, s.Status.Conditions = "other.example", []metav1.Condition{{Type: "Accepted"}}
	if _, err := client.UpdateStatus(ctx, s, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	if s := want(watch.Modified, "deleted"); s.Spec.ExternalName != "" || len(s.Status.Conditions) != 1 {
		t.Errorf("a status update must change the status, and nothing else: %v", s)
	}
}
