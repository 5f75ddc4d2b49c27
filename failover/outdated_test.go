package failover_test

import (
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/failover"
	"banyan/internal/testing/needs"
	"banyan/model"
)

// m1 gets no entries from the leader, but knows from m2 that there are more. Then m2 is reverted.
func TestMemberThatKnowsOfLostWritesElectsNoLeaderWithoutThem(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 3)
	m, snapshot := g.members, t.TempDir()
	g.transferTo(m[0])
	g.states(up, up, up)
	check(t, m[2].stop())
	copyDir(t, m[2].dir, snapshot)
	g.start(m[2])
	g.transferTo(m[0])
	m[0].cutFrom.Store(m[1])
	m[2].cutFrom.Store(m[1]) // in case a slow heartbeat makes it the leader; m1 asks for the reports itself
	check(t, m[1].stop())
	g.write(0, 3)
	g.start(m[1])
	eventually(t, "m1 knows that it lags", func() error {
		if witnessed, last := failover.Witnessed(t.Context(), m[1].dir, 1); witnessed <= last {
			return fmt.Errorf("it knows of %d, and has %d", witnessed, last)
		}
		return nil
	})

	check(t, errors.Join(m[2].stop(), m[0].stop()))
	copyDir(t, snapshot, m[2].dir)
	m[2].cutFrom.Store(nil)
	before := g.terms.Load()
	g.start(m[2])
	time.Sleep(10 * failover.DefaultTimeout)
	if g.terms.Load() != before {
		t.Fatal("a leader was elected without the confirmed writes")
	}
	members, err := failover.Survey(t.Context(), m[1].dir)
	check(t, err)
	if problem, _ := failover.NoLeader(members); !strings.Contains(problem, "lack confirmed writes") {
		t.Errorf("the problem reads %q", problem)
	}

	m[0].cutFrom.Store(nil)
	g.start(m[0])
	g.states(up, up, up)
	g.hasAll(g.transferTo(m[2]), 3)
}

// Only m2 has the whole log, so it wins the election, an hour after it last copied the leader's files.
func TestMemberWithOldCopiesPassesTheLeadershipOn(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 3)
	m := g.members
	state := func(m *member) string { return filepath.Join(m.dir, "rules.state") }
	hasNewer := func(m *member) func() error {
		return func() error {
			if content, err := os.ReadFile(state(m)); string(content) != "newer" {
				return fmt.Errorf("%s has %q: %w", m.Name, content, err)
			}
			return nil
		}
	}
	g.transferTo(m[0])
	check(t, os.WriteFile(state(m[0]), []byte("newer"), 0o600))
	eventually(t, "copying", hasNewer(m[1]))
	g.transferTo(m[0])
	check(t, m[1].stop())
	g.write(0, 1)
	check(t, errors.Join(m[2].stop(), m[0].stop()))
	hourAgo, copied := time.Now().Add(-time.Hour), filepath.Join(m[2].dir, "cluster", "copied")
	check(t, errors.Join(os.WriteFile(state(m[2]), []byte("old"), 0o600), os.Chtimes(copied, hourAgo, hourAgo)))

	g.start(m[1])
	g.start(m[2])
	g.asLeader("a leader", func(l *leader) error {
		if l.of != m[1] {
			t.Fatalf("%s leads", l.of.Name)
		}
		return nil
	})
	eventually(t, "copying", hasNewer(m[2]))
	g.hasAll(g.transferTo(m[2]), 1)
}

func TestMemberWithOtherProfilesIsReported(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 3)
	g.transferTo(g.members[0])
	put := func(m *member, content string) {
		dir := filepath.Join(m.dir, "profiles")
		check(t, os.MkdirAll(dir, 0o700))
		check(t, os.WriteFile(filepath.Join(dir, "meter.yaml"), []byte(content), 0o600))
	}
	reported := func(want string) {
		g.asLeader("the problems", func(l *leader) error {
			problems := ""
			for _, s := range l.term.Health() {
				problem, _ := s.Problem()
				problems += problem
			}
			if problems != want {
				return errors.New(problems)
			}
			return nil
		})
	}
	put(g.members[0], "scale: 10")
	put(g.members[1], "scale: 10")
	put(g.members[2], "scale: 1")
	g.transferTo(g.members[0])
	reported("member m2 has other device profiles than the leader")
	put(g.members[2], "scale: 10")
	reported("")
}

// Nobody searches on a follower, so only its own check can find the change.
func TestFollowerWithChangedEventsIsRebuilt(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := withEventFiles(t)
	m := g.members[2]
	m.mayDiffer = true
	check(t, m.stop())
	db, err := sql.Open("sqlite3", filepath.Join(m.dir, "events", "00000002.db"))
	check(t, err)
	_, err = db.Exec("UPDATE parts SET data = CAST(data || 'x' AS BLOB) WHERE id = 20") // the messages of the first block
	check(t, errors.Join(err, db.Close()))
	g.start(m)
	eventually(t, "the rebuild", m.wasRebuilt)
	g.states(up, up, up)
	g.findsEvents(m, 6)
	if lost := g.transferTo(m).term.Logs[model.LogEvent].Damaged(); len(lost) > 0 {
		t.Errorf("%v are still damaged", lost)
	}
}
