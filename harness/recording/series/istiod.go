package series

import "time"

// Names of the series that MeshDefinitions defines.
const (
	// ProxiesName counts all proxies, ConnectedName the connected ones, and WithoutControlPlaneName
	// those with no working connection.
	ProxiesName   = "proxies"
	ConnectedName = "proxies.connected"
	WithoutName   = "proxies.without"
	// ReadyReplicasName counts istiod's Ready replicas.
	ReadyName = "istiod.ready"
	// OnUnreadyReplicasName counts open connections to replicas that are not Ready.
	UnplacedName = "connections.unplaced"
	// CoVName is the coefficient of variation of connections per Ready replica, in percent.
	// MaxOverMeanName is their maximum divided by their mean.
	CoVName     = "connections.cov"
	MaxMeanName = "connections.max-mean"
	// ConnectRateName, RejectRateName and GoAwayRateName count events in a sliding one-second
	// window. ConnectsName counts them per whole second.
	ConnectRateName = "connects.rate"
	ConnectsName    = "connects"
	RejectRateName  = "rejects.rate"
	GoAwayRateName  = "goaways.rate"
	// RejectsName is the cumulative count of rejected attempts.
	RejectsName = "rejects"
)

// ConnectionsToName returns the name of the series of open connections to a replica. It exists for
// every recorded replica and needs no Definition.
func ConnectionsToName(replica string) string { return "connections.to." + replica }

// MeshDefinitions returns the standard series about proxies and istiod replicas.
func FleetDefinitions() []Definition {
	count := func(of func(*FleetState) int) FleetValue {
		return func(s *FleetState) (float64, bool) { return float64(of(s)), true }
	}
	def := func(name, unit, doc string, from FromFleet) Definition {
		return Definition{Name: name, Unit: unit, Doc: doc, Fleet: &from}
	}
	now := func(name, unit, doc string, of func(*FleetState) int) Definition {
		return def(name, unit, doc, FromFleet{Value: count(of)})
	}
	rate := func(name, doc string, of func(*FleetState) int) Definition {
		return def(name, "1/s", doc+" within the last second", FromFleet{Value: count(of), Over: time.Second})
	}
	connects := func(s *FleetState) int { return s.Last.Connects }
	rejects := func(s *FleetState) int { return s.Last.Rejects }
	return []Definition{
		now(ProxiesName, "proxies", "proxies that there are", func(s *FleetState) int { return s.Proxies }),
		now(ConnectedName, "proxies", "proxies with a connection to istiod", func(s *FleetState) int { return s.Open }),
		now(WithoutName, "proxies", "proxies without a control plane", (*FleetState).Without),
		now(ReadyName, "replicas", "replicas of istiod that are Ready", (*FleetState).Ready),
		now(UnplacedName, "connections", "connections to no Ready replica", (*FleetState).Unplaced),
		def(CoVName, "%", "coefficient of variation of the connections of the Ready replicas", FromFleet{Value: (*FleetState).CoV}),
		def(MaxMeanName, "", "most connections of a Ready replica by their mean", FromFleet{Value: (*FleetState).MaxMean}),
		rate(ConnectRateName, "connections made", connects),
		def(ConnectsName, "1/s", "connections made in each second", FromFleet{Value: count(connects), Every: time.Second}),
		rate(RejectRateName, "attempts to connect in vain", rejects),
		now(RejectsName, "attempts", "attempts to connect in vain so far", rejects),
		rate(GoAwayRateName, "requests to leave", func(s *FleetState) int { return s.Last.GoAways }),
	}
}
