package toolchain

import (
	"cmp"
	"context"
	"net"
)

// Edits make a component listen on loopback. In a downloaded program the new address must have the
// length of the old one, and only the IPv6 loopback address is short enough. A compiled program
// listens on 127.0.0.1 instead, so it also runs in containers without IPv6.

const noIPv6Loopback = "the downloaded program listens on ::1, which this machine does not have; " +
	"enable it (sysctl net.ipv6.conf.lo.disable_ipv6=0), or import a bundle that was exported on a machine with Go"

func (c Component) releaseNeedsIPv6() bool { return c.Release != nil && len(c.Edits) > 0 }

// NeedsIPv6 reports whether the programs only run on machines that have the address ::1.
func (a Artifact) NeedsIPv6() bool { return a.Origin.Kind == FromRelease && len(a.Origin.Edits) > 0 }

func (s *session) hasIPv6Loopback() bool {
	if probe := s.builder.hasIPv6Loopback; probe != nil {
		return probe()
	}
	l, err := net.Listen("tcp", "[::1]:0")
	return err == nil && l.Close() == nil
}

// BuildPortable is Build for a component that will run on another machine. It prefers a variant
// that needs no IPv6, and settles for a download only if compiling is not allowed or fails.
func (b *Builder) BuildPortable(ctx context.Context, req Request) (Artifact, error) {
	s, err := b.newSession()
	if err != nil {
		return Artifact{}, err
	}
	if c, err := find(s.components, req.Component); err == nil && c.releaseNeedsIPv6() && s.allows(FromModule) {
		portable := req
		portable.ipv4Only = true
		a, err := b.Build(ctx, portable)
		if err == nil || ctx.Err() != nil || req.SourceDir != "" || !s.allows(FromRelease) {
			return a, err
		}
		newProgressReporter(b.Progress, c.Name, cmp.Or(req.Version, c.Default)).message(PhaseFallback, FromModule+": "+oneLine(err.Error()))
	}
	return b.Build(ctx, req)
}
