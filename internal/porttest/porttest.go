// Package porttest reserves ports for tests that run side by side. The product does not use it.
package porttest

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
)

// Reserve returns a loopback address that belongs to the test until it ends. Connections to it are
// refused until the test, or a program that it starts, listens there, which it may do repeatedly.
//
// A port found by listening on port 0 and closing can be given to another test at any time. This
// one stays bound to a socket that does not listen, so Linux gives it to nobody who asks for any
// free port. A listener that names it must set SO_REUSEADDR, as Go's and most servers do.
func Reserve(t testing.TB) string {
	t.Helper()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Close(fd) })
	reuse := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1)
	// On all addresses: tests also use 127.0.0.2 and others, and RabbitMQ wants its port free on every one.
	bind := syscall.Bind(fd, &syscall.SockaddrInet4{})
	name, err := syscall.Getsockname(fd)
	if err = errors.Join(reuse, bind, err); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("127.0.0.1:%d", name.(*syscall.SockaddrInet4).Port)
}

// ReservePort is like Reserve, but returns only the port, which is reserved on every IPv4 address.
func ReservePort(t testing.TB) string {
	t.Helper()
	return strings.TrimPrefix(Reserve(t), "127.0.0.1:")
}
