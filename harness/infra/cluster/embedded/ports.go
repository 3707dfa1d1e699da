package embedded

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
)

// loopback is the only address that the cluster listens on.
const loopback = "127.0.0.1"

// Ports are chosen from this range, excluding the kernel's ephemeral ports.
const (
	firstPort = 20000
	lastPort  = 29999
)

// reservation holds one port for a cluster.
//
// Two clusters created at the same time could both find a port free. To prevent that, a port is
// first reserved under a name that only one process can hold, and then probed. The reservation is a
// file descriptor that the listening process inherits. It is released when its last holder exits,
// even on SIGKILL, so it is never stale.
type reservation struct {
	port int
	file *os.File
}

func (r *reservation) release() {
	if r.file != nil {
		_ = r.file.Close()
		r.file = nil
	}
}

// reservePorts reserves n ports. On error it reserves none.
func reservePorts(n int) ([]*reservation, error) {
	candidates, err := candidatePorts(ephemeralRange())
	if err != nil {
		return nil, err
	}
	// Choose at random, so that a client of a deleted cluster does not reach the next cluster on
	// the same port.
	rand.Shuffle(len(candidates), func(i, j int) { candidates[i], candidates[j] = candidates[j], candidates[i] })
	return reserveAmong(candidates, n)
}

// reserveAmong reserves the first n free ports in candidates. On error it reserves none.
func reserveAmong(candidates []int, n int) ([]*reservation, error) {
	var got []*reservation
	for i := 0; len(got) < n; i++ {
		if i == len(candidates) {
			releaseAll(got)
			return nil, fmt.Errorf("cannot find %d free ports in the range %d-%d", n, firstPort, lastPort)
		}
		switch r, err := reservePort(candidates[i]); {
		case err == nil:
			got = append(got, r)
		case !errors.Is(err, errPortTaken):
			releaseAll(got)
			return nil, err
		}
	}
	return got, nil
}

func releaseAll(rs []*reservation) {
	for _, r := range rs {
		r.release()
	}
}

var errPortTaken = errors.New("port is already in use")

func reservePort(port int) (*reservation, error) {
	file, err := reserveName(port)
	if err != nil {
		return nil, err
	}
	r := &reservation{port: port, file: file}
	// Other programs ignore these reservations, so check that the port is really free.
	listener, err := net.Listen("tcp", net.JoinHostPort(loopback, strconv.Itoa(port)))
	if err != nil {
		r.release()
		return nil, errPortTaken
	}
	return r, listener.Close()
}

// candidatePorts returns the usable ports outside the ephemeral range low-high. An outgoing
// connection could take an ephemeral port after it was reserved.
func candidatePorts(low, high int) ([]int, error) {
	var out []int
	for port := firstPort; port <= lastPort; port++ {
		if port < low || port > high {
			out = append(out, port)
		}
	}
	if len(out) == 0 {
		return nil, fmt.Errorf(
			"cannot reserve a port: all of %d-%d is in the kernel's ephemeral range (net.ipv4.ip_local_port_range is %d-%d)",
			firstPort, lastPort, low, high)
	}
	return out, nil
}

// ephemeralRange returns the kernel's ephemeral port range, or the Linux default.
func ephemeralRange() (low, high int) {
	if data, err := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range"); err == nil {
		if _, err := fmt.Sscan(string(data), &low, &high); err == nil {
			return low, high
		}
	}
	return 32768, 60999
}

// ReservePorts reserves n loopback ports for local programs that belong to no embedded cluster, until
// release is called.
func ReservePorts(n int) (ports []int, release func(), err error) {
	got, err := reservePorts(n)
	for _, r := range got {
		ports = append(ports, r.port)
	}
	return ports, func() { releaseAll(got) }, err
}

// ReservePorts reserves n loopback ports for local programs, such as controllers under test, until
// the cluster is down.
func (c *Cluster) ReservePorts(n int) ([]int, error) {
	got, err := reservePorts(n)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.down {
		releaseAll(got)
		return nil, fmt.Errorf("cluster %s has been shut down", c.cfg.Name)
	}
	ports := make([]int, n)
	for i, r := range got {
		ports[i] = r.port
		c.reservations["host-"+strconv.Itoa(r.port)] = r
	}
	return ports, nil
}
