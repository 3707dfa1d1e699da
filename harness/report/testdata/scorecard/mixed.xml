<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="reckon test" tests="12" failures="3" errors="2">
  <testsuite name="coverage" tests="2" failures="1" errors="0" skipped="0" time="0.000">
    <properties></properties>
    <testcase name="workloads" classname="coverage">
      <system-out><![CDATA[Tested 4 of 7 workloads on Argo Rollouts v1.8.2 (from platform.yaml:11); 3 not selected (see --all).
Your application did not run: the controllers were real, and the pods were simulated.
The replica count is assumed.
prod/cart also stands for these equivalent workloads: prod-eu/cart (overlay eu).]]></system-out>
    </testcase>
    <testcase name="input 1: chart search" classname="coverage">
      <failure message="chart search at charts/search:1: Not checked: it does not render." type="not-read"></failure>
    </testcase>
  </testsuite>
  <testsuite name="staging/cart" tests="4" failures="1" errors="1" skipped="1" time="0.000">
    <properties>
      <property name="manifest" value="base/rollout.yaml:1"></property>
    </properties>
    <testcase name="update: Does an update complete without losing requests?" classname="staging/cart">
      <system-out><![CDATA[no safety limit was exceeded
no real requests, because Istio routes the traffic
Reproduce: reckon test apps --workload staging/cart --question update]]></system-out>
    </testcase>
    <testcase name="rollback: Is a rollback safe?" classname="staging/cart">
      <failure message="A rollback sent 50 % of traffic to as few as 1 of 4 pods (2x the normal load)." type="unsafe"><![CDATA[A rollback sent 50 % of traffic to as few as 1 of 4 pods (2x the normal load).
base/rollout.yaml:55 (rule rollback)
Fix: remove rollbackWindow. Cost: a rollback walks all steps.
-  rollbackWindow:
-    revisions: 3
Reproduce: reckon test apps --workload staging/cart --question rollback]]></failure>
    </testcase>
    <testcase name="drain: Can a node be drained?" classname="staging/cart">
      <error message="etcd did not start" type="invalid"><![CDATA[etcd did not start
Reproduce: reckon test apps --workload staging/cart --question drain]]></error>
    </testcase>
    <testcase name="findings: Does each error that check predicts really happen?" classname="staging/cart">
      <skipped message="not reproduced: the run did not show what check predicts (rollback): A rollback overloads it."></skipped>
      <system-out><![CDATA[the run did not show what check predicts (rollback): A rollback overloads it.
Reproduce: reckon test apps --workload staging/cart --question findings]]></system-out>
    </testcase>
  </testsuite>
  <testsuite name="prod/cart" tests="4" failures="1" errors="1" skipped="1" time="0.000">
    <properties>
      <property name="manifest" value="base/rollout.yaml:1"></property>
      <property name="equivalent" value="prod-eu/cart (overlay eu)"></property>
    </properties>
    <testcase name="update: Does an update complete without losing requests?" classname="prod/cart">
      <error message="Failed requests: the machine was too busy" type="inconclusive"><![CDATA[Failed requests: the machine was too busy
Reproduce: reckon test apps --workload prod/cart --question update]]></error>
    </testcase>
    <testcase name="rollback: Is a rollback safe?" classname="prod/cart">
      <failure message="A rollback sent 50 % of traffic to as few as 1 of 18 pods (9x the normal load)." type="unsafe"><![CDATA[A rollback sent 50 % of traffic to as few as 1 of 18 pods (9x the normal load).
base/rollout.yaml:55 (rule rollback)
Fix: remove rollbackWindow. Cost: a rollback walks all steps.
-  rollbackWindow:
-    revisions: 3
Reproduce: reckon test apps --workload prod/cart --question rollback]]></failure>
    </testcase>
    <testcase name="bad-release: Is a bad release stopped?" classname="prod/cart">
      <skipped message="not tested: its query reads no request metric"></skipped>
      <system-out><![CDATA[its query reads no request metric
Reproduce: reckon test apps --workload prod/cart --question bad-release]]></system-out>
    </testcase>
    <testcase name="drain: Can a node be drained?" classname="prod/cart">
      <system-out><![CDATA[no safety limit was exceeded
Reproduce: reckon test apps --workload prod/cart --question drain]]></system-out>
    </testcase>
  </testsuite>
  <testsuite name="dev/cart" tests="2" failures="0" errors="0" skipped="1" time="0.000">
    <properties>
      <property name="manifest" value="base/rollout.yaml:1"></property>
    </properties>
    <testcase name="update: Does an update complete without losing requests?" classname="dev/cart">
      <system-out><![CDATA[no safety limit was exceeded
no real requests, because Istio routes the traffic
Reproduce: reckon test apps --workload dev/cart --question update]]></system-out>
    </testcase>
    <testcase name="rollback: Is a rollback safe?" classname="dev/cart">
      <skipped message="accepted: A rollback sent 50 % of traffic to as few as 1 of 4 pods (2x the normal load)."></skipped>
      <system-out><![CDATA[A rollback sent 50 % of traffic to as few as 1 of 4 pods (2x the normal load).
base/rollout.yaml:55 (rule rollback)
we roll forward
Fix: remove rollbackWindow. Cost: a rollback walks all steps.
-  rollbackWindow:
-    revisions: 3
Reproduce: reckon test apps --workload dev/cart --question rollback]]></system-out>
    </testcase>
  </testsuite>
</testsuites>
