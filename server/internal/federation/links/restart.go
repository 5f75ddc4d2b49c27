package links

import (
	"context"
	"encoding/json"
	"time"

	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// DetailRestart is in the detail of a link that is down for a planned restart of either end.
const DetailRestart = "planned restart"

const (
	// The record says by when each link is expected back after this node's own restart.
	spaceRestart = "links-restart"
	keyRestart   = "expected"
	// ownGrace is the grace period after this node's own restart. It allows for the backoff of peers
	// that have been dialling this node while it was down.
	ownGrace = peering.RestartGrace + 15*time.Second
	// storeRestartTimeout keeps a slow disk from delaying the restart.
	storeRestartTimeout = 2 * time.Second
)

// AnnounceRestart tells the peers above and below that the coming stop is planned, so that they raise
// no alert for peering.RestartGrace. After the restart, this node likewise raises none for the links
// that are up now. It blocks for at most four seconds, and the node must then be stopped.
func (l *Links) AnnounceRestart() {
	if err := l.storeExpected(); err != nil {
		l.Log.Warn("storing the planned restart failed; links that are slow to return will raise alerts", "error", err)
	}
	l.Hub.AnnounceRestart(context.Background())
}

// Restarting reports whether a link is down because of a restart: either end has announced one, or
// this node has just started and its providers are still reconnecting.
func (l *Links) Restarting(link string) bool {
	status, _ := l.Hub.Status(link)
	return status.Grace > 0 || status.Returning
}

func isConnected(state peering.State) bool {
	return state == peering.StateUp || state == peering.StatePartial || state == peering.StateIdle
}

// storeExpected stores, for each link, the time by which it should be back after the restart.
func (l *Links) storeExpected() error {
	now, expected := l.Config.Now(), map[string]time.Time{}
	for _, c := range controller.DirectlyBelow(l.Tree, controller.LinksPath) {
		switch status, _ := l.Hub.Status(c.Path.Base()); {
		case isConnected(status.State):
			expected[c.Path.Base()] = now.Add(ownGrace)
		case status.Grace > 0:
			expected[c.Path.Base()] = now.Add(status.Grace)
		}
	}
	value, err := json.Marshal(expected)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(context.Background(), storeRestartTimeout)
	defer cancel()
	_, err = l.Commits.Do(ctx, store.Commit{Changes: []store.Change{store.PutRecord{Space: spaceRestart, Key: keyRestart, Value: value}}})
	return err
}

func (l *Links) loadExpected(ctx context.Context) {
	value, found, err := l.Store.Record(ctx, spaceRestart, keyRestart)
	if found {
		err = json.Unmarshal(value, &l.expected)
	}
	if err != nil {
		l.Log.Warn("reading the planned restart failed", "error", err)
	}
}

// graceAtStart returns what is left of a link's grace period from before this node's start.
func (l *Links) graceAtStart(link string) time.Duration {
	left := l.expected[link].Sub(l.Config.Now())
	if left > ownGrace { // the clock was set back
		return 0
	}
	return max(0, left)
}
