// Package porttest reserves ports for tests that run side by side. The product does not use it.
package porttest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// These ports lie between the low ones and those that Linux assigns by default.
const (
	firstPort = firstLow + lowPorts
	ports     = 32768 - firstPort
)

// Reserve returns a loopback address that belongs to the test until it ends. Connections to it are
// refused until the test, or a program that it starts, listens there, which it may do repeatedly.
//
// A port that the kernel assigns may be that of a stopped node of another test, which takes it back
// when it starts. This one is never assigned, and stays bound to a socket that does not listen, so no
// other test reserves it. A listener that names it must set SO_REUSEADDR, as Go's and most servers do.
func Reserve(t testing.TB) string {
	t.Helper()
	var err error
	for range 100 {
		port := firstPort + rand.IntN(ports)
		if err = lockTCP(t, port); err == nil {
			return fmt.Sprintf("127.0.0.1:%d", port)
		}
	}
	t.Fatalf("no port is free: %v", err)
	return ""
}

// ReservePort is like Reserve, but returns only the port, which is reserved on every IPv4 address.
func ReservePort(t testing.TB) string {
	t.Helper()
	return strings.TrimPrefix(Reserve(t), "127.0.0.1:")
}
