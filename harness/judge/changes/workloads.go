package changes

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// A Workload is one of the user's workloads.
type Workload struct {
	Name string `json:"name"`
	// Fields are as in Case, for the workload as it is written.
	Fields []string `json:"fields"`
	// Case is the number of the case that runs the workload, or one like it. It is 0 if NotRun gives a reason.
	Case   int    `json:"case,omitempty"`
	NotRun string `json:"notRun,omitempty"`
	// Replaced lists the Fields that the case does not have.
	Replaced []string `json:"replaced,omitempty"`
}

// matchWorkloads sets which of the user's workloads the change affects.
func (e *Entry) matchWorkloads(o Options) {
	e.Workloads, e.MayAffect = nil, nil
	features := e.neededFeatures()
	for _, w := range o.Workloads {
		isMissing := func(f feature) bool { return !f.isIn(w.Fields) }
		hasSettings := e.row == nil || e.row.fitsSettings(o.firstConditions[w.Case])
		if slices.Contains(e.Cases, w.Case) {
			e.Workloads = append(e.Workloads, w.Name)
		} else if e.Effect != Existing && hasSettings && !slices.ContainsFunc(features, isMissing) {
			e.MayAffect = append(e.MayAffect, w.Name)
		}
	}
	// What an unknown change needs rests on single runs, which is too little to dismiss harm.
	canBeUnused := e.Effect != Existing && (e.row != nil || e.Effect == Changed || e.Effect == Safer)
	e.IsUnused = o.HasAllWorkloads && canBeUnused && len(e.Workloads)+len(e.MayAffect) == 0
}

// untestedNotes names the user's workloads that have the fields of a known change which no run can show.
func untestedNotes(rows []*row, workloads []Workload) (notes []string) {
	for _, r := range lists.Filter(rows, func(r *row) bool { return r.IsUntested }) {
		affected := lists.Filter(workloads, func(w Workload) bool { return r.isPossibleWith(w.Fields) })
		if len(affected) > 0 {
			names := lists.Map(affected, func(w Workload) string { return w.Name })
			notes = append(notes, fmt.Sprintf("the runs do not test the known change %s, which may affect %s. %s",
				r.ID, text.FirstAndMore(names), r.summary()))
		}
	}
	return notes
}

// A feature lists fields, any of which turns it on. One that ends in a dot stands for all below it.
type feature []string

func (f feature) isIn(fields []string) bool {
	return slices.ContainsFunc(fields, func(field string) bool {
		return slices.ContainsFunc(f, func(own string) bool {
			return field == own || strings.HasSuffix(own, ".") && strings.HasPrefix(field, own)
		})
	})
}

// neededFeatures returns the features without which a workload is not affected. The needs of an unknown change come
// from one shrunk case, so they stand for all fields that run the same code, and count only if every case that
// shows the change has one of those.
func (e Entry) neededFeatures() []feature {
	if e.row != nil {
		return e.row.features()
	}
	optional := lists.Filter(e.Needs, func(field string) bool { return !alwaysOn.isIn([]string{field}) })
	features := lists.Map(optional, func(field string) feature { return featureOf(field, e.Example.Changes[0]) })
	return lists.Filter(features, func(f feature) bool {
		return !slices.ContainsFunc(e.all, func(o Occurrence) bool { return !f.isIn(o.fields) })
	})
}

// alwaysOn lists the fields that have an effect in every workload, if only by their defaults.
var alwaysOn = feature{"metadata.", "replicas", "paused", "restartAt", "progressDeadlineSeconds",
	"revisionHistoryLimit", "analysis", "canary.maxSurge", "canary.maxUnavailable", "canary.scaleDownDelaySeconds",
	"canary.abortScaleDownDelaySeconds", "blueGreen.maxUnavailable", "blueGreen.scaleDownDelaySeconds",
	"blueGreen.abortScaleDownDelaySeconds", "blueGreen.autoPromotionEnabled"}

// sharedCode lists the fields that run the same code.
var sharedCode = []feature{
	{"canary.analysis", "canary.steps.analysis", "blueGreen.prePromotionAnalysis", "blueGreen.postPromotionAnalysis",
		"AnalysisRun", "metrics."},
	{"canary.steps.experiment", "Experiment"},
	{"canary.canaryMetadata", "canary.stableMetadata", "blueGreen.previewMetadata", "blueGreen.activeMetadata"},
	{"canary.antiAffinity", "blueGreen.antiAffinity"},
	{"canary.stableService", "canary.pingPong", "blueGreen", "canary.trafficRouting."},
	{"canary.steps.pause", "canary.steps.setWeight", "canary.steps."}, // they often only hold an update midway
}

var (
	anyRouter = feature{"canary.trafficRouting."}
	// commonKinds are the kinds that no particular router writes.
	commonKinds = []string{"Rollout", "ReplicaSet", "Pod", "Service", "AnalysisRun", "Experiment", "Deployment",
		states.ControllerObject, states.GuardsObject, states.RequestsObject}
)

// featureOf returns the feature that a field stands for, in a change that starts with first.
func featureOf(field string, first states.Change) feature {
	if anyRouter.isIn([]string{field}) && slices.Contains(commonKinds, first.Kind()) {
		return anyRouter
	}
	if shared, ok := lists.Find(sharedCode, func(f feature) bool { return slices.Contains(f, field) }); ok {
		return shared
	}
	return feature{field}
}
