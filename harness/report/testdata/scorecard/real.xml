<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="reckon test" tests="7" failures="1" errors="0">
  <testsuite name="coverage" tests="1" failures="0" errors="0" skipped="0" time="0.000">
    <properties></properties>
    <testcase name="workloads" classname="coverage">
      <system-out><![CDATA[Tested 3 of 3 workloads.
Your application ran behind kube-proxy for the answers listed under "real images". All other pods were simulated.]]></system-out>
    </testcase>
  </testsuite>
  <testsuite name="shop/cart" tests="2" failures="1" errors="0" skipped="0" time="0.000">
    <properties>
      <property name="manifest" value="cart.yaml:1"></property>
      <property name="measured" value="A new pod was ready after 2 s and answered after 0.4 s. A deleted pod failed its preStop hook, served for 0.3 s (0.1 s after SIGTERM) and exited with code 0."></property>
      <property name="assume" value="{workloads: [&#34;shop/cart&#34;], shutdown: drain, shutdownDelay: 0s, startupTime: 1s}"></property>
    </properties>
    <testcase name="update: Does an update complete without losing requests?" classname="shop/cart">
      <failure message="An update lost 11 of 1480 requests. The preStop hook of container app failed." type="unsafe"><![CDATA[An update lost 11 of 1480 requests. The preStop hook of container app failed.
Answered with real images.
cart.yaml:16
Fix: give container app the preStop action `sleep: {seconds: 5}`, which needs no program in the image (Kubernetes 1.30 or later), and keep terminationGracePeriodSeconds above that.]]></failure>
    </testcase>
    <testcase name="drain: Can a node be drained?" classname="shop/cart">
      <system-out><![CDATA[no safety limit was exceeded
Answered with simulated pods.
Reproduce: reckon run rollout --rollout .#shop/cart --set 'script=[update, roll back]']]></system-out>
    </testcase>
  </testsuite>
  <testsuite name="shop/mail" tests="2" failures="0" errors="0" skipped="1" time="0.000">
    <properties>
      <property name="manifest" value="mail.yaml:1"></property>
    </properties>
    <testcase name="update: Does an update complete without losing requests?" classname="shop/mail">
      <skipped message="not tested: the application did not start: container app exited with code 1; any container logs are in results/runs/3/logs/application"></skipped>
      <system-out><![CDATA[the application did not start: container app exited with code 1; any container logs are in results/runs/3/logs/application]]></system-out>
    </testcase>
    <testcase name="drain: Can a node be drained?" classname="shop/mail">
      <system-out><![CDATA[no safety limit was exceeded
Answered with simulated pods.
Reproduce: reckon run rollout --rollout .#shop/cart --set 'script=[update, roll back]']]></system-out>
    </testcase>
  </testsuite>
  <testsuite name="shop/web" tests="2" failures="0" errors="0" skipped="0" time="0.000">
    <properties>
      <property name="manifest" value="web.yaml:1"></property>
      <property name="measured" value="A new pod was ready after 2 s and answered after 0.4 s. A deleted pod served for 8.1 s (7.9 s after SIGTERM) and exited with code 0."></property>
      <property name="assume" value="{workloads: [&#34;shop/web&#34;], shutdownDelay: 8s, startupTime: 1s}"></property>
    </properties>
    <testcase name="update: Does an update complete without losing requests?" classname="shop/web">
      <system-out><![CDATA[0 of 1480 requests failed
Answered with real images.]]></system-out>
    </testcase>
    <testcase name="drain: Can a node be drained?" classname="shop/web">
      <system-out><![CDATA[no safety limit was exceeded
Answered with simulated pods.
Reproduce: reckon run rollout --rollout .#shop/cart --set 'script=[update, roll back]']]></system-out>
    </testcase>
  </testsuite>
</testsuites>
