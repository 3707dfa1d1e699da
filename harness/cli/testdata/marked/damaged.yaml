# Each damage is added to the base. It makes a parser, a renderer or a validation fail at a marked value.
base:
  chart/Chart.yaml: "{apiVersion: v2, name: a, version: 1.0.0}"
  chart/values.yaml: "password: hushPassword"
  chart/templates/a.yaml: &workload |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: cart}
    spec:
      selector: {matchLabels: {a: a}}
      template: {metadata: {labels: {a: a}}, spec: {containers: [{name: app, image: a, env: [{name: A, value: hushBase}]}]}}
  overlay/cart.yaml: *workload
  overlay/kustomization.yaml: "resources: [cart.yaml]"
damage:
  alias: {plain/x.yaml: "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: x}\nenv:\n  a: *hushAlias\n"}
  tag: {plain/x.yaml: "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: x}\nenv:\n  a: !!int hushTag\n"}
  braces: {plain/x.yaml: "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: x}\nenv:\n  a: {{hushBraces}}\n"}
  reserved character: {plain/x.yaml: "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: x}\nenv:\n  a: @hushReserved\n"}
  colon: {plain/x.yaml: "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: x}\nenv:\n  a: hushColon: b\n"}
  wrong types:
    plain/x.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: a}
      spec: {selector: {matchLabels: {a: a}}, template: {metadata: {labels: {a: a}}, spec: {containers: [{name: a, image: a, args: hushArgsText}]}}}
      ---
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: b}
      spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a, env: [A=hushEnvText]}]}}}
      ---
      apiVersion: argoproj.io/v1alpha1
      kind: Rollout
      metadata: {name: c}
      spec: {strategy: {canary: {}}, selector: {matchLabels: {a: c}}, template: {metadata: {labels: {a: c}}, spec: {containers: [{name: a, image: a, env: {A: hushEnvMap}}]}}}
      ---
      apiVersion: argoproj.io/v1alpha1
      kind: Rollout
      metadata: {name: d}
      spec: {strategy: {canary: {}}, selector: {matchLabels: {a: d}}, template: {metadata: {labels: {a: d}}, spec: {containers: [{name: a, image: a, command: hushCommandText}]}}}
  invalid Rollouts:
    plain/x.yaml: |
      apiVersion: argoproj.io/v1alpha1
      kind: Rollout
      metadata: {name: a}
      spec:
        strategy: {canary: {}}
        selector: {matchLabels: {a: a}}
        template:
          metadata: {labels: {a: a}}
          spec:
            containers:
            - name: a
              image: a
              env: [{name: A, value: hushTwoSources, valueFrom: {secretKeyRef: {name: a, key: a}}}]
      ---
      apiVersion: argoproj.io/v1alpha1
      kind: Rollout
      metadata: {name: b, namespace: shop}
      spec:
        selector: {matchLabels: {a: b}}
        template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}
        strategy:
          canary:
            steps:
            - setHeaderRoute: {name: a, match: [{headerName: a, headerValue: {exact: hushExact, prefix: hushPrefix}}]}
            - analysis: {templates: [{templateName: pay}], args: [{name: tokn, value: hushMisspelledArg}]}
  values alias: {chart/values.yaml: "password: *hushValuesAlias\n"}
  values tag: {chart/values.yaml: "password: !!int hushValuesTag\n"}
  values braces: {chart/values.yaml: "password: {{hushValuesBraces}}\n"}
  values as text: {chart/values.yaml: "hushValuesText\n"}
  values separator: {chart/values.yaml: "a: b\n--- hushValuesSeparator\n"}
  template fails: {chart/templates/x.yaml: '{{ fail (printf "%s is too short" .Values.password) }}'}
  template ranges: {chart/templates/x.yaml: "{{ range .Values.password }}{{ end }}"}
  template converts: {chart/templates/x.yaml: "{{ mustFromJson .Values.password }}{{ mustToDate \"2006\" .Values.password }}"}
  parameter:
    deploy/x.yaml: |
      apiVersion: argoproj.io/v1alpha1
      kind: Application
      metadata: {name: x}
      spec:
        destination: {namespace: shop}
        source: {repoURL: "https://example.com/shop.git", path: chart, helm: {parameters: [{name: "a[b]", value: hushParameter}]}}
  literal: {overlay/kustomization.yaml: "resources: [cart.yaml]\nsecretGenerator:\n- name: a\n  literals: [A=hushValidLiteral, hushLiteral]\n"}
  duplicate literal: {overlay/kustomization.yaml: "resources: [cart.yaml]\nsecretGenerator:\n- name: a\n  literals: [A=hushOnce, A=hushTwice]\n"}
  duplicate generator: {overlay/kustomization.yaml: "resources: [cart.yaml]\nsecretGenerator:\n- {name: a, literals: [A=hushOne]}\n- {name: a, literals: [A=hushTwo]}\n"}
  merge into nothing: {overlay/kustomization.yaml: "resources: [cart.yaml]\nconfigMapGenerator:\n- {name: a, behavior: merge, literals: [A=hushMerged]}\n"}
  literal as a map: {overlay/kustomization.yaml: "secretGenerator:\n- name: a\n  literals:\n  - A: hushLiteralMap\n"}
  patch syntax: {overlay/kustomization.yaml: "resources: [cart.yaml]\npatches:\n- patch: |\n    env: [{name: A, value: hushPatchSyntax}\n"}
  patch without a target:
    overlay/kustomization.yaml: |
      resources: [cart.yaml]
      patches:
      - patch: '[{"op": "add", "path": "/spec/template/spec/containers/0/env/0/value", "value": "hushUntargeted"}]'
  patch of nothing:
    overlay/kustomization.yaml: |
      resources: [cart.yaml]
      patches:
      - patch: "{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {a: hushPatchOfNothing}}"
  patch of a missing field:
    overlay/kustomization.yaml: |
      resources: [cart.yaml]
      patches:
      - target: {kind: Deployment}
        patch: "[{op: replace, path: /spec/template/spec/containers/1/env/0/value, value: hushMissingField}]"
  patch of the wrong type:
    overlay/kustomization.yaml: |
      resources: [cart.yaml]
      patches:
      - patch: |
          apiVersion: apps/v1
          kind: Deployment
          metadata: {name: cart}
          spec: {template: {spec: {containers: [{name: app, env: {A: hushPatchType}}]}}}
  resource without a name: {overlay/cart.yaml: "apiVersion: v1\nkind: Secret\nstringData: {a: hushNoName}\n"}
  settings: {.reckon.yaml: "assume:\n- request: {headers: [Authorization=hushSettingsList]}\n"}
  settings as text: {.reckon.yaml: "assume:\n- request: {headers: hushSettingsText}\n"}
  header without a colon: {.reckon.yaml: "assume:\n- request: {headers: {Authorization hushNoColon}}\n"}
  header as an alias: {.reckon.yaml: "assume:\n- request: {headers: {Authorization: *hushA7lias}}\n"}
  value as a template:
    chart/values.yaml: 'password: "a{{hushFunction}}"'
    chart/templates/b.yaml: "# {{ tpl .Values.password . }}"
  variable without a space:
    plain/fails.yaml: "apiVersion: apps/v1\nkind: Deployment\nmetadata: [" # an unknown field alone is only a note
    plain/x.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: a}
      spec:
        selector: {matchLabels: {a: a}}
        template:
          metadata: {labels: {a: a}}
          spec: {containers: [{name: a, image: a, env: [{name: A, value:hushNoSpace}]}]}
  joined separator:
    plain/x.yaml: "apiVersion: v1\nkind: Namespace\nmetadata: {name: a}\n---apiVersion: v1\nkind: Secret\ndata: {a: hushJoined}\n"
