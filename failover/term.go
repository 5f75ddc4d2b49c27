package failover

import (
	"context"
	"encoding/json"
	"net"
	"sync"
	"sync/atomic"

	"banyan/model"
	"banyan/store"
	"banyan/store/eventlog"
)

// Term is one leadership of this member. Once it is over, nothing can be committed through it.
type Term struct {
	// Store and Logs are the member's, and stay open after the term.
	Store *store.Store
	Logs  [model.Logs]*eventlog.Log

	group  *Group
	number uint64
	lost   <-chan struct{} // closed when the leadership is over
	stop   func()          // stops the node
	ending <-chan struct{} // closed when the node is to stop

	listeners map[string]*handoff
	ports     sync.Map // the *handoff of each listening device, by address
	serving   atomic.Bool
	dissolved atomic.Bool

	changing sync.Mutex // held while the roster is changed, or a rebuild is begun

	mu          sync.Mutex // guards round, yielding and yieldTo
	round       *round
	roundWanted chan struct{} // capacity 1: a round is waiting to begin
	yielding    bool
	yieldTo     *Member
}

func newTerm(g *Group) *Term {
	t := &Term{Store: g.store, Logs: g.logs, group: g, number: g.raft.CurrentTerm(), listeners: map[string]*handoff{}, roundWanted: make(chan struct{}, 1)}
	g.proposedIn.Store(t.number)
	for name, l := range g.cfg.Listeners {
		t.listeners[name] = newHandoff(l.Addr())
	}
	return t
}

// isCurrent reports whether this member still leads in this term.
func (t *Term) isCurrent() bool {
	return t.group.leads() && t.group.raft.CurrentTerm() == t.number
}

// Listeners returns the node's listeners by name. They get the connections that any member accepts.
func (t *Term) Listeners() map[string]net.Listener {
	listeners := map[string]net.Listener{}
	for name, l := range t.listeners {
		listeners[name] = l
	}
	return listeners
}

// Serving marks the node as ready for connections.
func (t *Term) Serving() {
	t.serving.Store(true)
	t.group.changed.notify()
}

func (t *Term) isServing() bool { return t.serving.Load() && !t.stopping() }

func (t *Term) stopping() bool {
	select {
	case <-t.ending:
		return true
	default:
		return false
	}
}

// accepting returns the listener of a name while the node serves, or nil.
func (t *Term) accepting(name string) *handoff {
	if t == nil || !t.isServing() {
		return nil
	}
	return t.listener(name)
}

// Self is this member.
func (t *Term) Self() Member { return t.group.member }

// Members returns all members, the oldest first. The result must not be changed.
func (t *Term) Members() []Member { return t.group.Roster().Members }

// Changed is closed at the next change of the members. It may also be closed without one.
func (t *Term) Changed() <-chan struct{} { return t.group.changed.next() }

// propose commits an entry, and returns when this member has applied it. After an error the entry
// may or may not be committed, so the node stops: its tree could be behind its files.
func (t *Term) propose(e *entry) (*outcome, error) {
	e.term = t.number
	raw, done := e.marshal(), make(chan *outcome, 1)
	go func() {
		future := t.group.raft.Apply(raw, 0)
		var out *outcome
		if future.Error() == nil {
			out, _ = future.Response().(*outcome)
		}
		done <- out
	}()
	select {
	case out := <-done:
		if out != nil && out.err == nil {
			return out, nil
		}
	case <-t.lost:
	}
	t.stop()
	return nil, errDeposed
}

// changeRoster commits a changed copy of the roster.
func (t *Term) changeRoster(change func(*Roster) error) error {
	t.changing.Lock()
	defer t.changing.Unlock()
	if t.dissolved.Load() {
		return errStopping
	}
	roster := t.group.Roster().clone()
	if err := change(roster); err != nil {
		return err
	}
	raw, err := json.Marshal(roster)
	if err != nil {
		return err
	}
	_, err = t.propose(&entry{kind: entryRoster, items: [][]byte{raw}})
	return err
}

// Share commits a small file of the node's directory. Every member writes it, this one before Share
// returns.
func (t *Term) Share(name string, content []byte) error {
	return t.changeRoster(func(r *Roster) error {
		r.Files[name] = content
		return nil
	})
}

// yield stops the node, so that the leadership can go to the given voter, or to any if to is nil.
func (t *Term) yield(to *Member) {
	t.mu.Lock()
	t.yielding, t.yieldTo = true, to
	t.mu.Unlock()
	t.stop()
}

func (t *Term) successor() (to *Member, asked bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.yieldTo, t.yielding
}

// round is one check of the leadership, shared by all who asked before it began.
type round struct {
	done chan struct{}
	err  error // set before done is closed
}

// Confirm returns nil if this member was still the leader at some moment after the call began.
// What the node reads afterwards includes every write that was confirmed before the call.
//
// It asks a majority for their terms. The Raft library's VerifyLeader is not enough: it counts
// non-voters, and replies to heartbeats that were sent before the call.
func (t *Term) Confirm(ctx context.Context) error {
	t.mu.Lock()
	if t.round == nil {
		t.round = &round{done: make(chan struct{})}
		signal(t.roundWanted)
	}
	r := t.round
	t.mu.Unlock()
	select {
	case <-r.done:
		return r.err
	case <-t.lost:
	case <-ctx.Done():
	}
	return errNoLeader
}

func (t *Term) confirmRounds(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.roundWanted:
		}
		t.mu.Lock()
		r := t.round
		t.round = nil
		t.mu.Unlock()
		if !t.hasMajority(ctx) || !t.isCurrent() {
			r.err = errNoLeader
		}
		close(r.done)
	}
}

func (t *Term) hasMajority(ctx context.Context) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	g := t.group
	servers, roster := g.servers(), g.Roster()
	agrees, asked := make(chan bool, len(servers)), 0
	for id, votes := range servers {
		if m := roster.byID(id); votes && id != g.id && m != nil {
			asked++
			go func() {
				r, err := g.reporters.ask(ctx, g.network, m)
				canVote := err == nil && r.Diverged == "" && !r.Rebuilding
				agrees <- canVote && r.Term <= t.number
			}()
		}
	}
	missing := countVoters(servers) / 2
	for ; missing > 0 && asked > 0; asked-- {
		if <-agrees {
			missing--
		}
	}
	return missing == 0
}
