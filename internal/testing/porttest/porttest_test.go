package porttest

import (
	"errors"
	"fmt"
	"net"
	"syscall"
	"testing"
)

func TestReserve(t *testing.T) {
	t.Parallel()
	// Of 500 ports that were only found free, some would come twice.
	reserved, address := map[string]bool{}, ""
	for range 500 {
		if address = Reserve(t); reserved[address] {
			t.Fatalf("%s was returned twice", address)
		}
		reserved[address] = true
	}
	for i := range 1000 {
		l, err := net.Listen("tcp", []string{"127.0.0.1:0", "127.0.0.2:0"}[i%2])
		if err != nil {
			t.Fatal(err)
		}
		_, port, _ := net.SplitHostPort(l.Addr().String())
		if _ = l.Close(); reserved["127.0.0.1:"+port] {
			t.Fatalf("%s was given to another listener", l.Addr())
		}
	}
	if _, err := net.Dial("tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("dialling a reserved port: %v", err)
	}
	for range 2 {
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		_ = l.Close()
	}
}

func TestReserveLow(t *testing.T) {
	t.Parallel()
	first := ReserveLow(t, 2)
	for _, port := range []int{first, first + 1} {
		address := fmt.Sprint("127.0.0.1:", port)
		tcp, tcpErr := net.Listen("tcp", address)
		udp, udpErr := net.ListenPacket("udp", address)
		if err := errors.Join(tcpErr, udpErr); err != nil {
			t.Fatal(err)
		}
		_, _ = tcp.Close(), udp.Close()

		if err := lock(t, port); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("reserving %d again: %v", port, err)
		}
	}
}
