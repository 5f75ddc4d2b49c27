package failover_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"banyan/failover"
	"banyan/failover/failovertest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/pki"
	"banyan/store"
	"banyan/store/eventlog"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// group is a cluster in this process, whose node is a tree and nothing else.
type group struct {
	*testing.T
	members []*member
	leader  atomic.Pointer[leader]
	terms   atomic.Int32 // in which a node ran
	tail    uint64       // the default of member.tail
}

type member struct {
	failover.Member
	dir         string
	full        atomic.Bool
	hung        atomic.Bool
	cutFrom     atomic.Pointer[member] // it cannot connect to that one
	compactions atomic.Int32
	tail        uint64       // of its log; 8 entries by default
	mayDiffer   bool         // the test expects it to diverge or to be rebuilt
	snapshots   atomic.Int32 // that it installed
	stop        func() error
	ended       chan struct{}
}

type leader struct {
	failovertest.Node
	term *failover.Term
	of   *member
}

func eventually(t *testing.T, what string, try func() error) {
	t.Helper()
	waittest.Eventually(t, waittest.Described(what, try))
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (g *group) newMember() *member {
	// Each member has a loopback address of its own, where no other test takes its port.
	l, err := net.Listen("tcp", fmt.Sprintf("127.0.77.%d:0", len(g.members)+1))
	check(g.T, err)
	address := l.Addr().String()
	check(g.T, l.Close())
	m := &member{Member: failover.Member{Name: fmt.Sprint("m", len(g.members)), Address: address, API: address, Links: address}, dir: g.TempDir()}
	g.members = append(g.members, m)
	g.Cleanup(func() {
		for _, name := range []string{"cluster/diverged.json", failover.ReplacedFolder} {
			if _, err := os.Stat(filepath.Join(m.dir, name)); err == nil && !m.mayDiffer {
				g.Errorf("%s has %s without cause", m.Name, name)
			}
		}
	})
	return m
}

func (m *member) files() store.Config {
	return store.Config{Dir: m.dir, Node: nodeID, Name: "hq", Now: func() model.Time { return model.TimeOf(time.Now()) }, Fault: func(string) error {
		for m.hung.Load() {
			time.Sleep(10 * time.Millisecond)
		}
		if m.full.Load() {
			return syscall.ENOSPC
		}
		return nil
	}}
}

func newGroup(t *testing.T, size int) *group {
	g := &group{T: t}
	g.found(size)
	return g
}

func (g *group) found(size int) {
	t := g.T
	first := g.newMember()
	_, err := pki.CreateSealer(first.dir)
	check(t, err)
	check(t, failover.Found(t.Context(), first.files(), failover.Founding{Member: first.Member, Listen: first.Address}))
	g.start(first)
	for len(g.members) < size {
		m := g.newMember()
		g.asLeader("joining", func(l *leader) error {
			token, _, err := l.term.Invite(false)
			if err == nil {
				_, err = failover.Join(t.Context(), m.dir, token, m.Member, m.Address)
			}
			return err
		})
		g.start(m)
	}
	g.asLeader("catching up", func(l *leader) error {
		status := l.term.Status(t.Context())
		if failover.Tolerance(status) < (size-1)/2 || slices.ContainsFunc(status, func(s failover.MemberStatus) bool { return s.Joining }) {
			return fmt.Errorf("%+v", status)
		}
		return nil
	})
}

func (g *group) start(m *member) {
	ctx, cancel := context.WithCancel(context.Background())
	cfg := failover.GroupConfig{
		Store: m.files(), Logger: hclog.NewNullLogger(), Started: func() {}, TailEntries: cmp.Or(m.tail, g.tail, 8), DigestEvery: time.Second,
		Listen: func(address string) (net.Listener, error) { return net.Listen("tcp", address) },
		Lead:   func(ctx context.Context, t *failover.Term) error { return g.lead(ctx, m, t) },
		Copied: []string{"rules.state"}, Compared: "profiles/*.yaml",
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			if to := m.cutFrom.Load(); to != nil && to.Address == address {
				return nil, syscall.EHOSTUNREACH
			}
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		},
		Reached: func(step string) {
			if step == "snapshot recorded" {
				m.snapshots.Add(1)
			} else if step == "log compacted" {
				m.compactions.Add(1)
			}
		},
	}
	err, ended := failover.ErrRestart, make(chan struct{})
	go func() {
		defer close(ended)
		for errors.Is(err, failover.ErrRestart) && ctx.Err() == nil {
			err = failover.Run(ctx, cfg)
		}
	}()
	stop := func() error {
		cancel()
		<-ended
		return err
	}
	m.stop, m.ended = stop, ended
	g.Cleanup(func() {
		m.hung.Store(false)
		_ = stop()
	})
}

