package failover

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/store/eventlog"

	"github.com/hashicorp/raft"
)

// report is the status that a member sends about itself.
type report struct {
	Term    uint64 `json:"term"`
	Last    uint64 `json:"last"`    // last index in its log
	Applied uint64 `json:"applied"` // last applied index
	Copied  uint64 `json:"copied"`  // the last term in which it copied all files
	Voter   bool   `json:"voter"`
	Leader  bool   `json:"leader"`
	Version string `json:"version"`
	// Ports are the addresses at which it listens for devices.
	Ports []string `json:"ports,omitempty"`

	// An older release sends none of the following.
	Compares   bool               `json:"compares,omitempty"` // always true
	Serving    bool               `json:"serving,omitempty"`  // it runs the node
	Voters     []raft.ServerID    `json:"voters,omitempty"`
	Disk       time.Duration      `json:"disk,omitempty"` // how long its last write took, or has taken so far
	Hung       bool               `json:"hung,omitempty"`
	Resigned   int                `json:"resigned,omitempty"`  // how often it has resigned recently
	Diverged   string             `json:"diverged,omitempty"`  // how it differs from the cluster
	Unchecked  bool               `json:"unchecked,omitempty"` // see Group.checked
	Rebuilding bool               `json:"rebuilding,omitempty"`
	Damaged    bool               `json:"damaged,omitempty"` // it cannot read some of its events or settings
	Unsound    bool               `json:"unsound,omitempty"` // it has damaged settings
	Events     []eventlog.Holding `json:"events,omitempty"`  // by model.Log
	Digest     *digest            `json:"digest,omitempty"`
	Witnessed  uint64             `json:"witnessed,omitempty"` // the highest index that it knows to be committed
	Compared   uint64             `json:"compared,omitempty"`  // see Group.compared
	CopyAge    time.Duration      `json:"copy_age,omitempty"`  // see copyAge

	// Paths is nil from older releases, and soon after a start.
	Paths *pathReport `json:"paths,omitempty"`
}

// report returns this member's status. It must not wait for the disk.
func (g *Group) report() report {
	waiting, took := g.disk.delay()
	t, events := g.term.Load(), *g.holdings.Load()
	r := report{
		Term: g.raft.CurrentTerm(), Last: g.raft.LastIndex(), Applied: g.raft.AppliedIndex(), Copied: g.copied.Load(),
		Leader: g.leaderID() == g.id, Version: g.cfg.Version, Ports: g.ports.addresses(),
		Compares: true, Serving: t != nil && t.isServing(), Disk: max(waiting, took), Hung: waiting >= g.cfg.HungAfter,
		Unchecked: !g.historyChecked.Load(),
		Resigned:  g.resignations.recent(), Rebuilding: g.rebuilding.Load(), Digest: g.digests.last.Load(),
		Damaged: hasLost(events) || g.unsound.Load(), Unsound: g.unsound.Load(), Events: events, Paths: g.paths.report(),
		Witnessed: g.witnessed.Load(), Compared: g.compared.Load(), CopyAge: g.copyAge.get(),
	}
	for id, votes := range g.servers() {
		if votes {
			r.Voters = append(r.Voters, id)
			r.Voter = r.Voter || id == g.id
		}
	}
	if d := g.diverged.Load(); d != nil {
		r.Diverged = d.Reason
	}
	return r
}

func (r *report) state() string {
	switch {
	case r == nil:
		return StateDown
	case r.Hung:
		return StateDiskHung
	case r.Rebuilding:
		return StateRebuilding
	case r.Diverged != "":
		return StateDiverged
	}
	return StateUp
}

func (g *Group) serveReports(conn net.Conn) error {
	for {
		if _, err := readFrame(conn, 0); err != nil {
			return err
		}
		if err := send(conn, g.report()); err != nil {
			return err
		}
	}
}

const reportTimeout = 2 * time.Second

// reporters holds one connection to each member, for reports.
type reporters struct {
	conns sync.Map // by key: a chan *memberConn of capacity 1, empty while the connection is in use
}

