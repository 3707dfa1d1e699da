# Problems that the gate's generated cases have found in Argo Rollouts v1.10.1. found.md describes them.
apiVersion: reckon/v1
kind: Drill
metadata: {name: found}
spec:
  gate: {claims: report, guards: report}
  scenarios:
  - name: rollout-states
    label: no scale-down delay
    params:
      script: [create, ready all, update, ready all]
      objects:
      - kind: Rollout
        metadata: {name: app}
        spec:
          selector: {matchLabels: {app: app}}
          template: &pod
            metadata: {labels: {app: app, reckon.dev/version: v1}}
            spec:
              nodeName: reckon-node-0
              readinessGates: [{conditionType: reckon.dev/ready}]
              containers: [{name: app, image: app}]
          strategy: {blueGreen: {activeService: stable, scaleDownDelaySeconds: 0}}
      - &stable {kind: Service, metadata: {name: stable}, spec: &ports {selector: {app: app}, ports: [{port: 80}]}}
  - name: rollout-states
    label: deadline during a scale-down delay
    params:
      script: [create, ready all, update, ready all, wait 2h]
      objects:
      - kind: Rollout
        metadata: {name: app}
        spec:
          selector: {matchLabels: {app: app}}
          template: *pod
          progressDeadlineSeconds: 3600
          strategy:
            canary:
              stableService: stable
              canaryService: canary
              trafficRouting: {smi: {}}
              scaleDownDelaySeconds: 14400
      - *stable
      - &canary {kind: Service, metadata: {name: canary}, spec: *ports}
  - name: rollout-states
    label: failed step
    params:
      script: [create, ready all, update, ready all]
      objects:
      - kind: Rollout
        metadata: {name: app}
        spec:
          selector: {matchLabels: {app: app}}
          template: *pod
          strategy:
            canary:
              stableService: stable
              canaryService: canary
              trafficRouting: {smi: {}}
              steps:
              - setWeight: 50
              - plugin: {name: reckon/step, config: {url: "http://scripted.invalid/plugin/step", answers: [Failed]}}
      - *stable
      - *canary
  - name: rollout-states
    label: inconclusive analysis
    params:
      script: [create, ready all, analysis inconclusive, update, ready all]
      objects:
      - kind: Rollout
        metadata: {name: app}
        spec:
          selector: {matchLabels: {app: app}}
          template: *pod
          strategy: {blueGreen: {activeService: stable, postPromotionAnalysis: {templates: [{templateName: check}]}}}
      - *stable
      - kind: AnalysisTemplate
        metadata: {name: check}
        spec:
          metrics:
          - name: rate
            provider: {web: {url: "http://scripted.invalid/web", jsonPath: "{$.value}"}}
            successCondition: result >= 1
            failureCondition: result <= 0
  - name: rollout-states
    label: ALB Ingress without annotations
    params:
      script: [create, ready all]
      objects:
      - kind: Rollout
        metadata: {name: app}
        spec:
          selector: {matchLabels: {app: app}}
          template: *pod
          strategy:
            canary:
              stableService: stable
              canaryService: canary
              trafficRouting: {alb: {ingress: app, servicePort: 80}, managedRoutes: [{name: header}]}
      - *stable
      - *canary
      - kind: Ingress
        metadata: {name: app}
        spec:
          ingressClassName: alb
          rules:
          - http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: stable, port: {name: use-annotation}}}}]}
