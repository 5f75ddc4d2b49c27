// Package standby decides whether a site is cut off from the node that has given it a standby route. It
// sends no notifications: package notify does.
//
// The site sees only its own link. Each relay on the way therefore reports on the link above it, whenever
// that changes. A link that was never reported counts as down, so a relay that cannot report causes a
// page and not a silence. Heartbeats from the top would need no relay's help, but would cost every idle
// link traffic, and could tell a planned restart from a cut only by waiting longer than any restart.
package standby

import (
	"encoding/json"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
)

// The settings and the function of a route that concern standby.
const (
	SettingAfter = "standby_after"
	SettingWay   = "standby_way"

	FunctionReport = "report_link"
	ParameterUp    = "up"
	ParameterName  = "name"
)

// Way is the chain of nodes over which a request from the top reaches a site.
type Way struct {
	Link  string   `json:"link"`  // of the site
	Nodes []string `json:"nodes"` // from the top to the site's peer, each named as the node below it does
}

// WayOf returns the way by which a caller has come over a link.
func WayOf(who access.Principal) Way {
	w := Way{Link: who.Link}
	for _, hop := range who.Chain.Hops {
		w.Nodes = append(w.Nodes, hop.Node)
	}
	return w
}

// ParseWay reads what String returns.
func ParseWay(text string) (w Way, err error) {
	err = json.Unmarshal([]byte(text), &w)
	if err != nil || len(w.Nodes) == 0 || len(w.Nodes) > access.MaxHops {
		return Way{}, model.Errorf(model.KindInvalid, "it names no way to a node above")
	}
	return w, nil
}

func (w Way) String() string {
	encoded, _ := json.Marshal(w) // names always encode
	return string(encoded)
}

// Top returns the name of the node that is to be reached.
func (w Way) Top() string { return w.Nodes[0] }

// Above returns the consumer of the relay that is distance links above the site.
func (w Way) Above(distance int) (consumer string, isRelay bool) {
	if distance < 1 || distance >= len(w.Nodes) {
		return "", false
	}
	return w.Nodes[len(w.Nodes)-1-distance], true
}

// Renamed returns the way with another name for the consumer of a relay whose report was accepted.
func (w Way) Renamed(relay access.Principal, consumer string) Way {
	w.Nodes = slices.Clone(w.Nodes)
	w.Nodes[len(w.Nodes)-1-len(relay.Chain.Hops)] = consumer
	return w
}

// Link is the state of a link to a consumer.
type Link uint8

// The states of a link.
const (
	Down Link = iota
	Restarting
	Up
)

// Watch is what a site knows of a way. Its exported fields are stored, because a relay reports only
// changes.
type Watch struct {
	Way Way `json:"way"`
	// Open has the bit 1<<n set if the relay n links above has reported its link as up.
	Open uint32 `json:"open"`

	lostAt time.Time // zero while the top is reachable
}

// Report records a relay's report on its link. It refuses users, and nodes that are not on the way.
// The site's own peer is identified by its link, whatever it is called now.
func (w *Watch) Report(by access.Principal, up bool) error {
	callerWay := WayOf(by)
	distance := len(callerWay.Nodes)
	_, isRelay := w.Way.Above(distance)
	onTheWay := isRelay && callerWay.Link == w.Way.Link && slices.Equal(callerWay.Nodes[:distance-1], w.Way.Nodes[len(w.Way.Nodes)-distance:len(w.Way.Nodes)-1])
	if !onTheWay || by.Chain.Person.Name != "" {
		return model.Errorf(model.KindDenied, "only the relays on the route's way report their links")
	}

	w.Open &^= 1 << distance
	if up {
		w.Open |= 1 << distance
	}
	return nil
}

// Observe takes the state of the site's own link, and returns how long the top has been
// unreachable. A planned restart neither starts nor ends that time.
func (w *Watch) Observe(own Link, now time.Time) time.Duration {
	allRelays := uint32(1)<<len(w.Way.Nodes) - 2
	switch {
	case own == Up && w.Open == allRelays:
		w.lostAt = time.Time{}
	case w.lostAt.IsZero() && own != Restarting, w.lostAt.After(now):
		w.lostAt = now
	}

	if w.lostAt.IsZero() {
		return 0
	}
	return now.Sub(w.lostAt)
}