func (g *group) lead(ctx context.Context, m *member, t *failover.Term) error {
	live := tree.New(tree.Config{FirstChange: t.Store.FirstChange()})
	own, err := t.Store.Own(ctx)
	if err == nil {
		_, err = t.Store.Load(ctx, own, nil, live)
	}
	if err != nil {
		return err
	}
	quorum, err := failover.NewQuorum(t, failover.Config{Store: t.Store, Logs: t.Logs, Numbers: live})
	if err != nil {
		return err
	}
	l := &leader{failovertest.Node{Store: t.Store, Tree: live, Committer: quorum}, t, m}
	t.Serving()
	g.terms.Add(1)
	g.leader.Store(l)
	defer g.leader.CompareAndSwap(l, nil)
	return quorum.Run(ctx)
}

func (g *group) asLeader(what string, do func(*leader) error) {
	g.Helper()
	eventually(g.T, what, func() error {
		l := g.leader.Load()
		if l == nil {
			return errors.New("no leader")
		}
		return do(l)
	})
}

func counterPath(number int) model.Path { return model.MustPath(fmt.Sprint("/c/n", number)) }

// write creates counters, and records an event and a mark for each. Requests make retries harmless.
func (g *group) write(from, until int) {
	schema := failovertest.Schema(g)
	for i := from; i < until; i++ {
		g.asLeader("writing", func(l *leader) error {
			create := failovertest.Op{Kind: failovertest.OpCreate, Path: counterPath(i), Points: int64(i)}
			if _, err := l.Committer.Submit(g.Context(), l.Commit(create, schema, 0, uint64(i))); err != nil {
				return err
			}
			event := model.Event{Name: "message", Severity: model.SeverityInfo, Message: fmt.Sprint(i)}
			_, err := l.Committer.Record(g.Context(), eventlog.Recording{Events: []model.Event{event}, Mark: []byte(event.Message)})
			return err
		})
	}
}

func (g *group) hasAll(l *leader, count int) {
	g.Helper()
	state := l.State(model.MustPath("/c"))
	for i := range count {
		if points, there := state[counterPath(i)]; !there || points != int64(i) {
			g.Errorf("counter %d has %d, %v", i, points, there)
		}
	}
	events := l.term.Logs[model.LogEvent]
	stats, err := events.Stats(g.Context())
	check(g.T, err)
	if mark := string(events.Mark(model.ContextID{})); stats.Numbered.Sum() < uint64(count) || mark != fmt.Sprint(count-1) {
		g.Errorf("%d events, and the mark %q", stats.Numbered.Sum(), mark)
	}
}

func (g *group) transferTo(m *member) (now *leader) {
	g.asLeader("transferring", func(l *leader) error {
		if now = l; l.of == m {
			return nil
		}
		return errors.Join(l.term.Transfer(g.Context(), m.Name), errors.New("not yet"))
	})
	return now
}

