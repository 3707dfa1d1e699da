package embedded

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// reserveName binds an abstract Unix socket named after the port (unix(7)).
//
// This works better than a lock file. Like the port, the name is scoped to the network namespace,
// so it works across users, state directories and containers that share a network. Binding is
// atomic, and the kernel frees the name when the last descriptor closes. The socket accepts no
// connections.
func reserveName(port int) (*os.File, error) {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("reserve port %d: %w", port, err)
	}
	name := fmt.Sprintf("@reckon.dev/port/%d", port)
	if err := unix.Bind(fd, &unix.SockaddrUnix{Name: name}); err != nil {
		_ = unix.Close(fd)
		if errors.Is(err, unix.EADDRINUSE) {
			return nil, errPortTaken
		}
		return nil, fmt.Errorf("reserve port %d: %w", port, err)
	}
	return os.NewFile(uintptr(fd), name), nil
}
