# What the generated cases of the Argo Rollouts gate are made of. A case takes one option of each feature
# (or `pick` options), in the order of this file.
#
#   needs, gives   Tags. An option can be taken if earlier ones gave the tags that it needs. "!a" needs the
#                  absence of a tag, and "a|b" either tag.
#   weight, unset  How often an option is taken, and how often none is. limit is a maximum number of cases.
#   metadata, spec, canary, blueGreen, routing
#                  JSON merge patches for those parts of the Rollout. objects adds or patches other objects.
#   services       Names of Services that select the pods. steps are appended to the canary's steps.
#   smiVersion, staleReads
#                  Those parameters of the scenario.
#   moves          Moves that interrupt an update, or that come when it is over (`when: idle` or `last`).
#   edit           Patches that are applied before the moves. Those of `temporary` are reverted after them.
#
# Every duration is a whole number of hours, because the move wait advances timers by hours.

caseDuration: 24s
defaultBudget: 8m
neverExercised:
- metric providers other than web, Prometheus and Job
- AWS target group verification
- notifications
- leader election
- API faults (see --chaos)

anchors:
- &pod
  metadata: {labels: {app: app, reckon.dev/version: v1}}
  spec: &podSpec
    nodeName: reckon-node-0
    readinessGates: [{conditionType: reckon.dev/ready}]
    containers: [{name: app, image: app, ports: [{containerPort: 8080}]}]
- &hosts {stableService: stable, canaryService: canary}
- &pingPong {pingPong: {pingService: ping, pongService: pong}}
- &managed {managedRoutes: [{name: header}, {name: mirror}, {name: second}]}
- routes:
  - &byHost [{destination: {host: stable}, weight: 100}, {destination: {host: canary}, weight: 0}]
  - &bySubset [{destination: {host: root, subset: stable}, weight: 100}, {destination: {host: root, subset: canary}, weight: 0}]
  - &stablePath [{host: app.example, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: stable, port: {number: 80}}}}]}}]
  - &rootPath [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: root, port: {name: use-annotation}}}}]}}]
  - &meshTargets {action: {weightedTargets: [{virtualNodeRef: {name: stable}, weight: 100}, {virtualNodeRef: {name: canary}, weight: 0}]}}
- &check {templates: [{templateName: check}]}
- &web {web: {url: "http://scripted.invalid/web", jsonPath: "{$.value}"}}
- &judged {name: rate, provider: *web, successCondition: result >= 1, failureCondition: result <= 0}
- &job
  metadata: {annotations: {reckon.dev/scripted-exit: "true"}}
  spec: {containers: [{name: test, image: test}], restartPolicy: Never}
- &labels {labels: {role: new}, annotations: {note: new}}
- &otherLabels {labels: {role: old, tier: old}, annotations: {other: old}}
- &baseline {name: baseline, specRef: stable}
- &trial {name: trial, specRef: canary}
- &experimentTemplate
  selector: {matchLabels: {app: trial}}
  template: {metadata: {labels: {app: trial, reckon.dev/version: v0}}, spec: *podSpec}

