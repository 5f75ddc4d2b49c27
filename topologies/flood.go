package topologies

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

const (
	floodRate  = 1_200_000 // datagrams a second, where the processor can
	floodPiece = 64        // datagrams of one system call
)

// floodLine is what a firewall says of a connection. All are of one length, since the kernel cuts by that.
const floodLine = `<14>1 2026-01-10T12:00:00.%[1]dZ gate.example.org filter %[1]d DENY [flow@32473 src="198.51.100.%[1]d" sport="40%[1]d" dst="192.0.2.7" dport="22" ` +
	`proto="tcp" zone="outside"] denied a connection from 198.51.100.%[1]d to 192.0.2.7 on port 22 by rule %[1]d of the policy for what comes from outside`

// SendFlood sends datagrams to a syslog server until its input ends, and says then how many: a program of its own, since it stands for other machines and must not
// share the turns of whoever measures. The kernel cuts each piece that it is given into datagrams, so that it takes less than a processor.
func SendFlood(address string) error {
	if err := onLastProcessor(); err != nil {
		return err
	}
	conn, err := net.Dial("udp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	raw, err := conn.(*net.UDPConn).SyscallConn()
	if err != nil {
		return err
	}
	var lines []byte
	for i := range floodPiece {
		lines = fmt.Appendf(lines, floodLine, 100+i)
	}
	cut := errors.New("not tried")
	if err := raw.Control(func(fd uintptr) {
		cut = unix.SetsockoptInt(int(fd), unix.SOL_UDP, unix.UDP_SEGMENT, len(lines)/floodPiece)
	}); err != nil || cut != nil {
		return errors.Join(err, cut)
	}
	var over atomic.Bool
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		over.Store(true)
	}()
	sent := 0
	for began := time.Now(); !over.Load(); {
		if float64(sent) > time.Since(began).Seconds()*floodRate {
			<-time.After(time.Millisecond)
			continue
		}
		if _, err := conn.Write(lines); err == nil {
			sent += floodPiece
		}
	}
	_, err = fmt.Println(sent)
	return err
}

// onLastProcessor keeps this process on one processor, as the interrupts of a network card are: on one machine the sender also does what the receiver's kernel would.
func onLastProcessor() error {
	var all, last unix.CPUSet
	if err := unix.SchedGetaffinity(0, &all); err != nil {
		return err
	}
	for cpu := 0; all.Count() > 0; cpu++ {
		all.Clear(cpu)
		last.Zero()
		last.Set(cpu)
	}
	return eachThread(func(id int) error { return unix.SchedSetaffinity(id, &last) })
}
