package failover

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/store"
	"banyan/store/eventlog"
)

// The leader asks for a digest by committing an empty group of commits, which older versions treat
// as a no-op. Each member then checksums its database as of that entry, in the background. Digests
// are compared only at the same entry, so a slow member never seems to differ.

// digest holds the checksums of a member's content as of one entry.
type digest struct {
	Index uint64            `json:"index"`
	Sums  map[string]uint64 `json:"sums,omitempty"` // by kind of row; nil until they are computed
}

// digester computes one digest at a time. Only Apply starts one.
type digester struct {
	last   atomic.Pointer[digest]
	cancel context.CancelFunc
	work   sync.WaitGroup

	scrubbed [model.Logs]model.EventKey // where scrubEvents goes on
}

func (d *digester) stop() {
	if d.cancel != nil {
		d.cancel()
	}
	d.work.Wait()
}

// startDigest must be called right after the entry was applied. A digest that is still being
// computed is left to finish, so that a slow member completes some.
func (r *replica) startDigest(index uint64) {
	d := &r.digests
	if last := d.last.Load(); last != nil && last.Sums == nil {
		return
	}
	d.stop()
	d.last.Store(nil)
	events := map[string]uint64{}
	for kind := range model.Logs {
		p := r.progress[kind].Load()
		if p.Index > index {
			return // the file was copied from the leader at a later entry
		}
		events[kind.String()] = p.Number ^ p.Random
	}

	snapshot, err := r.store.Snapshot()
	if err != nil {
		r.failIfCorrupt(err)
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	d.cancel = cancel
	d.last.Store(&digest{Index: index})
	d.work.Go(func() {
		sums, err := snapshot.Digest(ctx)
		_ = snapshot.Close()       // it was only read
		if r.verifySettings(ctx) { // it differs, but is repaired without waiting for an administrator
			clear(sums)
		}
		if damaged := r.checkDatabase(ctx); damaged != nil {
			r.fail(damaged)
		} else if err != nil {
			r.failIfCorrupt(err)
			d.last.Store(nil)
		} else {
			maps.Copy(sums, events)
			r.scrubEvents(ctx)
			d.last.Store(&digest{Index: index, Sums: sums})
		}
	})
}

// scrubPages is how many pages of 1,000 events of each log a member verifies with each digest.
const scrubPages = 100

// scrubEvents reads the next events of each log, and begins again at its end. Events are not in the
// digest, because each member drops them at its own moment. Instead, reading verifies the checksums
// that they got from the replicated entry, and a member whose files fail them counts as damaged.
func (r *replica) scrubEvents(ctx context.Context) {
	for kind, log := range r.logs {
		after := &r.digests.scrubbed[kind]
		for range scrubPages {
			page, err := log.Read(ctx, eventlog.Query{After: *after})
			if err != nil || !page.Full {
				*after = 0
				break
			}
			*after = page.Reached
		}
	}
}

func (r *replica) failIfCorrupt(err error) {
	if store.IsCorrupt(err) {
		r.failOnFile(err)
	}
}

// minDigestInterval is the shortest time between two digests. It also delays a new leader's first
// digest until the failover is over.
const minDigestInterval = 5 * time.Second

// requestDigests asks for a digest at intervals, and soon after a member has started.
func (t *Term) requestDigests(ctx context.Context) {
	g := t.group
	pause := backoff.Policy{First: min(minDigestInterval, g.cfg.DigestEvery), Max: g.cfg.DigestEvery}
	for asked, inARow := time.Now(), 0; pause.Wait(ctx, inARow+1); {
		members := g.Roster().Members
		started := slices.ContainsFunc(members, func(m Member) bool {
			r := g.lastReport(&m)
			ready := r.state() == StateUp && r.Compares && r.Copied == t.number
			return (ready || m.id() == g.id) && r.Digest == nil
		})
		if len(members) < 2 || !started && time.Since(asked) < g.cfg.DigestEvery {
			inARow = 0
			continue
		}
		if _, err := t.propose(&entry{kind: entryCommits}); err != nil {
			return
		}
		// Back off, in case a member never manages to compute one.
		asked, inARow = time.Now(), inARow+1
	}
}

// compareDigests returns the kinds of rows in which two members differ, and whether they can be
// compared at all. Different versions cannot, since one may have migrated its rows.
func compareDigests(a, b *report) (differing []string, comparable bool) {
	for _, r := range []*report{a, b} {
		hasSums := r != nil && r.Digest != nil && r.Digest.Sums != nil
		if !hasSums || r.Diverged != "" {
			return nil, false
		}
	}
	if a.Digest.Index != b.Digest.Index || a.Version != b.Version {
		return nil, false
	}
	for kind, sum := range a.Digest.Sums {
		if other, has := b.Digest.Sums[kind]; has && other != sum {
			differing = append(differing, kind)
		}
	}
	slices.Sort(differing)
	return differing, true
}

// hasMajorityDigest reports whether a majority of the voters has the digest of r.
func hasMajorityDigest(r *report, reports []*report, votes func(int) bool) bool {
	voters, agreeing := 0, 0
	for i, other := range reports {
		if votes(i) {
			voters++
			if differing, comparable := compareDigests(r, other); comparable && len(differing) == 0 {
				agreeing++
			}
		}
	}
	return agreeing > voters/2
}

// isDisputed reports whether a member differs from another, without a majority on its own side.
func isDisputed(r *report, reports []*report, votes func(int) bool) bool {
	return slices.ContainsFunc(reports, func(other *report) bool {
		differing, _ := compareDigests(r, other)
		return len(differing) > 0
	}) && !hasMajorityDigest(r, reports, votes)
}

// checkDigest marks this member as diverged, even if it is the leader, when a majority of the voters
// agrees on other content.
func (g *Group) checkDigest(members []Member, reports []*report) {
	own, servers := g.report(), g.servers()
	for _, other := range reports {
		differing, _ := compareDigests(&own, other)
		if len(differing) > 0 && hasMajorityDigest(other, reports, func(i int) bool { return servers[members[i].id()] }) {
			g.diverge("the majority has other data of the kinds " + strings.Join(differing, ", "))
			return
		}
	}
}
