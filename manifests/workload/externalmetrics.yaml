# Replaces the external metrics API, which a monitoring adapter normally serves: the drill writes
# the values that the autoscaler reads. The resource name is the metric name, and labels select the
# series. The API group belongs to Kubernetes, so the API server requires an annotation that marks
# this CRD as unapproved.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: readings.external.metrics.k8s.io
  annotations:
    api-approved.kubernetes.io: "unapproved, a stub for drills"
spec:
  group: external.metrics.k8s.io
  scope: Namespaced
  names: {plural: readings, singular: reading, kind: ExternalMetricValue, listKind: ExternalMetricValueList}
  versions:
  - name: v1beta1
    served: true
    storage: true
    schema:
      openAPIV3Schema:
        type: object
        x-kubernetes-preserve-unknown-fields: true