func TestMemberBehindTheLogFetchesASnapshot(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 3)
	g.write(0, 5)
	// The first leader holds its log for those who just joined, so another one takes over.
	late := g.members[0]
	check(t, late.stop())
	written := 5
	for round := 0; late.snapshots.Load() == 0; round++ {
		if round == 10 {
			t.Fatal("the log is never compacted")
		}
		check(t, late.stop())
		for until := time.Now().Add(5 * time.Second); time.Now().Before(until); written++ {
			g.write(written, written+1)
		}
		g.start(late)
		g.asLeader("catching up", func(l *leader) error {
			if s := l.term.Status(t.Context())[0]; !s.Up || s.Behind > 0 {
				return fmt.Errorf("%+v", s)
			}
			return nil
		})
	}
	g.hasAll(g.transferTo(late), written)
}

func TestLeaderWithAFullDiskStops(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 3)
	g.write(0, 5)
	full := g.members[0]
	g.transferTo(full)
	full.full.Store(true)
	g.write(5, 10)
	<-full.ended
	if err := full.stop(); !store.IsFull(err) {
		t.Errorf("the member ended with %v", err)
	}
	full.full.Store(false)
	g.start(full)
	g.hasAll(g.transferTo(full), 10)
}

func TestSubtreesChangeOnEveryMember(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 2)
	g.write(0, 20)
	schema, top, moved := failovertest.Schema(t), model.MustPath("/c"), model.MustPath("/d")
	g.asLeader("moving", func(l *leader) error {
		_, err := l.Committer.Submit(t.Context(), store.Commit{Class: store.ClassPeople, Changes: []store.Change{
			store.Create{ID: l.Store.NewID(), Path: top, Schema: schema.Hash}, store.Move{Target: store.At(top), Path: moved},
		}})
		if err == nil && l.Tree.ChangeHead() < l.Store.LastChange() {
			t.Errorf("the tree has counted to %d, and the store to %d", l.Tree.ChangeHead(), l.Store.LastChange())
		}
		return err
	})
	// The standby swaps roles with the leader.
	if l := g.transferTo(g.members[1]); len(l.State(moved)) != 21 || len(l.State(top)) != 0 {
		t.Errorf("the former standby has %v", l.State(model.Root))
	}
}

func TestMembershipGuards(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	g := newGroup(t, 3)
	var token string
	g.asLeader("inviting", func(l *leader) (err error) {
		token, _, err = l.term.Invite(true)
		return err
	})
	join := func(name string) model.ErrorKind {
		m := g.newMember()
		m.Name = name
		_, err := failover.Join(t.Context(), m.dir, token, m.Member, m.Address)
		if err == nil {
			return 0
		}
		return model.KindOf(err)
	}
	if got, want := []model.ErrorKind{join("m0"), join("new"), join("again")}, []model.ErrorKind{model.KindExists, 0, model.KindUnauthenticated}; !slices.Equal(got, want) {
		t.Errorf("joins with a taken name, a new one, and a used token: %v, want %v", got, want)
	}
	refused := func(what string, try func(*leader) error) {
		g.asLeader(what, func(l *leader) error {
			if err := try(l); err == nil {
				t.Fatalf("%s was not refused", what)
			} else if model.KindOf(err) != model.KindConflict {
				return err
			}
			return nil
		})
	}
	down := g.members[2]
	check(t, down.stop())
	refused("removing a running voter while another is down", func(l *leader) error { return l.term.Remove(t.Context(), "m1") })
	g.asLeader("recovering beside a leader", func(*leader) error {
		if _, err := failover.Recover(t.Context(), down.files(), false); model.KindOf(err) != model.KindConflict {
			return fmt.Errorf("got %w", err)
		}
		return nil
	})
	g.asLeader("removing", func(l *leader) error {
		if err := l.term.Remove(t.Context(), down.Name); model.KindOf(err) != model.KindNotFound {
			return errors.Join(err, errors.New("not yet"))
		}
		return nil
	})
	g.start(down)
	<-down.ended
	if err := down.stop(); model.KindOf(err) != model.KindUnavailable {
		t.Errorf("the removed member ended with %v", err)
	}
}
