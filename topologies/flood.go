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
	floodRate  = 1_200_000 // datagrams per second, if the CPU keeps up
	floodBatch = 64        // datagrams per system call
)

// floodLine is a typical firewall log line. All lines have the same length, because the kernel
// splits each write into datagrams of a fixed size.
const floodLine = `<14>1 2026-01-10T12:00:00.%[1]dZ gate.example.org filter %[1]d DENY [flow@32473 src="198.51.100.%[1]d" sport="40%[1]d" dst="192.0.2.7" dport="22" ` +
	`proto="tcp" zone="outside"] denied a connection from 198.51.100.%[1]d to 192.0.2.7 on port 22 by rule %[1]d of the policy for what comes from outside`

// SendFlood sends datagrams to a syslog server until standard input ends, then prints how many it
// sent. Run it as a separate process: it stands in for other machines, and must not share a
// scheduler with the code that measures. UDP segmentation offload keeps it below one CPU.
func SendFlood(address string) error {
	if err := pinToLastCPU(); err != nil {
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
	for i := range floodBatch {
		lines = fmt.Appendf(lines, floodLine, 100+i)
	}
	segmentErr := errors.New("not tried")
	if err := raw.Control(func(fd uintptr) {
		segmentErr = unix.SetsockoptInt(int(fd), unix.SOL_UDP, unix.UDP_SEGMENT, len(lines)/floodBatch)
	}); err != nil || segmentErr != nil {
		return errors.Join(err, segmentErr)
	}
	var stopped atomic.Bool
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stopped.Store(true)
	}()
	sent := 0
	for began := time.Now(); !stopped.Load(); {
		if float64(sent) > time.Since(began).Seconds()*floodRate {
			<-time.After(time.Millisecond)
			continue
		}
		if _, err := conn.Write(lines); err == nil {
			sent += floodBatch
		}
	}
	_, err = fmt.Println(sent)
	return err
}

// pinToLastCPU pins this process to one CPU, like the interrupts of a network card. Over
// loopback the sender also does the kernel's work of receiving.
func pinToLastCPU() error {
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
