package flows

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

// TestNfdump: another collector makes the same sums of the same datagrams.
func TestNfdump(t *testing.T) {
	random := seeded(t)
	plain, both := someFlows(random, 1000, false), someFlows(random, 1000, true)
	for _, c := range []struct {
		name, program string
		datagrams     [][]byte
	}{
		{"NetFlow v5", "nfcapd", netFlow5(plain, 0)},
		{"NetFlow v9", "nfcapd", netFlow9(both)},
		{"IPFIX", "nfcapd", ipfix(both)},
		{"sFlow", "sfcapd", sFlow(both, 1)},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			theirs := nfdump(t, needs.Program(t, c.program), c.datagrams)
			ours := newCollector(partSource|partDestination|partProtocol|partDestinationPort, maxTop)
			for _, d := range c.datagrams {
				ours.handle(router, d, model.TimeOf(now()))
			}
			events := ours.endWindow().events()
			for _, e := range events {
				g := groupOf{field(&e, "source_address").Text(), field(&e, "destination_address").Text(), field(&e, "protocol").Text(), field(&e, "destination_port").Int64()}
				if sum := (total{e.Count, number64(&e, "bytes"), number64(&e, "packets")}); theirs[g] != sum {
					t.Errorf("%+v: here it is %+v, there %+v", g, sum, theirs[g])
				}
			}
			if len(theirs) != len(events) {
				t.Errorf("here are %d groups, there %d", len(events), len(theirs))
			}
		})
	}
}

// nfdump has a collector of nfdump take datagrams, and reads back what it made of them.
func nfdump(t *testing.T, collector string, datagrams [][]byte) map[groupOf]total {
	t.Helper()
	dir, port := t.TempDir(), strconv.Itoa(porttest.ReserveLow(t, 1))
	run := exec.Command(collector, "-b", "127.0.0.1", "-p", port, "-w", dir, "-t", "3600")
	log := &strings.Builder{}
	run.Stdout, run.Stderr = log, log
	if err := run.Start(); err != nil {
		t.Fatal(err)
	}
	over := make(chan error, 1)
	go func() { over <- run.Wait() }()
	t.Cleanup(func() { _ = run.Process.Kill() })
	address := "127.0.0.1:" + port
	waittest.Until(t, "it listens", func() bool { return listens(address) })
	conn, err := net.Dial("udp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	for _, d := range datagrams {
		if _, err := conn.Write(d); err != nil {
			t.Fatal(err)
		}
		waittest.Until(t, "it has read", func() bool { return queued(port) == 0 })
	}
	_ = run.Process.Signal(syscall.SIGTERM)
	if err := <-over; err != nil {
		t.Fatalf("%v: %s", err, log)
	}
	out, err := exec.Command(needs.Program(t, "nfdump"), "-R", dir, "-N", "-6", "-q", "-A", "srcip,dstip,proto,dstport", "-o", "fmt:%sa,%da,%pr,%dp,%byt,%pkt,%fl").CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	sums := map[groupOf]total{}
	for line := range strings.Lines(string(out)) {
		f := strings.Split(strings.ReplaceAll(strings.TrimSpace(line), " ", ""), ",")
		if len(f) != 7 {
			t.Fatalf("nfdump says %q after %s", line, log)
		}
		n := func(i int) uint64 { x, _ := strconv.ParseUint(f[i], 10, 64); return x }
		sums[groupOf{f[0], f[1], map[string]string{"6": "tcp", "17": "udp"}[f[2]], int64(n(3))}] = total{n(6), n(4), n(5)}
	}
	return sums
}

// queued is how many bytes wait at a port of UDP.
func queued(port string) uint64 {
	for line := range strings.Lines(socketsAt(port)) {
		if f := strings.Fields(line); len(f) > 4 {
			_, in, _ := strings.Cut(f[4], ":")
			n, _ := strconv.ParseUint(in, 16, 64)
			return n
		}
	}
	return 0
}

// socketsAt are the lines of the kernel's list of UDP sockets for a port.
func socketsAt(port string) string {
	number, _ := strconv.Atoi(port)
	out := ""
	for _, file := range []string{"/proc/net/udp", "/proc/net/udp6"} {
		all, _ := os.ReadFile(file)
		for line := range strings.Lines(string(all)) {
			if f := strings.Fields(line); len(f) > 4 && strings.HasSuffix(f[1], fmt.Sprintf(":%04X", number)) {
				out += line
			}
		}
	}
	return out
}
