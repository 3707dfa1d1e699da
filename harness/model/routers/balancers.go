package routers

// A PodBalancer is a cloud load balancer whose targets are pod addresses. When a Service's selector
// switches, it drops the old pods, and uses the new ones only after it has registered and probed them.
// Readiness gates do not help, because a pod gets them only from the Services that select it when it is created.
type PodBalancer struct {
	// Title names the load balancer in a sentence.
	Title string
	// Remedy is an instruction that avoids the gap.
	Remedy string
	Source string
}

// The load balancers that must register pods.
var (
	ALBWithIPTargets = PodBalancer{"an ALB with IP targets", "Use a canary with pingPong, or instance targets",
		"read: the controller deregisters the old pods before the new ones are healthy (`docs/features/bluegreen.md` in Argo Rollouts " +
			"v1.9.1), also with `--aws-verify-target-group` (argo-rollouts#4834); a canary's stable Service switches in the same way"}
	NLBWithIPTargets = PodBalancer{"an NLB with IP targets", "Use instance targets, or put a proxy in front of the Service",
		"assumed: the same controller registers its targets as those of an ALB"}
	BoundTargetGroup = PodBalancer{"a target group with IP targets", "Use instance targets, or put a proxy in front of the Service",
		"read: pods get no readiness gate for a target group whose Service selects them later (aws-load-balancer-controller#2061)"}
	GKEEndpointGroup = PodBalancer{"a GKE load balancer with network endpoint groups", "Put a proxy in front of the Service",
		"read: users report 5 to 36 s of errors (ingress-gce#638; argo-rollouts#4710, #4772)"}
)
