package xdsfleet

import "net"

// watchedConn reports the server's first bytes and its GOAWAY frames. grpc-go shows a GOAWAY only
// as an idle channel, the same as a broken connection.
type watchedConn struct {
	net.Conn
	frames   frameScanner
	accepted func()
	goAway   func()
}

func (c *watchedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.accepted()
	}
	if c.frames.read(p[:n]) {
		c.goAway()
	}
	return n, err
}

// frameScanner tracks HTTP/2 frame boundaries. A frame is three bytes of length, the type, the
// flags, four bytes of stream ID, and the payload (RFC 9113, section 4.1).
type frameScanner struct {
	head []byte
	skip int // payload bytes left to skip
}

const (
	frameHead  = 9
	goAwayType = 7
)

// read consumes the next bytes and reports whether they complete a GOAWAY frame header.
func (f *frameScanner) read(p []byte) bool {
	found := false
	for len(p) > 0 {
		if f.skip > 0 {
			n := min(f.skip, len(p))
			f.skip -= n
			p = p[n:]
			continue
		}
		n := min(frameHead-len(f.head), len(p))
		f.head = append(f.head, p[:n]...)
		p = p[n:]
		if len(f.head) == frameHead {
			f.skip = int(f.head[0])<<16 | int(f.head[1])<<8 | int(f.head[2])
			found = found || f.head[3] == goAwayType
			f.head = f.head[:0]
		}
	}
	return found
}
