// Package harness embeds the sources of the programs that run inside container images, because
// Reckon must be able to build them without a checkout.
package harness

import "embed"

// All non-test sources of reckon-traffic. A toolchain test compiles this list. Of package
// recording, only the types are needed.
//
//go:embed recording/application.go recording/recording.go recording/injection.go recording/queries.go
//go:embed recording/repeatable.go recording/xds.go
//go:embed infra/traffic/fleet.go infra/traffic/sink.go infra/traffic/reader.go infra/traffic/wire.go
//go:embed infra/traffic/settings.go infra/traffic/delay/delay.go
//go:embed infra/traffic/echo/config.go infra/traffic/echo/server.go infra/traffic/echo/service.go
//go:embed infra/traffic/load/bins.go infra/traffic/load/classify.go infra/traffic/load/config.go infra/traffic/load/grpc.go infra/traffic/load/http.go
//go:embed infra/traffic/load/load.go infra/traffic/load/schedule.go infra/traffic/load/watch.go
//go:embed infra/traffic/load/application.go infra/traffic/load/probes.go
//go:embed infra/traffic/xdsfleet/response.go infra/traffic/xdsfleet/backoff.go infra/traffic/xdsfleet/config.go infra/traffic/xdsfleet/control.go
//go:embed infra/traffic/xdsfleet/fleet.go infra/traffic/xdsfleet/goaway.go infra/traffic/xdsfleet/weights.go
//go:embed infra/traffic/xdsfleet/resources.go infra/traffic/xdsfleet/journal.go infra/traffic/xdsfleet/proxy.go infra/traffic/xdsfleet/stream.go
//go:embed infra/traffic/reckon-traffic/main.go util/protofield/protofield.go
var sources embed.FS

// Sources returns the embedded files, with paths relative to this directory.
func Sources() embed.FS { return sources }
