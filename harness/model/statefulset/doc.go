// Package statefulset models how the StatefulSet controller of a given Kubernetes version creates
// and deletes pods.
//
// It provides a pure reconcile function, a simulator and a checker for recorded histories, and uses
// no clock, network or Kubernetes types. Source references default to Kubernetes v1.37.2 and
// pkg/controller/statefulset.
//
//	rules, known := statefulset.RulesFor("v1.37.2")
//	result := rules.Reconcile(statefulset.View{Set: set, Pods: pods})
//	result.Actions // delete 4
//
// Not modelled: the alpha Recreate strategy, volume claims, adoption of orphans, deletion of the
// set, a lagging ControllerRevision cache, and that before v1.29.6 a reconcile that deletes a
// failed pod also creates its replacement.
package statefulset
