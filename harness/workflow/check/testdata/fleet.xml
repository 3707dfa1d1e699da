<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="reckon check" tests="6" failures="5" errors="0">
  <testsuite name="reckon check" tests="6" failures="5" errors="0" skipped="0" time="0.000">
    <properties>
      <property name="version argo-rollouts" value="v1.8.2"></property>
    </properties>
    <testcase name="default/cart" classname="services/cart/values.yaml">
      <failure message="it is rolled back to the previous version: overload 20, limit 1.5, at 20 replicas (default/cart)" type="rollback"><![CDATA[it is rolled back to the previous version: overload 20, limit 1.5, at 20 replicas (default/cart), decided at base/values.yaml:11; spec.strategy.canary.steps: delete setWeight 100; reproduce it with: reckon run rollback-window --version argo-rollouts=v1.8.2 --set 'steps=[5, pause 10s, 100]']]></failure>
    </testcase>
    <testcase name="default/front" classname="services/front/values.yaml">
      <failure message="it is rolled back to the previous version: overload 360, limit 1.5, at 360 replicas (default/front)" type="rollback"><![CDATA[it is rolled back to the previous version: overload 360, limit 1.5, at 360 replicas (default/front), decided at base/values.yaml:4; spec.rollbackWindow: delete it: a rollback then runs all steps like any other update; reproduce it with: reckon run rollback-window --version argo-rollouts=v1.8.2 --set 'steps=[5, pause 10s, 100]']]></failure>
    </testcase>
    <testcase name="default/mail" classname="services/mail/values.yaml">
      <failure message="an update has created all its pods: the new version is never promoted (final-promoted is 0); the number of pods never matches replicas, so the Rollout never becomes Healthy (canary-sizes is 2), at 1 replica (default/mail)" type="size"><![CDATA[an update has created all its pods: the new version is never promoted (final-promoted is 0); the number of pods never matches replicas, so the Rollout never becomes Healthy (canary-sizes is 2), at 1 replica (default/mail), decided at base/values.yaml:7; spec.strategy.canary.minPodsPerReplicaSet: make it 1, no more than replicas; reproduce it with: reckon run canary-sizes --version argo-rollouts=v1.8.2 --set replicas=1 --set 'steps=[5, pause 10s, 100]']]></failure>
    </testcase>
    <testcase name="default/pay" classname="services/pay/values.yaml">
      <failure message="it is rolled back to the previous version: overload 12, limit 1.5, at 12 replicas (default/pay)" type="rollback"><![CDATA[it is rolled back to the previous version: overload 12, limit 1.5, at 12 replicas (default/pay), decided at services/pay/values.yaml:3; spec.strategy.canary.steps: delete setWeight 50 and 100; reproduce it with: reckon run rollback-window --version argo-rollouts=v1.8.2 --set replicas=12 --set 'steps=[10, 50, 100]']]></failure>
    </testcase>
    <testcase name="default/search" classname="services/search/values.yaml">
      <failure message="it is rolled back to the previous version: overload 6, limit 1.5, at 6 replicas (default/search); safe up to 1 replica" type="rollback"><![CDATA[it is rolled back to the previous version: overload 6, limit 1.5, at 6 replicas (default/search); safe up to 1 replica, decided at services/search/values.yaml:6; spec.strategy.canary.steps: delete setWeight 100; reproduce it with: reckon run rollback-window --version argo-rollouts=v1.8.2 --set replicas=6 --set minPodsPerReplicaSet=1 --set 'steps=[100]']]></failure>
    </testcase>
    <testcase name="default/stock" classname="services/stock/values.yaml"></testcase>
  </testsuite>
</testsuites>
