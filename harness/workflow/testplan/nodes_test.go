package testplan

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/scorecard"
)

func TestConstrainedPodsGoThroughTheScheduler(t *testing.T) {
	const (
		apart = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: " +
			"[{topologyKey: %s, labelSelector: {matchLabels: {app: web}}}]}}, containers: [{"
		volume = "volumes: [{name: v, persistentVolumeClaim: {claimName: data}}], containers: [{"
		claim  = "---\n{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: shop}, " +
			"spec: {accessModes: [ReadWriteOnce], storageClassName: %s, resources: {requests: {storage: 1Gi}}}}\n"
	)
	byNode, byZone := fmt.Sprintf(apart, "kubernetes.io/hostname"), fmt.Sprintf(apart, "topology.kubernetes.io/zone")
	for name, tt := range map[string]struct {
		replicas, nodes              int
		pod, others, assume, premise string
		isDedicated, isBypassed      bool
	}{
		"no constraint":        {replicas: 3, pod: "containers: [{", assume: "nodes: 5"},
		"default":              {replicas: 2, nodes: 3, pod: byNode, premise: "assumes 3 nodes"},
		"steady state":         {replicas: 5, nodes: 5, pod: byNode, premise: "assumes 5 nodes"},
		"setting":              {replicas: 3, nodes: 4, pod: byNode, assume: "nodes: 4"},
		"zones":                {replicas: 3, nodes: 3, pod: byZone, premise: "in 3 zones"},
		"more pods than zones": {replicas: 4, pod: byZone, isBypassed: true},
		"host port":            {replicas: 3, nodes: 3, pod: "hostNetwork: true, containers: [{ports: [{containerPort: 80}], ", premise: "3 nodes", isDedicated: true},
		"disk":                 {replicas: 1, nodes: 3, pod: volume, others: fmt.Sprintf(claim, "gp3"), premise: "is a disk"},
		"network file system":  {replicas: 1, pod: volume, others: fmt.Sprintf(claim, "nfs")},
	} {
		web := strings.Replace(workloadYAML("Deployment", "web", tt.replicas, ""), "containers: [{", tt.pod, 1)
		files := map[string]string{"web.yaml": web + tt.others}
		if tt.assume != "" {
			files[".reckon.yaml"] = "assume: [{" + tt.assume + "}]\n"
		}
		q := inRepository(t, files)
		q.All, q.Questions = true, []scorecard.Question{scorecard.QuestionUpdate}
		g := mustGenerate(t, q)
		cell, premise := g.Plan.Cells[0], ""
		if isBypassed := strings.Contains(string(cell.Params), "RUN-NODE"); cell.Nodes != tt.nodes || cell.SharesCluster == tt.isDedicated || isBypassed != tt.isBypassed {
			t.Errorf("%s: %d nodes, shared %t, bypassed %t; want %+v", name, cell.Nodes, cell.SharesCluster, isBypassed, tt)
		}
		for _, p := range g.Scorecard.Rows[0].Questions[0].Runs[0].Premises {
			if len(p.Guards) == 1 && p.Guards[0] == "stuck" {
				premise += p.Text
			}
		}
		if !strings.Contains(premise, tt.premise) || (premise == "") != (tt.premise == "") {
			t.Errorf("%s: the premise is %q, want %q", name, premise, tt.premise)
		}
	}
}