// ask returns a report that the member made after the call began.
func (r *reporters) ask(ctx context.Context, n *network, m *Member) (answer report, err error) {
	fresh := make(chan *memberConn, 1)
	fresh <- nil
	stored, _ := r.conns.LoadOrStore(m.Key, fresh)
	slot, _ := stored.(chan *memberConn)
	var conn *memberConn
	select {
	case conn = <-slot:
	case <-ctx.Done():
		return answer, ctx.Err()
	}
	defer func() { slot <- conn }()
	// An exchange is finished even if nobody waits for it any more, so that the connection survives.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reportTimeout)
	defer cancel()
	deadline, _ := ctx.Deadline()
	for range 2 { // a stored connection may be to a process that has ended
		if conn == nil {
			if conn, _, err = n.call(ctx, m, &request{Kind: kindReport}); err != nil {
				return answer, err
			}
		}
		if err = errors.Join(conn.SetDeadline(deadline), writeFrame(conn, nil)); err == nil {
			err = receive(conn, &answer)
		}
		if err == nil {
			return answer, nil
		}
		_ = conn.Close()
		conn = nil
	}
	return answer, err
}

// askAll asks all members at once. The report of one that does not answer is nil.
func (r *reporters) askAll(ctx context.Context, n *network, members []Member) []*report {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	reports := make([]*report, len(members))
	var asking sync.WaitGroup
	for i := range members {
		asking.Go(func() {
			if answer, err := r.ask(ctx, n, &members[i]); err == nil {
				reports[i] = &answer
			}
		})
	}
	asking.Wait()
	return reports
}

// askMembers asks the other members, and adds this one's report whether or not it can reach its
// own address.
func (g *Group) askMembers(ctx context.Context) (members []Member, reports []*report) {
	members = g.Roster().Members
	self := slices.IndexFunc(members, func(m Member) bool { return m.id() == g.id })
	if self < 0 { // it was removed, and is about to stop
		return members, g.reporters.askAll(ctx, g.network, members)
	}
	reports = g.reporters.askAll(ctx, g.network, slices.Delete(slices.Clone(members), self, self+1))
	return members, slices.Insert(reports, self, new(g.report()))
}

// askFrom asks all members with the key in a member's directory, whether or not that member runs.
func askFrom(ctx context.Context, dir string, dial func(context.Context, string) (net.Conn, error)) (*Roster, []*report, error) {
	n, roster, err := networkOf(dir, dial)
	if err != nil {
		return nil, nil, err
	}
	defer n.close()
	return roster, (&reporters{}).askAll(ctx, n, roster.Members), nil
}

// networkOf returns the network and the roster of the member in a directory.
func networkOf(dir string, dial func(context.Context, string) (net.Conn, error)) (*network, *Roster, error) {
	self, roster, err := loadMembership(dir)
	if err != nil {
		return nil, nil, err
	}
	n, err := newNetwork(&self, 0, dial)
	if err != nil {
		return nil, nil, err
	}
	n.addresses, err = loadAddresses(dir, func() *Roster { return roster })
	return n, roster, err
}

// watchEvery is the interval of the periodic checks of the other members.
const watchEvery = time.Second

// watchMembers collects the members' reports until ctx ends, and checks this member's digest against
// theirs.
func (g *Group) watchMembers(ctx context.Context) {
	for backoff.Sleep(ctx, watchEvery) {
		members, reports := g.askMembers(ctx)
		seen := map[string]*report{}
		for i := range members {
			seen[members[i].Key] = reports[i]
		}
		g.lastReports.Store(&seen)
		g.witness(reports)
		g.checkDigest(members, reports)
	}
}

// lastReport returns what a member said when it was last asked, or nil if it did not answer.
func (g *Group) lastReport(m *Member) *report {
	if m.id() == g.id {
		return new(g.report())
	}
	if seen := g.lastReports.Load(); seen != nil {
		return (*seen)[m.Key]
	}
	return nil
}