features:
- name: strategy
  options:
  - {name: canary, weight: 4, gives: [canary, basic]}
  - {name: canary with Services, weight: 2, gives: [canary, basic, hosts], services: [stable, canary], canary: *hosts}
  - name: blue-green
    weight: 7
    gives: [blueGreen]
    services: [active]
    spec: {strategy: {canary: null, blueGreen: {activeService: active}}}
  - name: Istio hosts
    weight: 3
    gives: [canary, routed, hosts, istio, primary, headers, mirrors, weightedExperiments]
    services: [stable, canary]
    canary: *hosts
    routing: {<<: *managed, istio: {virtualService: {name: app, routes: [primary]}}}
    objects:
    - kind: VirtualService
      metadata: {name: app}
      spec:
        hosts: [app]
        http:
        - {name: admin, match: [{uri: {prefix: /admin}}], route: [{destination: {host: stable}}]}
        - {name: primary, route: *byHost, timeout: 5s, retries: {attempts: 2}}
  - name: Istio with one route
    gives: [canary, routed, hosts, istio, weightedExperiments]
    services: [stable, canary]
    canary: *hosts
    routing: {istio: {virtualService: {name: app}}}
    objects:
    - {kind: VirtualService, metadata: {name: app}, spec: {hosts: [app], http: [{name: only, route: *byHost}]}}
  - name: Istio subsets
    weight: 4
    gives: [canary, routed, istio, primary, subsets, headers, mirrors, weightedExperiments]
    services: [root]
    routing:
      <<: *managed
      istio:
        virtualService: {name: app, routes: [primary]}
        destinationRule: {name: app, stableSubsetName: stable, canarySubsetName: canary}
    objects:
    - {kind: VirtualService, metadata: {name: app}, spec: {hosts: [app], http: [{name: primary, route: *bySubset}]}}
    - kind: DestinationRule
      metadata: {name: app}
      spec:
        host: root
        trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}
        subsets:
        - {name: stable, labels: {app: app}, trafficPolicy: {loadBalancer: {simple: RANDOM}}}
        - {name: canary, labels: {app: app}}
  - name: Istio subsets with a third subset
    gives: [canary, routed, istio, subsets]
    services: [root, stable, canary]
    canary: *hosts
    routing:
      istio:
        virtualService: {name: app}
        destinationRule: {name: app, stableSubsetName: stable, canarySubsetName: canary, additionalSubsetNames: [legacy]}
    objects:
    - kind: VirtualService
      metadata: {name: app}
      spec:
        hosts: [app]
        http:
        - route:
          - {destination: {host: root, subset: stable}, weight: 90}
          - {destination: {host: root, subset: canary}, weight: 0}
          - {destination: {host: root, subset: legacy}, weight: 10}
    - kind: DestinationRule
      metadata: {name: app}
      spec: {host: root, subsets: [{name: stable}, {name: canary}, {name: legacy, labels: {app: app}}]}
  - name: Istio TLS and TCP
    weight: 2
    gives: [canary, routed, hosts, istio, headers, mirrors, weightedExperiments]
    services: [stable, canary]
    canary: *hosts
    routing:
      <<: *managed
      istio:
        virtualServices:
        - {name: app, routes: [primary], tlsRoutes: [{port: 443, sniHosts: [b.example, a.example]}, {port: 8443, sniHosts: [a.example]}], tcpRoutes: [{port: 5432}]}
        - {name: second}
    objects:
    - kind: VirtualService
      metadata: {name: app}
      spec:
        hosts: [a.example, b.example]
        http: [{name: primary, route: *byHost}]
        tls:
        - {match: [{port: 443, sniHosts: [a.example]}], route: *byHost}
        - {match: [{port: 443, sniHosts: [a.example, b.example]}], route: *byHost}
        - {match: [{port: 8443, sniHosts: [a.example]}], route: *byHost}
        tcp: [{match: [{port: 6379}], route: *byHost}, {match: [{port: 5432}], route: *byHost}]
    - kind: VirtualService
      metadata: {name: second}
      spec:
        hosts: [second]
        http:
        - route:
          - {destination: {host: stable.default.svc.cluster.local, port: {number: 80}}, weight: 100}
          - {destination: {host: canary.default, port: {number: 80}}, weight: 0}
        tls: [{match: [{sniHosts: [second]}], route: *byHost}]
        tcp: [{route: *byHost}]
  - name: Istio ping-pong
    gives: [canary, routed, istio, primary]
    services: [ping, pong]
    canary: *pingPong
    routing: {istio: {virtualService: {name: app, routes: [primary]}}}
    objects:
    - kind: VirtualService
      metadata: {name: app}
      spec: {hosts: [app], http: [{name: primary, route: [{destination: {host: ping}, weight: 100}, {destination: {host: pong}, weight: 0}]}]}
  - name: NGINX
    weight: 2
    gives: [canary, routed, hosts, nginx, ingress, maxWeight]
    services: [stable, canary]
    canary: *hosts
    routing: {nginx: {stableIngress: app}}
    objects:
    - {kind: Ingress, metadata: {name: app, annotations: {kubernetes.io/ingress.class: nginx}}, spec: {rules: *stablePath}}
  - name: NGINX with two Ingresses
    gives: [canary, routed, hosts, nginx, ingress, maxWeight]
    services: [stable, canary]
    canary: *hosts
    routing:
      nginx:
        stableIngresses: [app, second]
        annotationPrefix: nginx.example
        additionalIngressAnnotations: {canary-by-header: X-Canary, nginx.example/canary-by-cookie: canary}
        canaryIngressAnnotations: {other.example/note: canary}
    objects:
    - kind: Ingress
      metadata: {name: app, labels: {team: shop}}
      spec: {ingressClassName: nginx, rules: *stablePath, tls: [{hosts: [app.example], secretName: tls}]}
    - {kind: Ingress, metadata: {name: second}, spec: {rules: *stablePath}}
  - name: ALB
    weight: 2
    gives: [canary, routed, hosts, alb, ingress, headers, weightedExperiments]
    services: [stable, canary, root]
    canary: *hosts
    routing: {<<: *managed, alb: {ingress: app, servicePort: 80, rootService: root}}
    objects:
    - {kind: Ingress, metadata: {name: app, annotations: {note: shop}}, spec: {ingressClassName: alb, rules: *rootPath}}
  - name: ALB with two Ingresses
    gives: [canary, routed, hosts, alb, ingress, headers, weightedExperiments]
    services: [stable, canary]
    canary: *hosts
    routing:
      <<: *managed
      alb: {ingresses: [app, second], servicePort: 80, annotationPrefix: alb.example, stickinessConfig: {enabled: true, durationSeconds: 60}}
    objects:
    - {kind: Ingress, metadata: {name: app, annotations: {kubernetes.io/ingress.class: alb}}, spec: {rules: *stablePath}}
    - {kind: Ingress, metadata: {name: second, annotations: {kubernetes.io/ingress.class: alb}}, spec: {rules: *stablePath}}
  - name: ALB ping-pong
    gives: [canary, routed, alb, ingress]
    services: [ping, pong, root]
    canary: *pingPong
    routing: {alb: {ingress: app, servicePort: 80, rootService: root}}
    objects:
    - {kind: Ingress, metadata: {name: app}, spec: {ingressClassName: alb, rules: *rootPath}}
  - name: SMI
    gives: [canary, routed, hosts, weightedExperiments]
    services: [stable, canary]
    canary: *hosts
    routing: {smi: {}}
  - name: SMI v1alpha3
    limit: 1
    smiVersion: v1alpha3
    gives: [canary, routed, hosts, weightedExperiments]
    services: [stable, canary, root]
    canary: *hosts
    routing: {smi: {rootService: root, trafficSplitName: split}}
  - name: Traefik
    gives: [canary, routed, hosts, traefik]
    services: [stable, canary]
    canary: *hosts
    routing: {traefik: {weightedTraefikServiceName: app}}
    objects:
    - {kind: TraefikService, metadata: {name: app}, spec: {weighted: {services: [{name: stable, port: 80}, {name: canary, port: 80}]}}}
  - name: Ambassador
    gives: [canary, routed, hosts, ambassador]
    services: [stable, canary]
    canary: *hosts
    routing: {ambassador: {mappings: [app]}}
    objects:
    - {kind: Mapping, metadata: {name: app}, spec: {prefix: /, service: "stable:80"}}
  - name: APISIX
    gives: [canary, routed, hosts, apisix, headers]
    services: [stable, canary]
    canary: *hosts
    routing: {<<: *managed, apisix: {route: {name: app, rules: [primary]}}}
    objects:
    - kind: ApisixRoute
      metadata: {name: app}
      spec: {http: [{name: primary, match: {paths: [/*]}, backends: [{serviceName: stable}, {serviceName: canary}]}]}
  - name: App Mesh
    gives: [canary, routed, hosts, appMesh]
    services: [stable, canary]
    canary: *hosts
    routing:
      appMesh:
        virtualService: {name: app, routes: [primary, stream]}
        virtualNodeGroup: {canaryVirtualNodeRef: {name: canary}, stableVirtualNodeRef: {name: stable}}
    objects:
    - {kind: VirtualService.appmesh, metadata: {name: app}, spec: {provider: {virtualRouter: {virtualRouterRef: {name: app}}}}}
    - kind: VirtualRouter
      metadata: {name: app}
      spec: {routes: [{name: primary, httpRoute: *meshTargets}, {name: stream, tcpRoute: *meshTargets}, {name: other, grpcRoute: *meshTargets}]}
    - {kind: VirtualNode, metadata: {name: stable}, spec: {podSelector: {matchLabels: {app: app}}}}
    - {kind: VirtualNode, metadata: {name: canary}, spec: {}}
  - name: router plugin
    weight: 2
    gives: [canary, routed, hosts, plugin, headers, weightedExperiments, maxWeight]
    services: [stable, canary]
    canary: *hosts
    routing: {<<: *managed, plugins: {reckon/router: {url: "http://scripted.invalid/plugin/router"}}}

- name: router
  needs: [routed]
  unset: 3
  options:
  - {name: verified weights, weight: 3, needs: [plugin], routing: {plugins: {reckon/router: {verified: true}}}}
  - name: unverified weights
    needs: [plugin]
    temporary: {routing: {plugins: {reckon/router: {verified: false}}}}
    moves: [proceed, proceed]
  - name: NGINX as a second router
    needs: [hosts, istio]
    gives: [twoRouters]
    routing: {nginx: {stableIngress: app}}
    objects: [{kind: Ingress, metadata: {name: app}, spec: {rules: *stablePath}}]
- name: maxTrafficWeight
  needs: [maxWeight]
  unset: 2
  options:
  - {name: "1000", gives: [perMille], routing: {maxTrafficWeight: 1000}}

- name: replicas
  options:
  - {name: omitted, spec: {replicas: null}}
  - {name: "1", spec: {replicas: 1}}
  - {name: "2", weight: 5, spec: {replicas: 2}}
  # With subsets, the controller waits for each pod by failing, with a backoff of up to 10 s.
  - {name: "3", weight: 5, needs: ["!subsets"], spec: {replicas: 3}}
  - {name: "4", weight: 2, needs: ["!subsets"], spec: {replicas: 4}}
  - {name: "5", needs: ["!subsets"], spec: {replicas: 5}}
- name: workloadRef
  unset: 16
  options:
  - name: without pods
    gives: [workloadRef]
    spec: {template: null, selector: null, workloadRef: {apiVersion: apps/v1, kind: Deployment, name: app}}
    objects: [{kind: Deployment, metadata: {name: app}, spec: {replicas: 0, selector: {matchLabels: {app: app}}, template: *pod}}]
  - name: scaled down on success
    gives: [workloadRef]
    spec: {template: null, workloadRef: {apiVersion: apps/v1, kind: Deployment, name: app, scaleDown: onsuccess}}
    objects: &running
    - {kind: Deployment, metadata: {name: app}, spec: {replicas: 2, selector: {matchLabels: {app: app}}, template: *pod}}
  - name: scaled down progressively
    gives: [workloadRef]
    spec: {template: null, workloadRef: {apiVersion: apps/v1, kind: Deployment, name: app, scaleDown: progressively}}
    objects: *running
- name: minReadySeconds
  unset: 9
  options:
  - {name: 1 h, gives: [minReady], spec: {minReadySeconds: 3600}}
- name: progressDeadline
  unset: 6
  needs: ["!minReady"]
  options:
  - {name: default, gives: [deadline], spec: {progressDeadlineSeconds: null}}
  - {name: 1 h, gives: [deadline], spec: {progressDeadlineSeconds: 3600}}
  - {name: 2 h with abort, gives: [deadline, deadlineAbort], spec: {progressDeadlineSeconds: 7200, progressDeadlineAbort: true}}
  - {name: 1 h with abort, gives: [deadline, deadlineAbort], spec: {progressDeadlineSeconds: 3600, progressDeadlineAbort: true}}
- name: rollbackWindow
  unset: 3
  options:
  - {name: "1", gives: [window], spec: {rollbackWindow: {revisions: 1}}}
  - {name: "3", gives: [window], spec: {rollbackWindow: {revisions: 3}}}
- name: revisionHistoryLimit
  unset: 4
  options:
  - {name: "0", gives: [noHistory], spec: {revisionHistoryLimit: 0}}
  - {name: "1", spec: {revisionHistoryLimit: 1}}
- name: metadata
  unset: 1
  options:
  - name: labels and annotations
    metadata: {labels: {team: shop}, annotations: {example.com/owner: shop}}
- name: antiAffinity
  unset: 6
  options:
  - {name: preferred, needs: [canary], canary: &preferred {antiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: {weight: 100}}}}
  - {name: required, needs: [canary], canary: &required {antiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {}}}}
  - {name: preferred in blue-green, needs: [blueGreen], blueGreen: *preferred}
  - {name: required in blue-green, needs: [blueGreen], blueGreen: *required}
- name: ephemeral metadata
  unset: 4
  options:
  - {name: canary, needs: [canary], canary: {canaryMetadata: *labels}}
  - {name: canary and stable, needs: [canary], gives: [ephemeral], canary: {canaryMetadata: *labels, stableMetadata: *otherLabels}}
  - {name: preview and active, needs: [blueGreen], blueGreen: {previewMetadata: *labels, activeMetadata: *otherLabels}}
- name: disruption budget
  unset: 12
  options:
  - name: no eviction
    objects: [{kind: PodDisruptionBudget, metadata: {name: app}, spec: {minAvailable: 100, selector: {matchLabels: {app: app}}}}]

- name: surge
  needs: [canary]
  unset: 2
  options:
  - {name: maxSurge 0, canary: {maxSurge: 0, maxUnavailable: 1}}
  - {name: maxUnavailable 0, canary: {maxSurge: 1, maxUnavailable: 0}}
  - {name: percentages, canary: {maxSurge: 100%, maxUnavailable: 50%}}
  - {name: both round to 0, canary: {maxSurge: 0%, maxUnavailable: 1%}}
# If the progress deadline passes during a scale-down delay, v1.10.1 loops. That is an option of "end".
- name: scale-down
  needs: [routed]
  unset: 2
  options:
  - {name: after 2 h, weight: 2, needs: ["!deadline"], canary: {scaleDownDelaySeconds: 7200}}
  - {name: with a revision limit, needs: ["!noHistory|deadline"], canary: {scaleDownDelaySeconds: 14400, scaleDownDelayRevisionLimit: 1}}
  - {name: dynamicStableScale, weight: 3, gives: [dynamic], canary: {dynamicStableScale: true}}
- name: abortScaleDownDelaySeconds
  needs: [routed|blueGreen]
  unset: 2
  options:
  - {name: never, needs: [canary], canary: {abortScaleDownDelaySeconds: 0}}
  - {name: 2 h, needs: [canary], canary: {abortScaleDownDelaySeconds: 7200}}
  - {name: never in blue-green, needs: [blueGreen], blueGreen: {abortScaleDownDelaySeconds: 0}}
  - {name: 2 h in blue-green, needs: [blueGreen], blueGreen: {abortScaleDownDelaySeconds: 7200}}
- name: minPodsPerReplicaSet
  needs: [routed]
  unset: 5
  options:
  - {name: "2", canary: {minPodsPerReplicaSet: 2}}
  - {name: above the replicas, canary: {minPodsPerReplicaSet: 6}}
- name: replicaProgressThreshold
  needs: [canary]
  unset: 8
  options:
  - {name: percent, canary: {replicaProgressThreshold: {type: Percent, value: 50}}}
  - {name: pods, canary: {replicaProgressThreshold: {type: Pods, value: 1}}}

- name: first step
  needs: [canary, "!apisix|plugin|ambassador"]
  unset: 1
  options:
  - {name: weight 1, steps: [{setWeight: 1}, {pause: {}}]}
  - {name: weight 25, weight: 3, steps: [{setWeight: 25}, {pause: {}}]}
  - {name: weight 34 for 1 h, weight: 2, steps: [{setWeight: 34}, {pause: {duration: 1h}}]}
  - {name: weight 50, weight: 2, steps: [{setWeight: 50}]}
  - {name: weight 0, steps: [{setWeight: 0}, {pause: {duration: 3600}}]}
  - name: plugin that is interrupted
    limit: 2
    steps: [{plugin: {name: reckon/step, config: {url: "http://scripted.invalid/plugin/long", answers: [Running, Running, Successful]}}}]
    when: idle
    moves: [update, abort, retry, promote full, ready all]
- name: first steps of a rare router
  options:
  - {name: weights, needs: [ambassador], steps: [{setWeight: 20}, {pause: {}}, {setWeight: 40}, {setWeight: 0}, {pause: {}}]}
  - name: header routes
    needs: [apisix]
    steps:
    - setWeight: 20
    - setHeaderRoute: &headers
        name: second
        match: [{headerName: A, headerValue: {prefix: a}}, {headerName: B, headerValue: {regex: b.*}}, {headerName: C, headerValue: {exact: c}}]
    - pause: {}
    - setHeaderRoute: {name: second}
    - pause: {}
  - name: header and mirror routes
    needs: [plugin]
    steps: [{setWeight: 20}, {setHeaderRoute: *headers}, {pause: {}}]
    when: last # up to v1.9, the mirror step makes the Rollout invalid
    edit: {canary: {steps: [{setMirrorRoute: {name: mirror, match: [{path: {prefix: /}}]}}, {pause: {}}]}}
    moves: [update, ready all]
- name: step
  needs: [canary]
  pick: 2
  unset: 9
  options:
  - {name: pause of 2 h, steps: [{pause: {duration: 120m}}]}
  - {name: pause of 0 s, steps: [{pause: {duration: 0}}]}
  - {name: analysis, weight: 3, gives: [check], steps: [{analysis: *check}]}
  - name: analysis with arguments
    weight: 2
    gives: [check, arguments]
    steps:
    - analysis: &detailed
        templates: [{templateName: check}, {templateName: arguments}]
        args:
        - {name: text, value: given}
        - {name: stable, valueFrom: {podTemplateHashValue: Stable}}
        - {name: latest, valueFrom: {podTemplateHashValue: Latest}}
        - {name: label, valueFrom: {fieldRef: {fieldPath: "metadata.name"}}}
        - {name: field, valueFrom: {fieldRef: {fieldPath: status.currentPodHash}}}
        dryRun: [{metricName: "argu.*"}]
        measurementRetention: [{metricName: arguments, limit: 1}]
        analysisRunMetadata: *labels
  - name: cluster analysis
    needs: [basic]
    gives: [ownCluster]
    weight: 3
    limit: 1
    steps:
    - analysis: {templates: [{templateName: shared, clusterScope: true}]}
    - experiment: {templates: [*trial], analyses: [{name: shared, templateName: shared, clusterScope: true, requiredForCompletion: true}]}
    objects:
    - kind: ClusterAnalysisTemplate
      metadata: {name: shared}
      spec: {metrics: [*judged], templates: [{templateName: nested, clusterScope: true}], args: [{name: text, value: shared}]}
    - {kind: ClusterAnalysisTemplate, metadata: {name: nested}, spec: {metrics: [{name: nested, provider: *web}]}}
  - name: experiment
    weight: 2
    gives: [experiment]
    steps: [{experiment: {duration: 1h, templates: [*baseline, *trial]}}]
  - name: experiment with analyses
    weight: 2
    gives: [experiment, check, arguments]
    steps:
    - experiment:
        templates: [{<<: *trial, replicas: 2, metadata: *labels, selector: {matchLabels: {role: new}}}]
        analyses:
        - {name: required, templateName: check, requiredForCompletion: true}
        - name: optional
          templateName: arguments
          args:
          - {name: text, value: "{{templates.trial.podTemplateHash}} {{experiment.availableAt}}"}
          - {name: latest, valueFrom: {podTemplateHashValue: Latest}}
          - {name: label, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        analysisRunMetadata: *labels
        scaleDownDelaySeconds: 0
  - name: experiment with a dry run
    limit: 1
    gives: [experiment, check]
    steps:
    - experiment:
        templates: [*trial]
        analyses: [{name: dry, templateName: check, requiredForCompletion: true}]
        dryRun: [{metricName: rate}]
  - name: experiment with a duration and an analysis
    gives: [experiment, check]
    steps:
    - experiment:
        duration: 2h
        templates: [{<<: *trial, service: {name: trial}}, {<<: *baseline, service: {}}]
        analyses: [{name: check, templateName: check}]
        scaleDownDelaySeconds: 7200
  - name: experiment with weights
    weight: 2
    needs: [weightedExperiments, "!twoRouters"]
    gives: [experiment]
    steps: [{experiment: {duration: 1h, templates: [{<<: *baseline, weight: 5}, {<<: *trial, weight: 10}]}}]
  - name: canary scale by replicas
    needs: [routed]
    steps: [{setCanaryScale: {replicas: 2}}, {setWeight: 10}, {pause: {}}]
  - name: canary scale by weight
    needs: [routed]
    steps: [{setCanaryScale: {weight: 100}}, {pause: {}}, {setCanaryScale: {matchTrafficWeight: true}}]
  - name: header route
    weight: 2
    needs: [headers]
    steps:
    - setHeaderRoute: {name: header, match: [{headerName: X-Canary, headerValue: {exact: "yes"}}]}
    - pause: {}
  - name: header routes that are removed
    needs: [headers, "!alb"]
    steps:
    - setHeaderRoute: {name: second, match: [{headerName: A, headerValue: {prefix: a}}, {headerName: B, headerValue: {regex: b.*}}]}
    - setHeaderRoute: {name: header, match: [{headerName: C, headerValue: {exact: c}}]}
    - pause: {}
    - setHeaderRoute: {name: second}
    - pause: {}
  - name: ALB header route that is removed
    needs: [headers, alb]
    steps:
    - setHeaderRoute: {name: second, match: [{headerName: A, headerValue: {exact: a}}, {headerName: A, headerValue: {exact: b}}]}
    - pause: {}
    - setHeaderRoute: {name: second}
    - pause: {}
  - name: mirror route
    weight: 2
    needs: [mirrors]
    steps:
    - setMirrorRoute:
        name: mirror
        percentage: 35
        match:
        - {method: {exact: GET}, path: {prefix: /}, headers: {a: {regex: a.*}}}
        - {method: {regex: P.*}, path: {exact: /a}, headers: {b: {exact: b}, c: {prefix: c}}}
        - {method: {prefix: D}, path: {regex: /b.*}}
    - pause: {}
  - name: mirror route that is removed
    needs: [mirrors]
    steps: [{setMirrorRoute: {name: mirror, match: [{path: {prefix: /}}]}}, {pause: {}}, {setMirrorRoute: {name: mirror}}, {pause: {}}]
  - name: plugin that takes time
    steps:
    - plugin: {name: reckon/step, config: {url: "http://scripted.invalid/plugin/first"}}
    - plugin: {name: reckon/step, config: {url: "http://scripted.invalid/plugin/second", answers: [Running, Running, Successful]}}
  - name: plugin that fails
    limit: 2
    steps: [{plugin: {name: reckon/step, config: {url: "http://scripted.invalid/plugin/failing", answers: [Running, Failed]}}}]
  - name: plugin with an error
    limit: 2
    steps: [{plugin: {name: reckon/step, config: {url: "http://scripted.invalid/plugin/broken", answers: [Error]}}}]
- name: last step
  needs: [canary]
  unset: 3
  options:
  - {name: weight 60, weight: 2, needs: ["!perMille"], steps: [{setWeight: 60}, {pause: {}}]}
  - {name: weight 99, needs: ["!perMille"], steps: [{setWeight: 99}, {pause: {duration: 3600s}}]}
  - {name: weight 100, needs: ["!perMille"], steps: [{setWeight: 100}]}
  - {name: weight 100 and a pause, needs: ["!perMille"], steps: [{setWeight: 100}, {pause: {}}]}
  - {name: weights 500 and 1000, weight: 9, needs: [perMille], steps: [{setWeight: 500}, {pause: {}}, {setWeight: 1000}, {pause: {}}]}
- name: background analysis
  needs: [canary]
  unset: 8
  options:
  - name: without an end
    weight: 2
    gives: [watch]
    canary: {analysis: {templates: [{templateName: watch}]}}
    objects: &watch
    - {kind: AnalysisTemplate, metadata: {name: watch}, spec: {metrics: [{<<: *judged, interval: 1h}]}}
  - name: from the second step
    gives: [watch]
    canary: {analysis: {templates: [{templateName: watch}], startingStep: 1}}
    objects: *watch
  - {name: with arguments, gives: [check, arguments], canary: {analysis: *detailed}}

- name: preview
  needs: [blueGreen]
  unset: 1
  options:
  - {name: Service, weight: 2, gives: [preview], services: [preview], blueGreen: {previewService: preview}}
  - {name: of 1 pod, weight: 2, gives: [preview], services: [preview], blueGreen: {previewService: preview, previewReplicaCount: 1}}
- name: promotion
  needs: [blueGreen]
  unset: 2
  options:
  - {name: manual, weight: 3, blueGreen: {autoPromotionEnabled: false}}
  - {name: after 1 h, weight: 2, blueGreen: {autoPromotionSeconds: 3600}}
- name: blue-green scale-down
  needs: [blueGreen, "!deadline"]
  unset: 1
  options:
  - {name: after 2 h, blueGreen: {scaleDownDelaySeconds: 7200, maxUnavailable: 1}}
  - {name: with a revision limit, needs: ["!noHistory"], blueGreen: {scaleDownDelaySeconds: 14400, scaleDownDelayRevisionLimit: 1}}
- name: pre-promotion analysis
  needs: [blueGreen]
  unset: 3
  options:
  - {name: plain, weight: 2, gives: [check], blueGreen: {prePromotionAnalysis: *check}}
  - {name: with arguments, gives: [check, arguments], blueGreen: {prePromotionAnalysis: *detailed}}
- name: post-promotion analysis
  needs: [blueGreen]
  unset: 3
  options:
  - {name: plain, weight: 2, gives: [check], blueGreen: {postPromotionAnalysis: *check}}
  - {name: with arguments, gives: [check, arguments], blueGreen: {postPromotionAnalysis: *detailed}}

- name: own object
  unset: 14
  options:
  - name: Experiment
    gives: [check, experiment]
    objects:
    - kind: Experiment
      metadata: {name: own, labels: {team: shop}}
      spec:
        duration: 2h
        progressDeadlineSeconds: 360000
        scaleDownDelaySeconds: 3600
        templates: [{<<: *experimentTemplate, name: a, replicas: 2, minReadySeconds: 3600, service: {name: own}}]
        analyses:
        - name: check
          templateName: check
          clusterScope: false
          requiredForCompletion: true
          args:
          - {name: text, value: "{{experiment.finishedAt}}"}
          - {name: token, valueFrom: {secretKeyRef: {name: scripted, key: token}}}
          - {name: label, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        dryRun: [{metricName: rate}]
        measurementRetention: [{metricName: rate, limit: 1}]
        analysisRunMetadata: *labels
  - name: Experiments that cannot succeed
    gives: [experiment]
    objects:
    - {kind: Experiment, metadata: {name: late}, spec: {progressDeadlineSeconds: 3600, templates: [{<<: *experimentTemplate, name: a, minReadySeconds: 7200}]}}
    - {kind: Experiment, metadata: {name: twice}, spec: {templates: [&first {<<: *experimentTemplate, name: a}, *first]}}
    - {kind: Experiment, metadata: {name: ended}, spec: {terminate: true, templates: [{<<: *experimentTemplate, name: b}]}}
    - kind: Experiment
      metadata: {name: missing}
      spec: {templates: [{<<: *experimentTemplate, name: c, replicas: 0}], analyses: [{name: missing, templateName: missing}]}
  - name: AnalysisRuns with a time to live
    gives: [analysis]
    objects:
    - {kind: AnalysisRun, metadata: {name: passing}, spec: {metrics: [*judged], ttlStrategy: {secondsAfterSuccess: 3600}}}
    - kind: AnalysisRun
      metadata: {name: failing}
      spec: {metrics: [{name: rate, provider: *web, failureCondition: "true"}], ttlStrategy: {secondsAfterFailure: 3600, secondsAfterCompletion: 7200}}
    - {kind: AnalysisRun, metadata: {name: ended}, spec: {terminate: true, metrics: [*judged], ttlStrategy: {secondsAfterCompletion: 7200}}}
  - name: invalid AnalysisRuns
    limit: 2
    objects:
    - {kind: AnalysisRun, metadata: {name: count}, spec: {metrics: [{<<: *judged, count: 2}]}}
    - {kind: AnalysisRun, metadata: {name: limit}, spec: {metrics: [{<<: *judged, count: 1, failureLimit: 2}]}}
    - {kind: AnalysisRun, metadata: {name: inconclusive}, spec: {metrics: [{<<: *judged, count: 1, inconclusiveLimit: 2}]}}
    - {kind: AnalysisRun, metadata: {name: negative}, spec: {metrics: [{<<: *judged, consecutiveErrorLimit: -1}]}}
    - {kind: AnalysisRun, metadata: {name: no-limit}, spec: {metrics: [{<<: *judged, failureLimit: -1}]}}
    - {kind: AnalysisRun, metadata: {name: interval}, spec: {metrics: [{<<: *judged, interval: often}]}}
    - {kind: AnalysisRun, metadata: {name: delay}, spec: {metrics: [{<<: *judged, initialDelay: soon}]}}
    - {kind: AnalysisRun, metadata: {name: provider}, spec: {metrics: [{name: rate, provider: {}}]}}
    - {kind: AnalysisRun, metadata: {name: dry-run}, spec: {metrics: [*judged], dryRun: [{metricName: other}]}}
    - {kind: AnalysisRun, metadata: {name: retention}, spec: {metrics: [*judged], measurementRetention: [{metricName: other, limit: 1}]}}
    - {kind: AnalysisRun, metadata: {name: argument}, spec: {metrics: [{<<: *judged, count: "{{args.none}}"}]}}
    - {kind: AnalysisRun, metadata: {name: secret}, spec: {metrics: [*judged], args: [{name: a, valueFrom: {secretKeyRef: {name: scripted, key: none}}}]}}
    - {kind: AnalysisRun, metadata: {name: condition}, spec: {metrics: [{name: rate, provider: *web, successCondition: "result +", consecutiveErrorLimit: 0}]}}
- name: cache
  needs: ["!experiment|subsets|ownCluster"]
  unset: 4
  options:
  - {name: stale reads, staleReads: true}
- name: metric
  needs: [check]
  options:
  - name: one measurement
    objects: [{kind: AnalysisTemplate, metadata: {name: check}, spec: {metrics: [*judged]}}]
  - name: after a delay
    weight: 3
    objects: [{kind: AnalysisTemplate, metadata: {name: check}, spec: {metrics: [{<<: *judged, initialDelay: 1h}]}}]
  - name: two measurements
    weight: 2
    objects:
    - kind: AnalysisTemplate
      metadata: {name: check, labels: {from: template}, annotations: {from: template}}
      spec: {metrics: [{<<: *judged, count: 2, interval: 1h, consecutiveErrorLimit: 0}]}
  - name: with limits
    weight: 2
    objects:
    - kind: AnalysisTemplate
      metadata: {name: check}
      spec:
        metrics: [{<<: *judged, count: 3, interval: 1h, failureLimit: 1, inconclusiveLimit: 1, consecutiveErrorLimit: 1}]
        measurementRetention: [{metricName: rate, limit: 2}]
  - name: consecutive successes
    objects:
    - kind: AnalysisTemplate
      metadata: {name: check}
      spec: {metrics: [{<<: *judged, count: 3, interval: 1h, failureLimit: -1, consecutiveSuccessLimit: 2}]}
  - name: one condition each
    objects:
    - kind: AnalysisTemplate
      metadata: {name: check}
      spec:
        metrics:
        - {name: rate, provider: *web, initialDelay: 1h, successCondition: "asFloat(result) > 0.4 && !isNaN(result) && !isInf(result)"}
        - {name: dry, provider: *web, failureCondition: "asInt(default(result, 0)) > 0 || isNil(result)", consecutiveErrorLimit: 0}
        dryRun: [{metricName: dry}]
  - name: nested template
    objects:
    - {kind: AnalysisTemplate, metadata: {name: check}, spec: {templates: [{templateName: inner, clusterScope: false}]}}
    - {kind: AnalysisTemplate, metadata: {name: inner}, spec: {metrics: [{<<: *judged, initialDelay: 1h}]}}
  - name: Prometheus
    objects:
    - kind: AnalysisTemplate
      metadata: {name: check}
      spec:
        metrics:
        - name: rate
          initialDelay: 1h
          successCondition: result[0] >= 1
          provider:
            prometheus: {address: "http://scripted.invalid/now", query: up, timeout: 60, insecure: true, headers: [{key: X-Scripted, value: a}]}
        - name: range
          provider:
            prometheus: {address: "http://scripted.invalid/range", query: up, rangeQuery: {start: 'now() - duration("1h")', end: now(), step: 1m}}
  - name: Job
    objects:
    - kind: AnalysisTemplate
      metadata: {name: check}
      spec: {metrics: [{name: rate, provider: {job: {metadata: *labels, spec: {backoffLimit: 0, template: *job}}}}]}
  - name: Job that does not end
    limit: 2
    objects:
    - kind: AnalysisTemplate
      metadata: {name: check}
      spec: {metrics: [{name: job, provider: {job: {spec: {suspend: true, template: *job}}}}, {<<: *judged, count: 2, interval: 1h}]}
- name: arguments
  needs: [arguments]
  options:
  - name: of every kind
    objects:
    - kind: AnalysisTemplate
      metadata: {name: arguments}
      spec:
        args:
        - {name: text}
        - {name: stable, value: none}
        - {name: latest, value: none}
        - {name: label, value: none}
        - {name: field, value: none}
        - {name: count, value: "2"}
        - {name: token, valueFrom: {secretKeyRef: {name: scripted, key: token}}}
        metrics:
        - name: arguments
          count: "{{args.count}}"
          interval: 1h
          successCondition: result >= 1
          provider:
            web:
              method: POST
              url: "http://scripted.invalid/arguments?stable={{args.stable}}&latest={{args.latest}}"
              headers: [{key: X-Scripted, value: "{{args.token}}"}]
              body: "{{args.text}} {{args.label}} {{args.field}}"
              timeoutSeconds: 60
              insecure: true
              jsonPath: "{$.value}"
        - {name: json, provider: {web: {method: PUT, url: "http://scripted.invalid/json", jsonBody: {label: "{{args.label}}"}}}}
- name: analysis history
  needs: [check|watch|experiment]
  unset: 2
  options:
  - {name: none kept, spec: {analysis: {successfulRunHistoryLimit: 0, unsuccessfulRunHistoryLimit: 0}}}
  - {name: one kept, spec: {analysis: {successfulRunHistoryLimit: 1, unsuccessfulRunHistoryLimit: 1}}}

- name: result
  needs: [check|watch|analysis]
  options:
  - {name: fails, weight: 3, moves: [analysis fails, proceed, proceed, proceed, proceed, wait 1h, proceed, proceed, analysis passes, retry]}
  - {name: inconclusive, weight: 2, moves: [analysis inconclusive, proceed, proceed, proceed, wait 1h, proceed, proceed, analysis passes]}
  - {name: errors, moves: [analysis errors, proceed, proceed, proceed, wait 1h, proceed, analysis passes, proceed, retry]}
  - {name: terminated, moves: [proceed, proceed, terminate]}
- name: move
  interruptsAnyWorkload: true # its options without needs and edits also go into the scripts of a user's Rollouts
  pick: 3
  options:
  - {name: abort and retry, weight: 3, moves: [abort, proceed, proceed, retry]}
  - {name: abort and wait, weight: 2, moves: [abort, ready all, wait 1h, wait 1h, retry]}
  - {name: abort and go back, weight: 2, moves: [abort, proceed, roll back]}
  - {name: abort and scale, moves: [abort, scale 4, ready all, scale 2, update]}
  - {name: promote, moves: [promote, promote]}
  - {name: promote full, weight: 2, moves: [promote full]}
  - {name: promote full and abort, moves: [promote full, ready all, abort, resync, retry]}
  - {name: go back, weight: 3, moves: [roll back]}
  - {name: go back and forth, moves: [roll back, proceed, roll back]}
  - {name: third version, weight: 3, moves: [update]}
  - {name: third version without stable pods, moves: [ready all, lose 100% stable, update, proceed, proceed, regain stable]}
  - {name: scale up, weight: 2, moves: [scale 200%]}
  - {name: scale down, moves: [scale 1]}
  - {name: scale to 0 and back, moves: [scale 0, proceed, scale 3]}
  - {name: pause, weight: 2, moves: [pause, ready all, scale 3, resume]}
  - {name: long pause, moves: [pause, wait 2h, update, promote, resume]}
  - {name: lose stable pods, weight: 2, moves: [lose 1 stable, proceed, proceed, proceed, regain stable]}
  - {name: lose canary pods, weight: 2, moves: [ready all, lose 100% canary, proceed, proceed, regain canary]}
  - {name: restart pods, weight: 2, moves: [ready all, restart pods]}
  - {name: restart the controller, moves: [restart controller]}
  - {name: wait, moves: [wait 1h]}
  - {name: wait past the deadline, weight: 5, needs: [deadline], moves: [wait 1h, wait 1h, ready all, retry]}
  - {name: pause past the deadline, weight: 2, needs: [deadline], moves: [ready all, wait 2h, pause, wait 2h, resume]}
  - {name: edit the steps, needs: [canary], edit: {canary: {steps: [{setWeight: 70}, {pause: {}}]}}}
  - {name: remove the steps, needs: [canary], edit: {canary: {steps: null}}}
  - {name: edit the metadata, needs: [ephemeral], edit: {canary: {canaryMetadata: null, stableMetadata: {labels: {role: edited, tier: null}}}}}
  - {name: edit minReadySeconds, needs: [minReady], edit: {spec: {minReadySeconds: 0}}}
  - {name: annotate, edit: {metadata: {annotations: {example.com/note: later}}}}
  - {name: terminate the Experiment, weight: 2, needs: [experiment], moves: [proceed, proceed, terminate]}
  - {name: remove the background analysis, needs: [watch], temporary: {canary: {analysis: null}}, moves: [proceed]}
  - {name: remove the router, needs: [routed, "!dynamic"], temporary: {canary: {trafficRouting: null, scaleDownDelaySeconds: null, steps: [{pause: {}}]}}}
  - {name: remove the preview, needs: [preview], temporary: {blueGreen: {previewService: null}}, moves: [proceed]}
  - name: foreign annotation on the canary Ingress
    weight: 3
    needs: [nginx]
    edit: {objects: [{kind: Ingress, metadata: {name: app-app-canary, annotations: {example.com/foreign: kept}, labels: {foreign: kept}}}]}
  - name: edit the Ingress
    needs: [ingress]
    edit: {objects: [{kind: Ingress, metadata: {name: app, annotations: {example.com/foreign: kept}}}]}
  - name: reset the weights
    needs: [primary, hosts]
    edit: {objects: [{kind: VirtualService, metadata: {name: app}, spec: {http: [{name: primary, route: *byHost}]}}]}
  - name: reset the subsets
    needs: [primary, subsets]
    edit: {objects: [{kind: DestinationRule, metadata: {name: app}, spec: {subsets: [{name: stable}, {name: canary}]}}]}
  - name: unpin the stable Service
    needs: [hosts]
    edit: {objects: [{kind: Service, metadata: {name: stable, annotations: {example.com/foreign: kept}}, spec: {selector: {rollouts-pod-template-hash: null}}}]}
  - name: unpin the active Service
    needs: [blueGreen]
    edit: {objects: [{kind: Service, metadata: {name: active}, spec: {selector: {rollouts-pod-template-hash: null}}}]}
- name: afterwards
  options:
  - {name: rollback, weight: 4, when: idle, moves: [roll back]}
  - {name: rollback after the scale-down, weight: 3, when: idle, moves: [wait 4h, roll back]}
  - {name: rollback by two versions, weight: 3, when: idle, moves: [update, promote full, ready all, roll back to 1]}
  - {name: wait, weight: 2, when: idle, moves: [wait 1h, wait 1h]}
  - {name: restart pods, when: idle, moves: [restart pods]}
  - {name: scale, when: idle, moves: [scale 4, ready all, scale 2]}
  - {name: pause, when: idle, moves: [pause, resync, resume]}
  - {name: abort, when: idle, moves: [abort, retry]}
  - {name: lose pods, when: idle, moves: [lose 1 stable, wait 2h, regain stable]}
- name: end
  unset: 2
  options:
  - {name: delete the Rollout, weight: 2, when: last, moves: [delete Rollout/app]}
  - {name: delete the Rollout of an ALB, weight: 9, needs: [alb], when: last, moves: [update, ready all, delete Rollout/app]}
  - name: no scale-down delay
    limit: 1
    needs: [routed, "!dynamic"]
    when: last
    edit: {canary: {scaleDownDelaySeconds: 0}}
    moves: &promoted [update, promote full, ready all]
  - {name: no scale-down delay in blue-green, limit: 1, needs: [blueGreen], when: last, edit: {blueGreen: {scaleDownDelaySeconds: 0}}, moves: *promoted}
  - name: deadline during a scale-down delay
    limit: 1
    weight: 3
    needs: [routed, deadline, "!dynamic"]
    when: last
    edit: {canary: {scaleDownDelaySeconds: 14400}}
    moves: [update, promote full, ready all, wait 2h]
  - name: switch to blue-green
    needs: [basic, hosts]
    when: last
    edit: {spec: {strategy: {canary: null, blueGreen: {activeService: stable, previewService: canary}}}}
    moves: [update, ready all]
  - name: switch to canary
    needs: [blueGreen]
    when: last
    edit: {spec: {strategy: {blueGreen: null, canary: {steps: [{setWeight: 50}, {pause: {}}]}}}}
    moves: [update, ready all]

- name: invalid
  pick: 2
  options:
  - {name: negative replicas, temporary: {spec: {replicas: -1}}}
  - {name: no selector, needs: ["!workloadRef"], temporary: {spec: {selector: null}}}
  - {name: empty selector, needs: ["!workloadRef"], temporary: {spec: {selector: {matchLabels: null}}}}
  - {name: other selector, needs: ["!workloadRef"], temporary: {spec: {selector: {matchExpressions: [{key: app, operator: In, values: [other]}]}}}}
  - {name: deadline of 0, temporary: {spec: {progressDeadlineSeconds: 0}}}
  - {name: negative history, temporary: {spec: {revisionHistoryLimit: -1}}}
  - {name: no strategy, temporary: {spec: {strategy: {canary: null, blueGreen: null}}}}
  - {name: two strategies, needs: [canary], temporary: {blueGreen: {activeService: stable}}}
  - {name: missing workload, needs: [workloadRef], temporary: {spec: {workloadRef: {name: missing}}}}
  - {name: unknown workload kind, needs: [workloadRef], temporary: {spec: {workloadRef: {kind: StatefulSet}}}}
  - {name: workload and template, needs: [workloadRef], temporary: {spec: {template: *pod}}}
  - {name: same Service twice, needs: [hosts], temporary: {canary: {canaryService: stable}}}
  - {name: no canary Service, needs: [hosts, routed, "!plugin"], temporary: {canary: {canaryService: null}}}
  - {name: no stable Service, needs: [hosts, routed, "!plugin"], temporary: {canary: {stableService: null}}}
  - {name: missing Service, needs: [hosts], moves: [delete Service/canary, resync, revert, resync]}
  - {name: Service of other pods, needs: [hosts], temporary: {objects: [{kind: Service, metadata: {name: canary}, spec: {selector: {app: other}}}]}}
  - {name: active is preview, needs: [blueGreen], temporary: {blueGreen: {previewService: active}}}
  - {name: missing preview, needs: [blueGreen], temporary: {blueGreen: {previewService: missing}}}
  - {name: missing active Service, needs: [blueGreen], temporary: {blueGreen: {activeService: missing}}}
  - {name: revision limit above the history, needs: [blueGreen], temporary: {blueGreen: {scaleDownDelayRevisionLimit: 11}}}
  - {name: missing pre-promotion template, needs: [blueGreen], temporary: {blueGreen: {prePromotionAnalysis: &missing {templates: [{templateName: missing}]}}}}
  - {name: missing post-promotion template, needs: [blueGreen], temporary: {blueGreen: {postPromotionAnalysis: *missing}}}
  - {name: missing step template, needs: [canary], temporary: {canary: {steps: [{analysis: *missing}]}}}
  - {name: missing cluster template, needs: [canary], temporary: {canary: {analysis: {templates: [{templateName: missing, clusterScope: true}]}}}}
  - {name: endless step analysis, needs: [watch], temporary: {canary: {steps: [{analysis: {templates: [{templateName: watch}]}}]}}}
  - {name: missing argument, needs: [canary, arguments], temporary: {canary: {analysis: {templates: [{templateName: arguments}], args: null}}}}
  - name: unknown metadata field
    needs: [canary, check]
    temporary: {canary: {steps: [{analysis: {<<: *check, args: [{name: a, valueFrom: {fieldRef: {fieldPath: metadata.none}}}]}}]}}
  - {name: no surge and none unavailable, needs: [canary], temporary: {canary: {maxSurge: 0%, maxUnavailable: 0}}}
  - {name: weight above the maximum, needs: [canary, "!perMille"], temporary: {canary: {steps: [{setWeight: 101}]}}}
  - {name: negative weight, needs: [canary], temporary: {canary: {steps: [{setWeight: -1}]}}}
  - {name: bad pause, needs: [canary], temporary: {canary: {steps: [{pause: {duration: soon}}]}}}
  - {name: empty step, needs: [canary], temporary: {canary: {steps: [{}]}}}
  - {name: two types in a step, needs: [canary], temporary: {canary: {steps: [{setWeight: 5, pause: {}}]}}}
  - {name: canary scale without a router, needs: [basic], temporary: {canary: {steps: [{setCanaryScale: {replicas: 1}}]}}}
  - {name: delay without a router, needs: [basic], temporary: {canary: {scaleDownDelaySeconds: 3600}}}
  - {name: dynamic scale without a router, needs: [basic], temporary: {canary: {dynamicStableScale: true}}}
  - {name: dynamic scale with a delay, needs: [dynamic], temporary: {canary: {scaleDownDelaySeconds: 3600}}}
  - {name: unsupported maximum weight, needs: [routed, "!maxWeight|twoRouters"], temporary: {routing: {maxTrafficWeight: 1000}}}
  - {name: unsupported experiment weight, needs: [canary, "!weightedExperiments|istio|alb"], temporary: {canary: {steps: [{experiment: {templates: [{<<: *trial, weight: 5}]}}]}}}
  - {name: unsupported header route, needs: [canary, "!headers"], temporary: {canary: {steps: [{setHeaderRoute: {name: header}}]}}}
  - {name: unsupported mirror route, needs: [canary, "!mirrors"], temporary: {canary: {steps: [{setMirrorRoute: {name: other}}]}}}
  - {name: unmanaged route, needs: [headers], temporary: {canary: {steps: [{setHeaderRoute: {name: other}}]}}}
  - name: two header values
    needs: [headers]
    temporary: {canary: {steps: [{setHeaderRoute: {name: header, match: [{headerName: A, headerValue: {exact: a, prefix: a}}]}}]}}
  - {name: empty mirror match, needs: [mirrors], temporary: {canary: {steps: [{setMirrorRoute: {name: mirror, match: [{method: {}}]}}]}}}
  - {name: same ping and pong, needs: [canary], temporary: {canary: {pingPong: {pingService: ping, pongService: ping}}}}
  - {name: empty anti-affinity, needs: [canary], temporary: {canary: {antiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: null, requiredDuringSchedulingIgnoredDuringExecution: null}}}}
  - {name: anti-affinity weight of 101, needs: [blueGreen], temporary: {blueGreen: {antiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: {weight: 101}}}}}
  - {name: missing VirtualService, needs: [istio], moves: [delete VirtualService/app, resync, revert, resync]}
  - {name: missing DestinationRule, needs: [subsets], moves: [delete DestinationRule/app, resync, revert, resync]}
  - {name: missing route, needs: [primary], temporary: {routing: {istio: {virtualService: {routes: [missing]}}}}}
  - {name: missing TLS route, needs: [primary], temporary: {routing: {istio: {virtualService: {name: second, tlsRoutes: [{port: 1, sniHosts: [a]}], tcpRoutes: [{port: 1}]}}}}}
  - {name: both forms of VirtualService, needs: [primary], temporary: {routing: {istio: {virtualServices: [{name: app}]}}}}
  - {name: missing subset, needs: [subsets], temporary: {routing: {istio: {destinationRule: {canarySubsetName: missing}}}}}
  - {name: missing Ingress, needs: [ingress], moves: [delete Ingress/app, resync, revert, resync]}
  - {name: Ingress to another Service, needs: [nginx], temporary: {objects: [{kind: Ingress, metadata: {name: app}, spec: {rules: *rootPath}}]}}
  - {name: both forms of NGINX Ingress, needs: [nginx], temporary: {routing: {nginx: {stableIngress: app, stableIngresses: [app]}}}}
  - {name: no ALB Ingress, needs: [alb], temporary: {routing: {alb: {ingress: null, ingresses: null}}}}
  - {name: Mapping with a weight, needs: [ambassador], temporary: {objects: [{kind: Mapping, metadata: {name: app}, spec: {weight: 5}}]}}
  - {name: missing Mapping, needs: [ambassador], moves: [delete Mapping/app, resync, revert, resync]}
  - {name: VirtualRouter without routes, needs: [appMesh], temporary: {objects: [{kind: VirtualRouter, metadata: {name: app}, spec: {routes: []}}]}}
  - {name: missing VirtualNode, needs: [appMesh], moves: [delete VirtualNode/canary, resync, revert, resync]}
  - {name: TraefikService without Services, needs: [traefik], temporary: {objects: [{kind: TraefikService, metadata: {name: app}, spec: {weighted: {services: []}}}]}}
  - {name: missing APISIX rule, needs: [apisix], temporary: {routing: {apisix: {route: {rules: null}}}}}

# Moves at random points seldom make the controller abort by itself, so these updates fail from their start.
# The move revert brings back a Rollout or a strategy that the last option has removed.
endings:
- {name: missed deadline, needs: [deadlineAbort], moves: [revert, ready all, update, wait 2h, wait 1h]}
- {name: failed analysis, needs: [check|watch], moves: [revert, ready all, analysis fails, update, proceed, proceed, proceed]}

# The fields of the API that no case sets, by their Go type. A test compares this list with the API.
omitted:
- reason: a move sets it
  fields: [RolloutSpec.paused, RolloutSpec.restartAt]
- reason: it needs an outside system
  fields:
  - MetricProvider.cloudWatch
  - MetricProvider.datadog
  - MetricProvider.graphite
  - MetricProvider.influxdb
  - MetricProvider.kayenta
  - MetricProvider.newRelic
  - MetricProvider.plugin
  - MetricProvider.skywalking
  - MetricProvider.wavefront
  - PrometheusMetric.authentication
  - WebMetric.authentication
