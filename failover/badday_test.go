package failover_test

import (
	"bytes"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/failover"
	"banyan/internal/testing/needs"
	"banyan/model"
)

// states waits until the leader lists the members in these states.
func (g *group) states(want ...string) {
	g.Helper()
	g.asLeader("states", func(l *leader) error {
		status := l.term.Status(g.Context())
		for i, s := range status {
			if s.State != want[i] || s.State == failover.StateUp && s.Behind > 0 {
				return fmt.Errorf("%+v", status)
			}
		}
		return nil
	})
}

const up = failover.StateUp

func TestLeaderWithAHungDiskStepsDown(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 3)
	g.write(0, 3)
	hung := g.members[0]
	former := g.transferTo(hung)
	hung.hung.Store(true)
	g.states(failover.StateDiskHung, up, up)
	g.write(3, 6)
	if err := former.term.Confirm(t.Context()); err == nil {
		t.Error("the former leader still answers reads")
	}
	g.asLeader("the tolerance", func(l *leader) error {
		if tolerance := failover.Tolerance(l.term.Health()); l.of == hung || tolerance != 0 {
			return fmt.Errorf("%s leads, with a tolerance of %d", l.of.Name, tolerance)
		}
		if err := l.term.Transfer(t.Context(), hung.Name); model.KindOf(err) != model.KindConflict {
			t.Errorf("a transfer to the hung member: %v", err)
		}
		return nil
	})
	hung.hung.Store(false)
	g.hasAll(g.transferTo(hung), 6)
}

func TestHungFollowerIsReported(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 3)
	g.transferTo(g.members[0])
	g.members[2].hung.Store(true)
	g.states(up, up, failover.StateDiskHung)
	g.write(0, 3)
	g.members[2].hung.Store(false)
	g.states(up, up, up)
}

// When the storage of all members stalls, no election would help.
func TestLeaderStaysWhenAllDisksHang(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 3)
	g.write(0, 3)
	for _, m := range g.members {
		m.hung.Store(true)
	}
	eventually(t, "all disks hang for longer than a leader waits", func() error {
		members, err := failover.Survey(t.Context(), g.members[0].dir)
		if err != nil || slices.ContainsFunc(members, func(s failover.MemberStatus) bool { return s.Disk < 8*time.Second }) {
			return fmt.Errorf("%+v, %w", members, err)
		}
		return nil
	})
	if resigned := failover.Resignations(t.Context(), g.members[0].dir); resigned != 0 {
		t.Errorf("%d leaders stepped down", resigned)
	}
	if l := g.leader.Load(); l != nil && l.Committer.(*failover.Quorum).Stalled() == nil {
		t.Error("the leader takes itself for healthy")
	}
	for _, m := range g.members {
		m.hung.Store(false)
	}
	g.write(3, 6)
	g.states(up, up, up)
}

func copyDir(t *testing.T, from, to string) {
	check(t, errors.Join(os.RemoveAll(to), os.CopyFS(to, os.DirFS(from))))
}

// loseWrites has m0 and m2 confirm counters 3 and 4, reverts m2, and lets it elect a leader with m1.
// m0 stays stopped. Each of its elections meanwhile takes it a term further.
func loseWrites(t *testing.T, elections int) *group {
	g := newGroup(t, 3)
	m, snapshot := g.members, t.TempDir()
	m[0].mayDiffer = true
	g.write(0, 3)
	g.transferTo(m[0])
	g.states(up, up, up)
	check(t, errors.Join(m[1].stop(), m[2].stop()))
	copyDir(t, m[2].dir, snapshot)
	g.start(m[2])
	for range elections {
		g.transferTo(m[2])
		g.transferTo(m[0])
	}
	g.transferTo(m[0])
	g.write(3, 5)
	check(t, errors.Join(m[2].stop(), m[0].stop()))
	copyDir(t, snapshot, m[2].dir)
	return g
}

