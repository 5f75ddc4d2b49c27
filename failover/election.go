package failover

import (
	"context"
	"time"

	"banyan/internal/backoff"

	"github.com/hashicorp/raft"
)

// watchLeader starts an election as soon as the leader has been silent for the timeout. By itself,
// the Raft library checks at random intervals and takes up to three times as long. Members start an
// eighth of the timeout apart, so that they do not split the vote.
func (g *Group) watchLeader(ctx context.Context) {
	timeout := g.Roster().Timeout
	for wait := timeout; backoff.Sleep(ctx, wait); {
		wait = timeout
		leader := g.leader()
		if leader == nil || g.raft.State() != raft.Follower {
			continue
		}
		silent := min(time.Since(g.raft.LastContact()), g.transport.sinceHeartbeat())
		if left := timeout + time.Duration(g.electionOrder(leader))*timeout/8 - silent; left > 0 {
			wait = left
			continue
		}
		// The library checks at once when its timeout is shortened.
		for _, d := range []time.Duration{timeout + 1, timeout} {
			if err := g.reload(func(c *raft.ReloadableConfig) { c.HeartbeatTimeout, c.ElectionTimeout = d, d }); err != nil {
				g.log.Warn("the election was not started early", "error", err)
			}
		}
	}
}

// electionOrder returns the number of followers, standbys excepted, that joined before this one.
func (g *Group) electionOrder(leader *Member) (order int) {
	for _, m := range g.Roster().Members {
		if m.Number < g.member.Number && m.Number != leader.Number && !m.Standby {
			order++
		}
	}
	return order
}

// reload changes the library's options while it runs.
func (g *Group) reload(change func(*raft.ReloadableConfig)) error {
	g.reloading.Lock()
	defer g.reloading.Unlock()
	options := g.raft.ReloadableConfig()
	change(&options)
	return g.raft.ReloadConfig(options)
}
