package simpods

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
)

// Constants of SOCKS5 (RFC 1928).
const (
	socksVersion = 5

	methodNoAuthentication = 0
	methodNoneAcceptable   = 0xff

	commandConnect = 1

	addressIPv4 = 1
	addressName = 3
	addressIPv6 = 4
)

// A socksReply is the result of a SOCKS5 request.
type socksReply byte

const (
	replySucceeded           socksReply = 0
	replyNotAllowed          socksReply = 2
	replyRefused             socksReply = 5
	replyCommandNotSupported socksReply = 7
)

// A target is the destination of a CONNECT request.
type target struct {
	// host is a name or the text of an address. A name is never resolved.
	host string
	port uint16
}

// readConnect performs the server's side of a SOCKS5 handshake, except for the final reply. It reads
// nothing beyond the request.
func readConnect(conn io.ReadWriter) (target, error) {
	if err := negotiate(conn); err != nil {
		return target{}, err
	}
	header, err := readBytes(conn, 4) // version, command, reserved, address type
	if err != nil {
		return target{}, err
	}
	if header[0] != socksVersion {
		return target{}, fmt.Errorf("SOCKS version %d is not supported", header[0])
	}
	host, err := readHost(conn, header[3])
	if err != nil {
		return target{}, err
	}
	port, err := readBytes(conn, 2)
	if err != nil {
		return target{}, err
	}
	if header[1] != commandConnect {
		return target{}, errors.Join(fmt.Errorf("SOCKS command %d is not supported", header[1]), writeReply(conn, replyCommandNotSupported))
	}
	return target{host, binary.BigEndian.Uint16(port)}, nil
}

// negotiate agrees with the client to use no authentication.
func negotiate(conn io.ReadWriter) error {
	header, err := readBytes(conn, 2) // version, number of methods
	if err != nil {
		return err
	}
	if header[0] != socksVersion {
		return fmt.Errorf("SOCKS version %d is not supported", header[0])
	}
	methods, err := readBytes(conn, int(header[1]))
	if err != nil {
		return err
	}
	if !slices.Contains(methods, methodNoAuthentication) {
		_, err = conn.Write([]byte{socksVersion, methodNoneAcceptable})
		return errors.Join(errors.New("the SOCKS client requires authentication"), err)
	}
	_, err = conn.Write([]byte{socksVersion, methodNoAuthentication})
	return err
}

func readHost(r io.Reader, addressType byte) (string, error) {
	switch addressType {
	case addressIPv4:
		return readAddress(r, 4)
	case addressIPv6:
		return readAddress(r, 16)
	case addressName:
		length, err := readBytes(r, 1)
		if err != nil {
			return "", err
		}
		name, err := readBytes(r, int(length[0]))
		return string(name), err
	}
	return "", fmt.Errorf("SOCKS address type %d is not supported", addressType)
}

func readAddress(r io.Reader, length int) (string, error) {
	raw, err := readBytes(r, length)
	address, _ := netip.AddrFromSlice(raw) // the length is valid
	return address.String(), err
}

func readBytes(r io.Reader, n int) ([]byte, error) {
	out := make([]byte, n)
	_, err := io.ReadFull(r, out)
	return out, err
}

// writeReply ends the handshake. Its bound address is 0.0.0.0:0, because no outgoing connection exists.
func writeReply(w io.Writer, reply socksReply) error {
	_, err := w.Write([]byte{socksVersion, byte(reply), 0, addressIPv4, 0, 0, 0, 0, 0, 0})
	return err
}
