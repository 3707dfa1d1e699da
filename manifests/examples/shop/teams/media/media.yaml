apiVersion: v1
kind: Service
metadata: {name: media-active, namespace: media}
spec: {selector: {app: media}, ports: [{port: 80, targetPort: 8000}]}
---
apiVersion: v1
kind: Service
metadata: {name: media-preview, namespace: media}
spec: {selector: {app: media}, ports: [{port: 80, targetPort: 8000}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: media, namespace: media}
spec:
  replicas: 2
  selector: {matchLabels: {app: media}}
  strategy:
    blueGreen:
      activeService: media-active
      previewService: media-preview
      previewReplicaCount: 1
      scaleDownDelaySeconds: 5
      prePromotionAnalysis: {templates: [{templateName: smoke}]}
      previewMetadata: {labels: {role: preview}}
      activeMetadata: {labels: {role: active}}
  template:
    metadata: {labels: {app: media}}
    spec:
      containers:
        - name: media
          image: registry.example.com/media/transcoder:12
          resources: {requests: {cpu: "4", memory: 8Gi, nvidia.com/gpu: "1"}, limits: {nvidia.com/gpu: "1", memory: 8Gi}}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: thumbnails, namespace: media}
spec:
  replicas: 1
  paused: true
  selector: {matchLabels: {app: thumbnails}}
  strategy: {canary: {steps: [{setWeight: 100}]}}
  template:
    metadata: {labels: {app: thumbnails}}
    spec: {containers: [{name: thumbnails, image: "registry.example.com/media/thumbnails:4"}]}
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: archive, namespace: media}
spec:
  replicas: 0
  selector: {matchLabels: {app: archive}}
  strategy: {canary: {}}
  template:
    metadata: {labels: {app: archive}}
    spec: {containers: [{name: archive, image: "registry.example.com/media/archive:1"}]}