func TestRevertedMemberDoesNotSplitTheData(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, c := range map[string]struct {
		elections, later int
		tail             uint64
	}{
		"the leader's log is shorter":   {0, 0, 1000},
		"the leader's log is longer":    {0, 10, 1000},
		"the leader's log is compacted": {0, 30, 2},
		"the leader's term is lower":    {3, 0, 1000},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := loseWrites(t, c.elections)
			m := g.members
			for _, other := range m[1:] {
				other.tail = c.tail
				g.start(other)
			}
			g.write(100, 100+c.later)
			g.states(failover.StateDown, up, up)
			if c.tail == 2 {
				eventually(t, "compaction", func() error { return errors.Join(m[1].compacted(), m[2].compacted()) })
			}
			for range 2 { // it stays out after a restart
				g.start(m[0])
				g.states(failover.StateDiverged, up, up)
				check(t, m[0].stop())
			}
			g.start(m[0])
			g.write(200, 202)
			g.listsLostWrites()
			var folder string
			g.asLeader("rebuilding", func(l *leader) (err error) {
				folder, err = l.term.Rebuild(t.Context(), "m0")
				return err
			})
			g.states(up, up, up)
			if state := g.transferTo(m[0]).State(model.MustPath("/c")); len(state) != 3+c.later+2 {
				t.Errorf("the rebuilt member has %v", state)
			}
			if kept := query(t, filepath.Join(m[0].dir, folder), "SELECT count(*) FROM contexts WHERE path IN ('/c/n3', '/c/n4')"); kept != 2 {
				t.Errorf("its former files have %d of the lost writes", kept)
			}
		})
	}
}

func (m *member) compacted() error {
	if m.compactions.Load() == 0 {
		return errors.New("not yet")
	}
	return nil
}

func (g *group) listsLostWrites() {
	g.asLeader("the difference", func(l *leader) error {
		listed, total, err := l.term.Difference(g.Context(), "m0")
		if err != nil {
			return err
		}
		var only []string
		for _, d := range listed {
			if d.Leader == "" && d.Kind != "setting" {
				only = append(only, d.Name)
			}
		}
		missed := slices.ContainsFunc(listed, func(d failover.Difference) bool { return d.Name == "/c/n200" && d.Member == "" })
		if !slices.Equal(only, []string{"events", "/c/n3", "/c/n4"}) || !missed || total != len(listed) {
			g.Errorf("%d differences: %+v", total, listed)
		}
		return nil
	})
}

func query(t *testing.T, dir, statement string) (number int) {
	db, err := sql.Open("sqlite3", filepath.Join(dir, "node.db")+"?_busy_timeout=60000")
	check(t, err)
	defer db.Close()
	check(t, db.QueryRow(statement).Scan(&number))
	return number
}

func TestRevertedMemberThatIsOnlyBehindCatchesUp(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := loseWrites(t, 0)
	g.start(g.members[0])
	g.start(g.members[2])
	g.write(5, 6)
	g.start(g.members[1])
	g.states(up, up, up)
	g.hasAll(g.transferTo(g.members[2]), 6)
}

// Even the leader gives way to the majority.
func TestMemberWithOtherContentStops(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 3)
	g.write(0, 3)
	odd := g.members[1]
	odd.mayDiffer = true
	g.transferTo(odd)
	query(t, odd.dir, "UPDATE contexts SET label = 'edited' WHERE path = '/c/n1' RETURNING 1")
	g.states(up, failover.StateDiverged, up)
	g.asLeader("the difference", func(l *leader) error {
		listed, _, err := l.term.Difference(t.Context(), odd.Name)
		if err == nil && (len(listed) != 1 || listed[0].Name != "/c/n1" || !strings.Contains(listed[0].Member, "edited")) {
			t.Errorf("%+v", listed)
		}
		return err
	})
	g.write(3, 4)
}

