package trials

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// repeatsPerFailure is the bound that the drivers' READMEs state.
const repeatsPerFailure = 2000

var storageNodes = []string{"s1", "s2", "s3"}

// sharedStream is three storage nodes below a centre. Their devices are disabled at first.
type sharedStream struct {
	*trial
	broker streamBroker
	sent   int
}

func startSharedStream(t *testing.T, broker streamBroker) *sharedStream {
	nodes, links := "network: stream\nnodes:\n  centre: {}\n", "links:\n"
	for _, node := range storageNodes {
		nodes += fmt.Sprintf("  %s: {devices: {/devices/logs: {%s, tls: false, enabled: false}}}\n", node, broker.device)
		links += fmt.Sprintf("  - {provider: %s, consumer: centre, dials: provider, export: {paths: [\"/**\"], right: view}, mount: /storage/%[1]s, events: error}\n", node)
	}
	return &sharedStream{trial: start(t, nodes+links, nil), broker: broker}
}

// send produces syslog lines of about 150 bytes, which end in their number.
func (s *sharedStream) send(count int) error {
	random := rand.New(rand.NewPCG(uint64(s.sent), 0)) // fixed, so that sizes can be compared
	lines := make([]string, count)
	for i := range lines {
		lines[i] = fmt.Sprintf("<134>1 %s web-%02d shop %d - - GET /api/orders/%d from 10.4.%d.%d answered 200 with %d bytes in %d ms, request %d",
			time.Now().UTC().Format("2006-01-02T15:04:05.000Z"), random.IntN(40), 4000+random.IntN(8), random.IntN(1e6),
			random.IntN(256), random.IntN(256), random.IntN(20_000), random.IntN(300), s.sent+i)
	}
	s.sent += count
	return s.broker.produce(lines)
}

func (s *sharedStream) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *sharedStream) enable(enabled bool, nodes ...string) {
	for _, node := range nodes {
		s.setText(node, "/devices/logs:enabled", strconv.FormatBool(enabled))
	}
}

// polled returns a fresh value of a node's device, or -1.
func (s *sharedStream) polled(node, variable string) int64 {
	_, err := s.at(node).Tree.Call(s.Context(), &apiv1.CallRequest{Path: "/devices/logs", Function: "poll_now"})
	if reading := s.get(node, "/devices/logs:"+variable); err == nil && quality(reading) == "good" {
		return s.integer(reading)
	}
	return -1
}

func (s *sharedStream) integer(reading *apiv1.Reading) int64 {
	n, err := strconv.ParseFloat(fmt.Sprint(reading.GetValue().AsInterface()), 64)
	s.must(err)
	return int64(n)
}

func (s *sharedStream) drain(node string) {
	s.Helper()
	drained := false
	defer func() {
		if !drained {
			s.logConsumers()
		}
	}()
	s.until("the group has no lag at "+node, 10*time.Minute, func() bool {
		time.Sleep(250 * time.Millisecond) // polls cost CPU time
		return s.polled(node, "lag") == 0
	})
	drained = true
}

// logConsumers shows what each node's device says, so that a stall can be explained afterwards.
func (s *sharedStream) logConsumers() {
	s.Logf("%d events have been sent", s.sent)
	for _, node := range storageNodes {
		if s.clients[node] == nil { // it may not be running
			continue
		}
		for _, address := range []string{
			"/devices/logs:enabled", "/devices/logs:state", "/devices/logs:last_error", "/devices/logs:partitions", "/devices/logs:lag",
			"/devices/logs:records", "/events:refused",
		} {
			reading := s.get(node, address)
			s.Logf("%s %s is %v, %s", node, address, reading.GetValue().AsInterface(), quality(reading))
		}
	}
}

// during makes a change halfway through producing some events, and waits until all are stored.
// witness is a node that consumes throughout.
func (s *sharedStream) during(count int, witness string, change func()) {
	s.Helper()
	s.must(s.send(count / 2))
	sent := make(chan error, 1)
	go func() { sent <- s.send(count - count/2) }()
	change()
	s.must(<-sent)
	s.drain(witness)
}

// repeats searches and counts at the centre. It fails if an event from first on is missing.
func (s *sharedStream) repeats(first int, since string) int {
	filter := &apiv1.EventFilter{Path: "/storage", Name: "message"}
	var count *apiv1.CountResponse
	s.until("all nodes answer", 3*time.Minute, func() bool {
		var err error
		count, err = s.at("centre").Events.Count(s.Context(), &apiv1.CountRequest{Filter: filter, From: since, By: "node", Timeout: "60s"})
		return err == nil && len(count.GetMissing()) == 0
	})

	seen, found := map[int]bool{}, 0
	for search := (&apiv1.SearchRequest{Filter: filter, From: since, Limit: 1000, Timeout: "60s"}); ; {
		page, err := s.at("centre").Events.Search(s.Context(), search)
		s.must(err)
		for _, e := range page.GetEvents() {
			_, digits, _ := strings.Cut(e.GetMessage(), "request ")
			number, err := strconv.Atoi(digits)
			if err != nil || number < first || number >= s.sent {
				s.Fatalf("this event is unexpected: %v", e)
			}
			seen[number] = true
			found++
		}
		if search.After = page.GetCursor(); search.GetAfter() == "" {
			break
		}
	}

	s.Logf("sent %d, found %d, of which %d differ; counted %v", s.sent-first, found, len(seen), count)
	if len(seen) != s.sent-first || count.GetTotal() != uint64(found) || len(count.GetCounts()) != len(storageNodes) {
		s.Fatal("events are missing, the count differs, or a node has stored none")
	}
	return found - len(seen)
}

