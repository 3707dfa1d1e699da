// Package connmodel predicts how the proxy connections of a mesh spread over istiod's replicas: how
// uneven they become when replicas leave or join, when they are balanced again, and how often they
// reconnect. Closed formulas give the expected values, and a per-connection simulator gives the
// variation between runs.
//
// A proxy keeps one stream to one replica. It chooses uniformly among the Ready replicas or, behind
// a Service, among those in kube-proxy's lagging rules. A stream moves only when it reaches the
// server's maximum connection age or its replica stops. A connection whose replica has left is
// called an orphan.
//
//	life := connmodel.ConnectionLifetime{MaxConnectionAge: 15 * time.Minute, Grace: connmodel.GraceUntilServerCloses}
//	loss := connmodel.MassReplicaLoss{Connections: 862, Replicas: 24, LostReplicas: 19, Replacements: 19, Lifetime: life}
//	loss.PeakCoV()  // 1.95, once the replacements are Ready
//	loss.TimeBeforeRebalancing() // 13m41s: almost no connection moves until then
//
//	bands, err := connmodel.Simulate(ctx, plan, 1000, 1)
//	outcome, err := bands.CompareObservations(connmodel.CoV, observed)
//
// CoV is the coefficient of variation of the connections per Ready replica, including idle ones:
// the population standard deviation divided by the mean. 1.465 means 146.5 %. It is misleading
// while few replicas are Ready: after a mass loss the survivors are even, and the imbalance appears
// when the replacements become Ready. Read it together with the replica and connection counts.
//
// Predict with the times at which replicas were observed Ready, not the times at which they were
// started, and with the actual request limit. Both change the curve. So does the duration of
// connection attempts when CPU is scarce; see ConnectionAttempt.
//
// The model is based on Istio 1.31. In 1.32 the cited code is the same, but the chart's defaults
// give a GOMAXPROCS of at least 2 and so a request limit of at least 25. The push histograms also
// gain a bucket at 0.5 s.
//
// Not modelled: topology hints, several streams per proxy, and the cost of a reconnect for the
// replica.
package connmodel
