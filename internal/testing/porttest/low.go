package porttest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"syscall"
	"testing"
)

// Low ports lie below 32768, where Linux by default starts to assign ephemeral ones.
const (
	firstLow = 21000
	lowPorts = 4000
)

// ReserveUDP is like Reserve, for an address that serves UDP, or both UDP and TCP.
func ReserveUDP(t testing.TB) string {
	t.Helper()
	return fmt.Sprintf("127.0.0.1:%d", ReserveLow(t, 1))
}

// ReserveLow reserves count consecutive ports below 32768, for UDP and TCP, and returns the first.
//
// A UDP port cannot be held for another socket: the holder would receive its datagrams. So these
// are ports that the kernel does not assign, and the TCP port of the same number is the lock that
// keeps other tests away, including those of other processes.
func ReserveLow(t testing.TB, count int) int {
	t.Helper()
	var err error
	for range 100 {
		first := firstLow + rand.IntN(lowPorts-count)
		err = nil
		for port := first; port < first+count && err == nil; port++ {
			err = lock(t, port)
		}
		if err == nil {
			return first
		}
	}
	t.Fatalf("no low port is free: %v", err)
	return 0
}

// lockTCP holds a TCP port until the test ends. It does so on all addresses: tests also use 127.0.0.2
// and others, and RabbitMQ wants its port free on every one.
func lockTCP(t testing.TB, port int) error {
	tcp, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	t.Cleanup(func() { _ = syscall.Close(tcp) })

	// Setting SO_REUSEADDR only after binding admits a listener, but no second lock.
	if err := syscall.Bind(tcp, &syscall.SockaddrInet4{Port: port}); err != nil {
		return err
	}
	return syscall.SetsockoptInt(tcp, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1)
}

// lock is lockTCP, and also checks that the UDP port is free.
func lock(t testing.TB, port int) error {
	if err := lockTCP(t, port); err != nil {
		return err
	}

	// A process that another test starts meanwhile would hold the UDP socket until its exec.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	udp, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_DGRAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	return errors.Join(syscall.Bind(udp, &syscall.SockaddrInet4{Port: port}), syscall.Close(udp))
}