// TestHeavySharedStream changes the group's members while events flow: first cleanly, then by failures.
func TestHeavySharedStream(t *testing.T) {
	needs.Time(t)
	eachStreamBroker(t, func(t *testing.T, broker streamBroker) {
		s, part := startSharedStream(t, broker), times(60_000, 1_000_000)/10
		s.must(broker.produce([]string{`{"cut`}))
		s.enable(true, "s1")
		s.during(part, "s1", func() { s.enable(true, "s2") })
		s.during(part, "s1", func() { s.enable(true, "s3") })
		s.during(part, "s3", func() { s.enable(false, "s1", "s2") })
		s.during(part, "s3", func() { s.setText("s3", "/devices/logs:format", "syslog") })
		s.during(part, "s3", func() { s.enable(true, "s2") })
		s.during(part, "s2", func() { s.must(s.network.Stop(t.Context(), "s3")) })
		s.during(part, "s2", func() { s.enable(true, "s1") })
		s.during(part, "s1", func() { s.enable(false, "s2") })
		s.during(part, "s1", func() { s.restart("s3") })
		s.during(part, "s1", func() { s.enable(true, "s2") })
		if repeats := s.repeats(0, ""); repeats != 0 {
			t.Fatalf("handovers repeated %d events", repeats)
		}

		first, since := s.sent, time.Now().Format(time.RFC3339Nano)
		failures := s.failEachNode(part)
		if repeats := s.repeats(first, since); repeats > failures*repeatsPerFailure {
			t.Errorf("%d failures repeated %d events", failures, repeats)
		}

		reports, err := s.at("centre").Events.Search(t.Context(), &apiv1.SearchRequest{
			Filter: &apiv1.EventFilter{Path: "/storage", Severity: "warning", Where: `name in ["gap", "quarantined"]`}, Timeout: "60s",
		})
		if got := reports.GetEvents(); len(got) != 1 || got[0].GetName() != "quarantined" {
			t.Errorf("want the one quarantined record and no gap, got %v, %v", got, err)
		}
	})
}

// failEachNode kills two nodes and freezes one, each until others have taken over.
func (s *sharedStream) failEachNode(count int) (failures int) {
	s1, s2, s3 := s.pid("s1"), s.pid("s2"), s.pid("s3")
	s.during(count, "s3", func() { s.kill(s1) })
	s.during(count, "s3", func() { s.kill(s2) })

	s.restart("s1")
	defer s.signal(s3, syscall.SIGCONT) // after a failure too
	s.during(count, "s1", func() { s.signal(s3, syscall.SIGSTOP) })
	s.signal(s3, syscall.SIGCONT)

	s.restart("s2")
	s.enable(false, "s1", "s3")
	s.during(count, "s2", func() {})
	return 3
}

// TestHeavySharedStreamCost logs the figures of docs/networks/event-management.md: the CPU time that
// storage nodes spend on a burst, until it is stored and until it is compacted.
func TestHeavySharedStreamCost(t *testing.T) {
	needs.Time(t)
	for _, nodes := range [][]string{storageNodes[:1], storageNodes} {
		t.Run(strconv.Itoa(len(nodes)), func(t *testing.T) {
			eachStreamBroker(t, func(t *testing.T, broker streamBroker) { startSharedStream(t, broker).measure(nodes) })
		})
	}
}

func (s *sharedStream) measure(nodes []string) {
	s.enable(true, nodes...)
	if strings.Contains(s.broker.device, "kafka") {
		for _, node := range nodes {
			s.until("the group is balanced", time.Minute, func() bool { return s.polled(node, "partitions") == int64(12/len(nodes)) })
		}
	}

	began := s.cpuTime(nodes)
	s.must(s.send(times(60_000, 1_000_000)))
	s.drain(nodes[0])
	stored := s.cpuTime(nodes)

	var records, bytes int64
	for _, node := range nodes {
		_, err := s.at(node).Tree.Call(s.Context(), &apiv1.CallRequest{Path: "/events", Function: "compact"})
		s.must(err)
		records += s.polled(node, "records")
		bytes += s.integer(s.get(node, "/events:compacted_bytes"))
	}
	if records != int64(s.sent) {
		s.Fatalf("%d of %d records were consumed", records, s.sent)
	}
	s.Logf("per event: %v of CPU time until stored, %v until compacted, %.1f bytes on disk",
		(stored-began)/time.Duration(records), (s.cpuTime(nodes)-began)/time.Duration(records), float64(bytes)/float64(records))
}

// cpuTime adds up the user and system time of nodes.
func (s *sharedStream) cpuTime(nodes []string) (total time.Duration) {
	for _, node := range nodes {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", s.pid(node)))
		s.must(err)
		_, rest, _ := strings.Cut(string(stat), ") ")
		for _, field := range strings.Fields(rest)[11:13] {
			ticks, err := strconv.Atoi(field)
			s.must(err)
			total += time.Duration(ticks) * 10 * time.Millisecond
		}
	}
	return total
}