func TestDamagedMemberIsRebuilt(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	garble := func(name string) func(dir, _ string) error {
		return func(dir, _ string) error {
			return os.WriteFile(filepath.Join(dir, name), bytes.Repeat([]byte("rubbish!"), 4096), 0o600)
		}
	}
	for name, damage := range map[string]func(dir, earlier string) error{
		"database":       garble("node.db"),
		"log":            garble("cluster/raft.db"),
		"events deleted": func(dir, _ string) error { return os.RemoveAll(filepath.Join(dir, "events")) },
		"setting": func(dir, _ string) error {
			db, err := sql.Open("sqlite3", filepath.Join(dir, "node.db"))
			if err == nil {
				_, err = db.Exec("UPDATE contexts SET tags = 'a=b'")
			}
			return errors.Join(err, db.Close())
		},
		"older database": func(dir, earlier string) error {
			return os.Rename(filepath.Join(earlier, "node.db"), filepath.Join(dir, "node.db"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := newGroup(t, 3)
			m, earlier := g.members[2], t.TempDir()
			m.mayDiffer = true
			check(t, m.stop())
			copyDir(t, m.dir, earlier)
			g.start(m)
			g.write(0, 12)
			g.states(up, up, up)
			m.compactions.Store(0)
			eventually(t, "compaction", m.compacted)
			check(t, errors.Join(m.stop(), damage(m.dir, earlier)))
			g.start(m)
			g.states(up, up, up)
			g.hasAll(g.transferTo(m), 12)
			if _, err := os.Stat(filepath.Join(m.dir, failover.ReplacedFolder, "damaged", "node.db")); err != nil {
				t.Error(err)
			}
		})
	}
}

// A member that has forgotten a write that it acknowledged must not elect one that never had it.
func TestMemberDoesNotVoteWhileItIsRebuilt(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 3)
	m := g.members
	m[2].mayDiffer = true
	g.transferTo(m[0])
	check(t, m[1].stop())
	g.write(0, 3)
	check(t, errors.Join(m[2].stop(), m[0].stop()))
	check(t, os.WriteFile(filepath.Join(m[2].dir, "cluster", "rebuild.json"), []byte(`{"folder": "asked", "term": 1}`), 0o600))
	before := g.terms.Load()
	g.start(m[1])
	g.start(m[2])
	for until := time.Now().Add(10 * failover.DefaultTimeout); time.Now().Before(until); time.Sleep(50 * time.Millisecond) {
		if members, _ := failover.Survey(t.Context(), m[1].dir); members[1].Role == failover.RoleLeader || g.terms.Load() != before {
			t.Fatal("a leader was elected without the confirmed writes")
		}
	}
	g.start(m[0])
	g.states(up, up, up)
	g.hasAll(g.transferTo(m[2]), 3)
}

func TestMembersTakeNewAddresses(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 3)
	g.write(0, 3)
	move := func(dir string, addresses map[string]string) error {
		_, err := failover.Readdress(dir, failover.Move{Addresses: addresses, Describe: func(m failover.Member, _, to string) (failover.Member, string, error) {
			m.Address, m.API = to, to
			return m, to, nil
		}})
		return err
	}
	// All move; then one moves back, while the others run and are told nothing.
	first := g.members[0].Address
	for _, moving := range [][]*member{g.members, g.members[:1]} {
		addresses := map[string]string{"m0": first}
		for i, m := range moving {
			check(t, m.stop())
			if len(moving) > 1 {
				l, err := net.Listen("tcp", fmt.Sprintf("127.0.78.%d:0", i+1))
				check(t, err)
				addresses[m.Name] = l.Addr().String()
				check(t, l.Close())
			}
		}
		for _, bad := range []map[string]string{{"nobody": "127.0.0.1:1"}, {"m1": "0.0.0.0:1"}, {"m1": "127.0.0.1:1", "m2": "127.0.0.1:1"}} {
			if move(moving[0].dir, bad) == nil {
				t.Errorf("%v was accepted", bad)
			}
		}
		for _, m := range moving {
			check(t, move(m.dir, addresses))
			g.start(m)
		}
		g.states(up, up, up)
		g.asLeader("the roster", func(l *leader) error {
			for i, m := range l.term.Members()[:len(moving)] {
				if _, err := os.Stat(filepath.Join(g.members[i].dir, "cluster", "moves.json")); err == nil || m.Address != addresses[m.Name] || m.API != m.Address {
					return fmt.Errorf("%+v", m)
				}
			}
			return nil
		})
		g.hasAll(g.transferTo(moving[len(moving)-1]), 3)
	}
}
