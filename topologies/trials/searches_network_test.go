package trials

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/topologies"
)

// searched is a three-tier network that is searched from the top, with the test's own record of its
// events.
//
//	hq --- north --- berlin, hamburg
//	   --- south
type searched struct {
	*trial
	lab    *lab
	seed   uint64
	random *rand.Rand
	who    map[string]*topologies.Client // at hq, by name
	pids   map[string]int                // of nodes that stand still
	parts  uint64                        // of the trial so far
	coming bool                          // events come while it is asked

	mu      sync.Mutex // guards all below
	ledger  []*noted   // in the order in which it was confirmed
	settled int        // so many of them have a time, and are copied to where they are to be
	known   map[string]*noted
	paces   map[string][]pace
}

func startSearched(t *testing.T, seed uint64) *searched {
	t.Helper()
	needs.Root(t)
	t.Setenv("TRIAL_RECONNECT", "300ms")
	needs.Program(t, "ip")
	needs.Program(t, "nft")
	s := &searched{lab: newLab(t, perched...), seed: seed, random: rand.New(rand.NewPCG(seed, 0)), who: map[string]*topologies.Client{}, pids: map[string]int{}, known: map[string]*noted{}, paces: map[string][]pace{}}
	nodes, links := "", ""
	for _, name := range perched {
		nodes += fmt.Sprintf("  %s:\n    listeners: {links: \"%[2]s:7443\", api: \"%[2]s:8443\"}\n    devices: {/devices/a: {kind: simulator, poll_interval: 24h}, /devices/b: {kind: simulator, poll_interval: 24h}}\n", name, s.address(name))
		if p := perches[name]; p.above != "" {
			shown := `"/**"`
			if name == "hamburg" {
				shown = `"/system/**", "/devices/a"`
			}
			links += fmt.Sprintf("  - {provider: %s, consumer: %s, dials: %s, export: {paths: [%s]}, mount: /%[1]s, events: %[5]s}\n", name, p.above, one(s.random, []string{"provider", "consumer"}), shown, p.copied)
		}
	}
	s.trial = start(t, "network: searched\nnodes:\n"+nodes+"links:\n"+links+`users:
  hq: {eve: [{pattern: /north/berlin/devices/b, right: none}, {pattern: "/north/**", right: view}, {pattern: /devices/a, right: view}]}
`, s.lab.command)
	for _, who := range []string{"admin", "eve"} {
		c, err := s.network.Client(t.Context(), "hq", who)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		s.who[who] = c
	}
	return s
}

func (s *searched) address(node string) string {
	return fmt.Sprintf("%s.%d", s.lab.subnet, 10+slices.Index(perched, node))
}

// append appends some events at a node, and notes them once they are confirmed.
func (s *searched) append(random *rand.Rand, client *topologies.Client, node string, count int) {
	s.Helper()
	var batch []*noted
	q := map[string]*apiv1.AppendRequest{}
	for range count {
		d := happening(random, node)
		if q[d.device] == nil {
			q[d.device] = &apiv1.AppendRequest{Path: d.device}
		}
		q[d.device].Events = append(q[d.device].Events, d.event())
		batch = append(batch, d)
	}
	for device, q := range q {
		answer, err := client.Events.Append(s.Context(), q)
		if err != nil {
			s.Errorf("append at %s: %v", node, err)
			return
		}
		at, err := model.ParsePosition(answer.GetPosition())
		if err != nil {
			s.Error(err)
		}
		s.mu.Lock()
		for _, d := range batch {
			if d.device == device {
				d.position = at
				at.Number++
				s.ledger = append(s.ledger, d)
			}
		}
		s.mu.Unlock()
	}
}

// listed are the events that came to a node since a time, by their nodes and numbers, out of a plain listing.
func (s *searched) listed(node string, since time.Time) map[string]*apiv1.Event {
	s.Helper()
	all := map[string]*apiv1.Event{}
	for q := (&apiv1.ReadRequest{From: model.TimeOf(since).String(), Limit: 1000}); ; {
		page, err := s.at(node).Events.Read(s.Context(), q)
		if err != nil {
			s.Fatal(err)
		}
		for _, e := range page.GetEvents() {
			all[e.GetNode()+" "+e.GetPosition()] = e
		}
		if q.After = page.GetCursor(); q.GetAfter() == "" {
			return all
		}
	}
}

// settle asks each node for the times of its events, and waits until those that are to be copied are.
func (s *searched) settle(since time.Time) {
	s.Helper()
	fresh := s.ledger[s.settled:]
	for _, node := range perched {
		info, err := s.at(node).Node.Info(s.Context(), &apiv1.InfoRequest{})
		if err != nil {
			s.Fatal(err)
		}
		own := s.listed(node, since)
		for _, d := range fresh {
			if d.node != node {
				continue
			}
			d.id = info.GetId()
			key := d.id + " " + d.position.String()
			if d.committed, err = model.ParseTime(own[key].GetCommitted()); err != nil || d.committed == 0 || own[key].GetMessage() != d.message {
				s.Fatalf("%s does not list %s: %v, %v", node, d, own[key], err)
			}
			s.known[key] = d
		}
	}
	for _, node := range []string{"north", "hq"} {
		s.until(node+" has its copies", 30*time.Second, func() bool {
			there, away := s.listed(node, since), allBut(node)
			return !slices.ContainsFunc(fresh, func(d *noted) bool {
				return mayKnow("admin", d.path()) && d.reached(away) && there[d.id+" "+d.position.String()] == nil
			})
		})
	}
	s.settled = len(s.ledger)
}

// pause suspends a node. On a busy machine, some of its threads run on for a moment.
func (s *searched) pause(node string) {
	s.Helper()
	pid := s.pid(node)
	s.pids[node] = pid
	s.signal(pid, syscall.SIGSTOP)
	s.until(node+" stands still", 10*time.Second, func() bool {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
		return err == nil && !slices.ContainsFunc(threads, func(thread string) bool {
			status, err := os.ReadFile(thread)
			return err == nil && !strings.Contains(string(status), ") T ")
		})
	})
}

// cut silently drops all traffic between a node and the one above it.
func (s *searched) cut(node string) {
	s.Helper()
	s.lab.rules(node, fmt.Sprintf(`table inet cut {
		chain out { type filter hook output priority 0; ip daddr %[1]s drop; }
		chain in { type filter hook input priority 0; ip saddr %[1]s drop; }
	}`, s.address(perches[node].above)))
}

func (s *searched) heal(node string) {
	s.Helper()
	s.lab.in(node, "nft", "delete", "table", "inet", "cut")
}

// whole waits until nobody is missing.
func (s *searched) whole() time.Duration {
	s.Helper()
	return s.until("hq reaches all nodes", time.Minute, func() bool {
		answer, err := s.who["admin"].Events.Search(s.Context(), &apiv1.SearchRequest{Limit: 1})
		return err == nil && len(answer.GetMissing()) == 0
	})
}
