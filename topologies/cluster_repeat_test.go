package topologies

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// TestHeavyClusterRepeatsAnInterruptedPut kills the leader before and after the put's own commit.
func TestHeavyClusterRepeatsAnInterruptedPut(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, "network: puts\nnodes:\n  hq: {members: 3, contexts: {/queues/jobs: {kind: queue}}}\n")
	c.must(os.MkdirAll(filepath.Join(c.n.Dir(), "crash"), 0o700))
	for i, step := range []string{"started", "done"} {
		c.whole("hq")
		crash := filepath.Join(c.n.Dir(), "crash", step)
		write(t, crash, "yes")
		var answer *apiv1.CallResponse
		c.at("hq", "the put", func(client *Client) (err error) {
			answer, err = callAPI(t.Context(), client, client.Tree.Call, &apiv1.CallRequest{
				Id: fmt.Sprintf("%032x", i+1), Path: "/queues/jobs", Function: "put", Texts: map[string]string{"body": step},
			})
			return err
		})
		if id := answer.GetResults()[0].GetValue().GetStringValue(); id != fmt.Sprint(i+1) || fileSize(crash) > 0 {
			t.Errorf("%s: put %d has the ID %s; the leader survived: %t", step, i+1, id, fileSize(crash) > 0)
		}
	}
}

// TestHeavyClusterMarksLostDatagrams sends numbered datagrams through a failover. Each must be
// stored or lie within the gap.
func TestHeavyClusterMarksLostDatagrams(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, "network: datagrams\nnodes:\n  hq: {members: 3}\n")
	drawn, err := allocateAddresses(1)
	c.must(err)
	leader := c.whole("hq")
	c.create("hq", "/devices/syslog", "syslog", map[string]model.Value{"udp": model.String(drawn[0])})
	c.create("hq", "/devices/off", "syslog", map[string]model.Value{"udp": model.String(drawn[0]), "enabled": model.Bool(false)})
	read := func(name string) (events []*apiv1.Event) {
		c.at("hq", "reading events", func(client *Client) error {
			page, err := callAPI(t.Context(), client, client.Events.Read, &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Name: name}, Limit: 1000})
			events = page.GetEvents()
			return err
		})
		return events
	}
	var mu sync.Mutex
	var sent []time.Time
	stop := make(chan struct{})
	var sender sync.WaitGroup
	defer sender.Wait()
	defer close(stop)
	sender.Go(func() {
		for tick := time.Tick(100 * time.Millisecond); ; <-tick {
			select {
			case <-stop:
				return
			default:
			}
			if conn, err := net.Dial("udp", drawn[0]); err == nil {
				mu.Lock()
				_, _ = fmt.Fprintf(conn, "<13>1 - - - - - - %d", len(sent)) // fails while nobody listens
				sent = append(sent, time.Now())
				mu.Unlock()
				_ = conn.Close()
			}
		}
	})
	waitFor := func(name string, count int) {
		c.until("events named "+name, func() error {
			if got := len(read(name)); got < count {
				return fmt.Errorf("there are %d", got)
			}
			return nil
		})
	}
	waitFor("message", 70) // longer than a heartbeat
	c.kill("hq", leader)
	waitFor("gap", 1)
	waitFor("message", len(read("message"))+5)

	stored, gaps := read("message"), read("gap")
	if len(gaps) != 1 || gaps[0].GetPath() != "/devices/syslog" {
		t.Fatalf("the gaps are %v", gaps)
	}
	bounds := map[string]time.Time{}
	for _, field := range gaps[0].GetFields() {
		bounds[field.GetName()], _ = time.Parse(time.RFC3339Nano, field.GetValue().GetStringValue())
	}
	var first, last, lost int
	_, _ = fmt.Sscan(stored[0].GetMessage()+" "+stored[len(stored)-1].GetMessage(), &first, &last)
	mu.Lock()
	defer mu.Unlock()
	for i := first; i < last; i++ {
		if !slices.ContainsFunc(stored, func(e *apiv1.Event) bool { return e.GetMessage() == fmt.Sprint(i) }) {
			lost++
			if sent[i].Before(bounds["from"]) || sent[i].After(bounds["until"]) {
				t.Errorf("datagram %d of %s is lost outside the gap %v", i, sent[i], bounds)
			}
		}
	}
	if lost == 0 {
		t.Error("no datagram was lost, so the test shows nothing")
	}
}
