package failover

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"

	"github.com/hashicorp/raft"
)

// Followers exchange nothing that matters until the leader fails, so a firewall between them would
// show only then. Each member therefore checks its network path to every other one, and reports it.

const (
	pathEvery = 2 * time.Second
	// A path is missing when its checks have failed for missingAfter, and at least minFailures times:
	// a single check also fails when this process is paused.
	missingAfter = 10 * time.Second
	minFailures  = 2
	// restoredAfter is how many checks in a row must succeed before a missing path counts again.
	restoredAfter = 3
	// pathsSettleAfter is how long a member reports no paths after its start. By then, the others have
	// withdrawn what they found while it was down.
	pathsSettleAfter = connectTimeout + (restoredAfter+2)*pathEvery
)

// pathReport is what a member has found out about its paths to the others.
type pathReport struct {
	// Missing are the members that it cannot connect to, whether they run or not.
	Missing []raft.ServerID `json:"missing,omitempty"`
	// Reached are the members that answered its last check with a pathReport of their own.
	Reached []raft.ServerID `json:"reached,omitempty"`
}

// pathCheck is the outcome of one check.
type pathCheck struct {
	began, ended time.Time
	err          error
	settled      bool // the answer had a pathReport
}

// pathState is the state of the path to one member. The zero value is a path that works.
type pathState struct {
	missing      bool
	reached      bool // see pathReport.Reached
	failures     int  // in a row
	successes    int  // in a row
	failingSince time.Time
}

// after returns the state that follows a check.
func (p pathState) after(c pathCheck) pathState {
	if c.err == nil {
		successes := min(p.successes+1, restoredAfter)
		return pathState{missing: p.missing && successes < restoredAfter, reached: c.settled, successes: successes}
	}

	next := pathState{failures: p.failures + 1, failingSince: p.failingSince}
	if p.failures == 0 {
		next.failingSince = c.began
	}
	lasting := next.failures >= minFailures && c.ended.Sub(next.failingSince) >= missingAfter
	next.missing = p.missing || lasting
	return next
}

// paths holds the states of one member's paths.
type paths struct {
	mu       sync.Mutex // guards the following
	started  time.Time  // zero until run is called
	states   map[raft.ServerID]pathState
	checking map[raft.ServerID]bool
}

// pathChecker is what paths needs of a member.
type pathChecker interface {
	otherMembers() []Member
	// checkPath returns the report of a member, over a new connection.
	checkPath(ctx context.Context, to *Member) (report, error)
	// pathChanged is called with the last error when a path goes missing, and with nil when it is back.
	pathChanged(to *Member, err error)
}

// run checks the paths until ctx ends. A member that does not answer delays no other's checks.
func (p *paths) run(ctx context.Context, via pathChecker) {
	p.mu.Lock()
	p.started = time.Now()
	p.states = map[raft.ServerID]pathState{}
	p.checking = map[raft.ServerID]bool{}
	p.mu.Unlock()

	var checks sync.WaitGroup
	defer checks.Wait()
	for backoff.Sleep(ctx, pathEvery) {
		for _, m := range p.begin(via.otherMembers()) {
			checks.Go(func() {
				began := time.Now()
				answer, err := via.checkPath(ctx, &m)
				check := pathCheck{began: began, ended: time.Now(), err: err, settled: answer.Paths != nil}
				if ctx.Err() == nil && p.end(m.id(), check) {
					via.pathChanged(&m, err)
				}
			})
		}
	}
}

// begin forgets removed members, and returns those whose last check has ended.
func (p *paths) begin(members []Member) (due []Member) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.states, func(id raft.ServerID, _ pathState) bool {
		return !slices.ContainsFunc(members, func(m Member) bool { return m.id() == id })
	})
	for _, m := range members {
		if !p.checking[m.id()] {
			p.checking[m.id()] = true
			due = append(due, m)
		}
	}
	return due
}

// end records a check, and reports whether the path has gone missing or come back.
func (p *paths) end(to raft.ServerID, c pathCheck) (changed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.checking, to)
	before := p.states[to]
	p.states[to] = before.after(c)
	return p.states[to].missing != before.missing
}

func (p *paths) isMissing(to raft.ServerID) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.states[to].missing
}

// report is nil for pathsSettleAfter after the start.
func (p *paths) report() *pathReport {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.started.IsZero() || time.Since(p.started) < pathsSettleAfter {
		return nil
	}

	r := &pathReport{}
	for _, id := range slices.Sorted(maps.Keys(p.states)) {
		if state := p.states[id]; state.missing {
			r.Missing = append(r.Missing, id)
		} else if state.reached {
			r.Reached = append(r.Reached, id)
		}
	}
	return r
}

func (g *Group) watchPaths(ctx context.Context) { g.paths.run(ctx, g) }

func (g *Group) otherMembers() []Member {
	return slices.DeleteFunc(slices.Clone(g.Roster().Members), func(m Member) bool { return m.id() == g.id })
}

// checkPath opens a new connection, as a candidate in an election does. The connection that reporters
// hold open proves nothing: a stateful firewall keeps it alive after a new rule.
func (g *Group) checkPath(ctx context.Context, to *Member) (answer report, err error) {
	deadline := time.Now().Add(connectTimeout)
	conn, _, err := g.network.call(ctx, to, &request{Kind: kindReport})
	if err != nil {
		return answer, err
	}
	defer conn.Close()

	if err := errors.Join(conn.SetDeadline(deadline), writeFrame(conn, nil)); err != nil {
		return answer, err
	}
	err = receive(conn, &answer)
	return answer, err
}

func (g *Group) pathChanged(to *Member, err error) {
	if err != nil {
		g.log.Warn("this member cannot reach another", "other", to.Name, "error", err)
		return
	}
	g.log.Info("this member reaches another again", "other", to.Name)
}
