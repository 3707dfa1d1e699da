package manifest

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/manifest/repofs"
)

// usual is a Rollout of typical length.
const usual = `apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  name: cart
  labels:
    app.kubernetes.io/name: cart
    app.kubernetes.io/instance: cart
spec:
  replicas: 2
  revisionHistoryLimit: 5
  rollbackWindow:
    revisions: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: cart
      app.kubernetes.io/instance: cart
  strategy:
    canary:
      canaryService: cart-canary
      stableService: cart
      minPodsPerReplicaSet: 2
      trafficRouting:
        istio:
          virtualService:
            name: cart
      steps:
      - setWeight: 5
      - pause: {duration: 10s}
      - setWeight: 100
  template:
    metadata:
      labels:
        app.kubernetes.io/name: cart
        app.kubernetes.io/instance: cart
    spec:
      containers:
      - name: app
        image: "registry.example.com/app:v1"
        env:
        - name: A
          value: "1"
        - name: B
          value: "2"
        - name: C
          valueFrom:
            secretKeyRef: {name: x, key: token}
        ports:
        - name: http
          containerPort: 8080
        readinessProbe:
          httpGet: {path: /ready, port: http}
          periodSeconds: 10
        livenessProbe:
          httpGet: {path: /live, port: http}
          periodSeconds: 10
        resources:
          requests: {cpu: 100m, memory: 128Mi}
          limits: {cpu: "1", memory: 256Mi}
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: cart
`

// BenchmarkRead reads 10,000 Rollouts, each in a file with its Services.
func BenchmarkRead(b *testing.B) {
	texts := map[string]string{}
	for i := range 10_000 {
		name := fmt.Sprintf("s%04d", i)
		text := strings.ReplaceAll(usual, "cart", name)
		for _, service := range []string{name, name + "-canary"} {
			text += "---\napiVersion: v1\nkind: Service\nmetadata:\n  name: " + service +
				"\nspec:\n  ports:\n  - port: 80\n  selector:\n    app: " + name + "\n"
		}
		text += "---\napiVersion: networking.istio.io/v1\nkind: VirtualService\nmetadata:\n  name: " + name +
			"\nspec:\n  hosts:\n  - " + name + "\n"
		texts[fmt.Sprintf("%02d/%s.yaml", i%100, name)] = text
	}
	dir := write(b, texts)
	repo, err := repofs.New(dir, dir)
	if err != nil {
		b.Fatal(err)
	}
	defer repo.Close()
	for b.Loop() {
		found, err := ReadPaths(repo, nil, ".")
		if err != nil {
			b.Fatal(err)
		}
		f, err := found.GroupIntoSet("")
		if err != nil || len(f.Rollouts) != 10_000 || f.Rollouts[0].UnhealthyReason != "" {
			b.Fatalf("%d Rollouts, %q, %v", len(f.Rollouts), f.Rollouts[0].UnhealthyReason, err)
		}
	}
}
