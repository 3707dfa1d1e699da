package series

import "time"

// Names of the series that MeshDefinitions defines.
const (
	// ProxyCountSeries counts all proxies, ConnectedProxiesSeries the connected ones, and
	// DisconnectedProxiesSeries those with no working connection.
	ProxyCountSeries          = "proxies"
	ConnectedProxiesSeries    = "proxies.connected"
	DisconnectedProxiesSeries = "proxies.without"
	// ReadyIstiodReplicasSeries counts istiod's Ready replicas.
	ReadyIstiodReplicasSeries = "istiod.ready"
	// ConnectionsToUnreadyReplicasSeries counts open connections to replicas that are not Ready.
	ConnectionsToUnreadyReplicasSeries = "connections.unplaced"
	// ConnectionCoVSeries is the coefficient of variation of connections per Ready replica, in percent.
	// ConnectionMaxToMeanRatioSeries is their maximum divided by their mean.
	ConnectionCoVSeries            = "connections.cov"
	ConnectionMaxToMeanRatioSeries = "connections.max-mean"
	// ConnectRateSeries, rejectRateSeries and GoAwayRateSeries count events in a sliding one-second
	// window. ConnectsPerSecondSeries counts them per whole second.
	ConnectRateSeries       = "connects.rate"
	ConnectsPerSecondSeries = "connects"
	rejectRateSeries        = "rejects.rate"
	GoAwayRateSeries        = "goaways.rate"
	// TotalRejectsSeries is the cumulative count of rejected attempts.
	TotalRejectsSeries = "rejects"
)

// ReplicaConnectionsSeriesName returns the name of the series of open connections to a replica. It exists for
// every recorded replica and needs no Definition.
func ReplicaConnectionsSeriesName(replica string) string { return "connections.to." + replica }

// MeshDefinitions returns the standard series about proxies and istiod replicas.
func MeshDefinitions() []Definition {
	count := func(of func(*MeshState) int) MeshValue {
		return func(s *MeshState) (float64, bool) { return float64(of(s)), true }
	}
	def := func(name, unit, doc string, from FromMesh) Definition {
		return Definition{Name: name, Unit: unit, Description: doc, Mesh: &from}
	}
	now := func(name, unit, doc string, of func(*MeshState) int) Definition {
		return def(name, unit, doc, FromMesh{Value: count(of)})
	}
	rate := func(name, doc string, of func(*MeshState) int) Definition {
		return def(name, "1/s", doc+" in the last second", FromMesh{Value: count(of), SlidingWindow: time.Second})
	}
	connects := func(s *MeshState) int { return s.EventsInWindow.Connects }
	rejects := func(s *MeshState) int { return s.EventsInWindow.Rejects }
	return []Definition{
		now(ProxyCountSeries, "proxies", "running proxies", func(s *MeshState) int { return s.Proxies }),
		now(ConnectedProxiesSeries, "proxies", "proxies connected to istiod", func(s *MeshState) int { return s.ConnectedProxies }),
		now(DisconnectedProxiesSeries, "proxies", "proxies disconnected from istiod", (*MeshState).ProxiesWithoutControlPlane),
		now(ReadyIstiodReplicasSeries, "replicas", "Ready istiod replicas", (*MeshState).ReadyReplicaCount),
		now(ConnectionsToUnreadyReplicasSeries, "connections", "connections to istiod replicas that are not Ready",
			(*MeshState).ConnectionsToUnreadyReplicas),
		def(ConnectionCoVSeries, "%", "connection imbalance across Ready istiod replicas (coefficient of variation)",
			FromMesh{Value: (*MeshState).CoefficientOfVariation}),
		def(ConnectionMaxToMeanRatioSeries, "x", "connections of the busiest Ready istiod replica, relative to the mean",
			FromMesh{Value: (*MeshState).MaxToMeanConnectionRatio}),
		rate(ConnectRateSeries, "new connections", connects),
		def(ConnectsPerSecondSeries, "1/s", "new connections per second",
			FromMesh{Value: count(connects), FixedInterval: time.Second}),
		rate(rejectRateSeries, "failed connection attempts", rejects),
		now(TotalRejectsSeries, "attempts", "total failed connection attempts", rejects),
		rate(GoAwayRateSeries, "GOAWAY frames from istiod", func(s *MeshState) int { return s.EventsInWindow.GoAways }),
	}
}
