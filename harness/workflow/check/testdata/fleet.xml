<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="reckon check" tests="6" failures="5" errors="0">
  <testsuite name="reckon check" tests="6" failures="5" errors="0" skipped="0" time="0.000">
    <properties>
      <property name="version argo-rollouts" value="v1.8.2"></property>
      <property name="summary" value="Checked 6 of 6 Rollouts (1 only in part) against Argo Rollouts v1.8.2 (the default of --version): 5 errors, 12 warnings."></property>
      <property name="note" value="not checked: some rules for default/mail (base with services/mail/values.yaml): minPodsPerReplicaSet: a minimum of 2 pods exceeds the replicas (1), so Argo Rollouts v1.8.2 would never report the Rollout as Healthy; lower it, or use v1.10 or later"></property>
    </properties>
    <testcase name="default/cart" classname="services/cart/values.yaml">
      <failure message="A rollback sends 100 % of traffic to 1 of 20 pods (20x the normal load)." type="rollback"><![CDATA[error rollback at base/values.yaml:11
A rollback sends 100 % of traffic to 1 of 20 pods (20x the normal load).
Fix 1: end the steps at 5 %. Cost: updates go from 5 % straight to 100 %.
in services/cart/values.yaml:
+canary:
+  steps:
+    - setWeight: 5
+    - pause:
+        duration: 10s
Fix 2: remove rollbackWindow. Cost: a rollback walks all steps (10 s); promote --full skips them.
in services/cart/values.yaml:
+rollbackWindow: null
Reproduce: reckon run rollback-window --version argo-rollouts=v1.8.2 --rollout 'base?values=services/*/values.yaml#default/cart' --set replicas=20 --fail-on unsafe]]></failure>
      <system-out><![CDATA[warning readiness-probe at base/templates/rollout.yaml:17
Without a readiness probe, a new pod gets requests and replaces an old one before it can answer. This assumes that the application needs time to start.
Fix: give container app a TCP readiness probe on port http. Cost: it shows only that the port is open, and no pod becomes ready if it is not; base/templates/rollout.yaml is also used by Rollout default/front (base with services/front/values.yaml), Rollout default/mail (base with services/mail/values.yaml), Rollout default/pay (base with services/pay/values.yaml) and 2 more.
         ports: [{name: http, containerPort: 8080}]
+        readinessProbe:
+          tcpSocket:
+            port: http
warning shutdown-delay at base/templates/rollout.yaml:17
Requests can fail, because a pod stops serving as soon as it is deleted and Istio needs up to 1 s to notice. This assumes that the application stops listening at SIGTERM.
Fix: give container app a preStop sleep of 5 s. Cost: pods take that long to stop; needs Kubernetes 1.30 or later; base/templates/rollout.yaml is also used by Rollout default/front (base with services/front/values.yaml), Rollout default/mail (base with services/mail/values.yaml), Rollout default/pay (base with services/pay/values.yaml) and 2 more.
         ports: [{name: http, containerPort: 8080}]
+        lifecycle:
+          preStop:
+            sleep:
+              seconds: 5]]></system-out>
    </testcase>
    <testcase name="default/front" classname="services/front/values.yaml">
      <failure message="A rollback sends 100 % of traffic to 1 of 360 pods (360x the normal load)." type="rollback"><![CDATA[error rollback at base/values.yaml:4
A rollback sends 100 % of traffic to 1 of 360 pods (360x the normal load).
Fix: remove rollbackWindow. Cost: a rollback walks all steps (10 s); promote --full skips them.
in services/front/values.yaml:
+rollbackWindow: null
Reproduce: reckon run rollback-window --version argo-rollouts=v1.8.2 --rollout 'base?values=services/*/values.yaml#default/front' --set replicas=360 --fail-on unsafe]]></failure>
      <system-out><![CDATA[warning readiness-probe at base/templates/rollout.yaml:17
Without a readiness probe, a new pod gets requests and replaces an old one before it can answer. This assumes that the application needs time to start.
Fix: give container app a TCP readiness probe on port http. Cost: it shows only that the port is open, and no pod becomes ready if it is not; base/templates/rollout.yaml is also used by Rollout default/cart (base with services/cart/values.yaml), Rollout default/mail (base with services/mail/values.yaml), Rollout default/pay (base with services/pay/values.yaml) and 2 more.
         ports: [{name: http, containerPort: 8080}]
+        readinessProbe:
+          tcpSocket:
+            port: http
warning shutdown-delay at base/templates/rollout.yaml:17
Requests can fail, because a pod stops serving as soon as it is deleted and Istio needs up to 1 s to notice. This assumes that the application stops listening at SIGTERM.
Fix: give container app a preStop sleep of 5 s. Cost: pods take that long to stop; needs Kubernetes 1.30 or later; base/templates/rollout.yaml is also used by Rollout default/cart (base with services/cart/values.yaml), Rollout default/mail (base with services/mail/values.yaml), Rollout default/pay (base with services/pay/values.yaml) and 2 more.
         ports: [{name: http, containerPort: 8080}]
+        lifecycle:
+          preStop:
+            sleep:
+              seconds: 5]]></system-out>
    </testcase>
    <testcase name="default/mail" classname="services/mail/values.yaml">
      <failure message="When an update has created all its pods, the new version is never promoted. Argo Rollouts v1.10.0 fixes this." type="size"><![CDATA[error size at base/values.yaml:7
When an update has created all its pods, the new version is never promoted. Argo Rollouts v1.10.0 fixes this.
Fix: lower minPodsPerReplicaSet to 1. Cost: a canary may run with only 1 pod.
in services/mail/values.yaml:
+canary:
+  minPodsPerReplicaSet: 1
Reproduce: reckon run canary-sizes --version argo-rollouts=v1.8.2 --rollout 'base?values=services/*/values.yaml#default/mail' --set replicas=1 --guard surplus-pods=0 --fail-on unsafe]]></failure>
      <system-out><![CDATA[warning readiness-probe at base/templates/rollout.yaml:17
Without a readiness probe, a new pod gets requests and replaces an old one before it can answer. This assumes that the application needs time to start.
Fix: give container app a TCP readiness probe on port http. Cost: it shows only that the port is open, and no pod becomes ready if it is not; base/templates/rollout.yaml is also used by Rollout default/cart (base with services/cart/values.yaml), Rollout default/front (base with services/front/values.yaml), Rollout default/pay (base with services/pay/values.yaml) and 2 more.
         ports: [{name: http, containerPort: 8080}]
+        readinessProbe:
+          tcpSocket:
+            port: http
warning shutdown-delay at base/templates/rollout.yaml:17
Requests can fail, because a pod stops serving as soon as it is deleted and Istio needs up to 1 s to notice. This assumes that the application stops listening at SIGTERM.
Fix: give container app a preStop sleep of 5 s. Cost: pods take that long to stop; needs Kubernetes 1.30 or later; base/templates/rollout.yaml is also used by Rollout default/cart (base with services/cart/values.yaml), Rollout default/front (base with services/front/values.yaml), Rollout default/pay (base with services/pay/values.yaml) and 2 more.
         ports: [{name: http, containerPort: 8080}]
+        lifecycle:
+          preStop:
+            sleep:
+              seconds: 5]]></system-out>
    </testcase>
    <testcase name="default/pay" classname="services/pay/values.yaml">
      <failure message="A rollback sends 100 % of traffic to 1 of 12 pods (12x the normal load)." type="rollback"><![CDATA[error rollback at services/pay/values.yaml:3
A rollback sends 100 % of traffic to 1 of 12 pods (12x the normal load).
Fix 1: remove rollbackWindow. Cost: a rollback walks all steps; promote --full skips them.
+rollbackWindow: null
Fix 2: end the steps at 10 %. Cost: updates go from 10 % straight to 100 %.
-canary: {steps: [{setWeight: 10}, {setWeight: 50}, {setWeight: 100}]}
+canary: {steps: [{setWeight: 10}]}
Reproduce: reckon run rollback-window --version argo-rollouts=v1.8.2 --rollout 'base?values=services/*/values.yaml#default/pay' --set replicas=12 --fail-on unsafe]]></failure>
      <system-out><![CDATA[warning readiness-probe at base/templates/rollout.yaml:17
Without a readiness probe, a new pod gets requests and replaces an old one before it can answer. This assumes that the application needs time to start.
Fix: give container app a TCP readiness probe on port http. Cost: it shows only that the port is open, and no pod becomes ready if it is not; base/templates/rollout.yaml is also used by Rollout default/cart (base with services/cart/values.yaml), Rollout default/front (base with services/front/values.yaml), Rollout default/mail (base with services/mail/values.yaml) and 2 more.
         ports: [{name: http, containerPort: 8080}]
+        readinessProbe:
+          tcpSocket:
+            port: http
warning shutdown-delay at base/templates/rollout.yaml:17
Requests can fail, because a pod stops serving as soon as it is deleted and Istio needs up to 1 s to notice. This assumes that the application stops listening at SIGTERM.
Fix: give container app a preStop sleep of 5 s. Cost: pods take that long to stop; needs Kubernetes 1.30 or later; base/templates/rollout.yaml is also used by Rollout default/cart (base with services/cart/values.yaml), Rollout default/front (base with services/front/values.yaml), Rollout default/mail (base with services/mail/values.yaml) and 2 more.
         ports: [{name: http, containerPort: 8080}]
+        lifecycle:
+          preStop:
+            sleep:
+              seconds: 5]]></system-out>
    </testcase>
    <testcase name="default/search" classname="services/search/values.yaml">
      <failure message="A rollback sends 100 % of traffic to 1 of 6 pods (6x the normal load)." type="rollback"><![CDATA[error rollback at services/search/values.yaml:6
A rollback sends 100 % of traffic to 1 of 6 pods (6x the normal load).
Fix 1: delete setWeight 100. Cost: the new version gets no traffic before it is promoted.
-  steps:
-  - setWeight: 100
+  steps: []
Fix 2: remove rollbackWindow. Cost: a rollback walks all steps; promote --full skips them.
+rollbackWindow: null
Reproduce: reckon run rollback-window --version argo-rollouts=v1.8.2 --rollout 'base?values=services/*/values.yaml#default/search' --set replicas=6 --fail-on unsafe]]></failure>
      <system-out><![CDATA[warning readiness-probe at base/templates/rollout.yaml:17
Without a readiness probe, a new pod gets requests and replaces an old one before it can answer. This assumes that the application needs time to start.
Fix: give container app a TCP readiness probe on port http. Cost: it shows only that the port is open, and no pod becomes ready if it is not; base/templates/rollout.yaml is also used by Rollout default/cart (base with services/cart/values.yaml), Rollout default/front (base with services/front/values.yaml), Rollout default/mail (base with services/mail/values.yaml) and 2 more.
         ports: [{name: http, containerPort: 8080}]
+        readinessProbe:
+          tcpSocket:
+            port: http
warning shutdown-delay at base/templates/rollout.yaml:17
Requests can fail, because a pod stops serving as soon as it is deleted and Istio needs up to 1 s to notice. This assumes that the application stops listening at SIGTERM.
Fix: give container app a preStop sleep of 5 s. Cost: pods take that long to stop; needs Kubernetes 1.30 or later; base/templates/rollout.yaml is also used by Rollout default/cart (base with services/cart/values.yaml), Rollout default/front (base with services/front/values.yaml), Rollout default/mail (base with services/mail/values.yaml) and 2 more.
         ports: [{name: http, containerPort: 8080}]
+        lifecycle:
+          preStop:
+            sleep:
+              seconds: 5]]></system-out>
    </testcase>
    <testcase name="default/stock" classname="services/stock/values.yaml">
      <system-out><![CDATA[warning readiness-probe at base/templates/rollout.yaml:17
Without a readiness probe, a new pod gets requests and replaces an old one before it can answer. This assumes that the application needs time to start.
Fix: give container app a TCP readiness probe on port http. Cost: it shows only that the port is open, and no pod becomes ready if it is not; base/templates/rollout.yaml is also used by Rollout default/cart (base with services/cart/values.yaml), Rollout default/front (base with services/front/values.yaml), Rollout default/mail (base with services/mail/values.yaml) and 2 more.
         ports: [{name: http, containerPort: 8080}]
+        readinessProbe:
+          tcpSocket:
+            port: http
warning shutdown-delay at base/templates/rollout.yaml:17
Requests can fail, because a pod stops serving as soon as it is deleted and Istio needs up to 1 s to notice. This assumes that the application stops listening at SIGTERM.
Fix: give container app a preStop sleep of 5 s. Cost: pods take that long to stop; needs Kubernetes 1.30 or later; base/templates/rollout.yaml is also used by Rollout default/cart (base with services/cart/values.yaml), Rollout default/front (base with services/front/values.yaml), Rollout default/mail (base with services/mail/values.yaml) and 2 more.
         ports: [{name: http, containerPort: 8080}]
+        lifecycle:
+          preStop:
+            sleep:
+              seconds: 5]]></system-out>
    </testcase>
  </testsuite>
</testsuites>
