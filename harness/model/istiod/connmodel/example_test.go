package connmodel_test

import (
	"context"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/model/istiod/connmodel"
)

// Six of eight replicas are killed, and their replacements are Ready 15 s later.
func Example() {
	loss := connmodel.MassReplicaLoss{
		Connections: 400, Replicas: 8, LostReplicas: 6, Replacements: 6, ReadyAfter: 15 * time.Second,
		Lifetime: connmodel.ConnectionLifetime{MaxConnectionAge: time.Minute, Grace: connmodel.GraceUntilServerCloses},
	}
	dead, _ := loss.TimeBeforeRebalancing()
	fmt.Printf("peak %.0f %%, floor %.1f %%, nothing moves for %v\n", 100*loss.PeakCoV(), 100*loss.FinalPool().BaselineCoV(), dead)

	plan := loss.Plan(connmodel.AbruptDeparture())
	plan.RequestLimit = connmodel.DefaultRequestLimit(1)
	bands, err := connmodel.Simulate(context.Background(), plan, 200, 1)
	if err != nil {
		fmt.Println(err)
		return
	}
	band := bands.BandsOverTime(connmodel.CoV)[60]
	even, _ := bands.SecondsToRebalance.Quantile(0.5)
	fmt.Printf("%v: %.0f to %.0f %%; even again at %.0f s\n", band.At, 100*band.Low, 100*band.High, even)
	// Output:
	// peak 173 %, floor 13.2 %, nothing moves for 1m5s
	// 1m0s: 140 to 151 %; even again at 81 s
}
