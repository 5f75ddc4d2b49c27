package failover_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"banyan/failover"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/store/eventlog"
)

// withEventFiles returns a cluster whose members each have events 0 to 5 in three files. m0 leads.
func withEventFiles(t *testing.T) *group {
	g := newGroup(t, 3)
	var logs []*eventlog.Log
	for _, m := range slices.Backward(g.members) {
		logs = append(logs, g.transferTo(m).term.Logs[model.LogEvent])
	}
	for i := 0; i < 6; i += 2 {
		g.write(i, i+2)
		for _, log := range logs {
			eventually(t, "applying", func() error {
				if string(log.Mark(model.ContextID{})) != fmt.Sprint(i+1) {
					return errors.New("not yet")
				}
				return log.Compact(t.Context())
			})
		}
	}
	return g
}

func (m *member) loseEventFile(ordinal int) error {
	return os.Remove(filepath.Join(m.dir, "events", fmt.Sprintf("%08d.db", ordinal)))
}

func (m *member) wasRebuilt() error {
	_, err := os.Stat(filepath.Join(m.dir, failover.ReplacedFolder, "damaged"))
	return err
}

func (g *group) findsEvents(m *member, want int) {
	g.Helper()
	page, err := g.transferTo(m).term.Logs[model.LogEvent].Read(g.Context(), eventlog.Query{})
	check(g.T, err)
	found := map[string]bool{} // a write may have been repeated
	for i := range page.Events {
		found[page.Events[i].Message] = true
	}
	if len(found) != want {
		g.Errorf("%s finds %v, want %d events", m.Name, found, want)
	}
}

func TestMemberWithoutAnEventFileIsRebuilt(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, ordinal := range map[string]int{"the oldest": 1, "one in the middle": 2, "while it leads": 3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := withEventFiles(t)
			m := g.members[2]
			m.mayDiffer = true
			if ordinal == 3 {
				g.transferTo(m)
				check(t, m.loseEventFile(ordinal))
			} else {
				check(t, errors.Join(m.stop(), m.loseEventFile(ordinal)))
				g.start(m)
			}
			eventually(t, "the rebuild", m.wasRebuilt)
			g.states(up, up, up)
			g.findsEvents(m, 6)
		})
	}
}

// Only the damaged member has the whole log, so it wins the election. It must not run the node.
func TestMemberWithoutAnEventFileDoesNotLead(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := withEventFiles(t)
	m := g.members
	m[2].mayDiffer = true
	g.transferTo(m[2])
	check(t, m[1].stop())
	g.write(6, 7)
	check(t, errors.Join(m[0].stop(), m[2].stop(), m[2].loseEventFile(1)))
	before := g.terms.Load()
	g.start(m[1])
	g.start(m[2])
	g.asLeader("a leader", func(l *leader) error {
		if l.of != m[1] || g.terms.Load() != before+1 {
			t.Fatalf("%s leads, after %d terms", l.of.Name, g.terms.Load()-before)
		}
		return nil
	})
	g.states(failover.StateDown, up, failover.StateDamaged)
	g.asLeader("the difference", func(l *leader) error {
		if err := l.term.Transfer(t.Context(), "m2"); model.KindOf(err) != model.KindConflict {
			t.Errorf("a transfer to the damaged member: %v", err)
		}
		listed, _, err := l.term.Difference(t.Context(), "m2")
		if err == nil && !slices.ContainsFunc(listed, func(d failover.Difference) bool { return d.Kind == "events" && d.Leader != "" }) {
			t.Errorf("%+v", listed)
		}
		return err
	})
	g.start(m[0])
	g.states(up, up, up)
	g.findsEvents(m[2], 7)
}

// A loss that all share stops nobody, and does not hide a further one on two members at once.
func TestEventsThatNoMemberHasStopNobody(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := withEventFiles(t)
	for _, m := range g.members {
		check(t, errors.Join(m.stop(), m.loseEventFile(1)))
	}
	for _, m := range g.members[1:] {
		m.mayDiffer = true
		check(t, m.loseEventFile(3))
	}
	for _, m := range g.members {
		g.start(m)
	}
	for _, m := range g.members[1:] {
		eventually(t, "the rebuild", m.wasRebuilt)
	}
	g.states(up, up, up)
	g.findsEvents(g.members[2], 4)
}

func TestDifferenceNamesTheQueueOfARecord(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 3)
	m := g.members[1]
	m.mayDiffer = true
	g.write(0, 1)
	g.transferTo(m)
	g.transferTo(g.members[0])
	random := query(t, m.dir, "UPDATE contexts SET kind = 'queue' WHERE path = '/c/n0' RETURNING random")
	key := fmt.Sprintf("%x-%x/m/1", uint64(random), query(t, m.dir, "SELECT number FROM contexts WHERE path = '/c/n0'"))
	query(t, m.dir, "INSERT INTO records VALUES ('queues', '"+key+"', x'0102') RETURNING 1")
	g.asLeader("the difference", func(l *leader) error {
		listed, _, err := l.term.Difference(t.Context(), m.Name)
		if err == nil && !slices.Contains(listed, failover.Difference{Kind: "record", Name: "queues/" + key, Member: "2 bytes of /c/n0"}) {
			t.Errorf("%+v", listed)
		}
		return err
	})
}
