package peering

import (
	"context"
	"strings"
	"sync"
	"time"

	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

// The first few causes of an outage are logged as they change, and later ones at most every causeInterval.
const (
	firstCauses   = 3
	causeInterval = 10 * time.Minute
)

// connectionEnded is the reason given for an outage whose cause is unknown.
const connectionEnded = "the connection has ended"

// outageLog writes to the node's log when a link drops and when it returns.
type outageLog struct {
	mu      sync.Mutex
	stopped <-chan struct{} // closed when the link is stopped on purpose
	up      bool
	dropped model.Time // zero if it has not been up yet
	cause   string     // the last one written
	causes  int        // how many have followed the drop
	causeAt model.Time
}

// stopOn ends logging when ctx ends, so that stopping the link is not logged as an outage.
func (o *outageLog) stopOn(ctx context.Context) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.stopped = ctx.Done()
}

// write logs what has changed. It reads the status itself, so that concurrent calls keep their order.
func (o *outageLog) write(log hclog.Logger, link string, status func() Status, now model.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	select {
	case <-o.stopped:
		return
	default:
	}

	s := status()
	switch s.State {
	case StateUp, StatePartial, StateIdle:
		if !o.up {
			o.logUp(log, link, &s, now)
		}
	case StateConnecting, StateStale, StateRefused:
		o.logDown(log, link, &s, now)
	default: // starting, or connected with a problem in one export
	}
}

func (o *outageLog) logUp(log hclog.Logger, link string, s *Status, now model.Time) {
	about := []any{"link", link, "address", s.Address, "transport", s.Transport}
	if o.dropped != 0 {
		about = append(about, "was_down_for", time.Duration(now-o.dropped).Round(time.Second))
	}
	log.Info("a link is up", about...)
	o.up, o.cause, o.causes = true, "", 0
}

func (o *outageLog) logDown(log hclog.Logger, link string, s *Status, now model.Time) {
	newCause := s.Detail != "" && s.Detail != o.cause && !strings.HasSuffix(s.Detail, connectionEnded)
	due := o.causes < firstCauses || time.Duration(now-o.causeAt) >= causeInterval
	switch {
	case o.up:
		reason := s.Detail
		if reason == "" {
			reason = connectionEnded
		}
		log.Warn("a link is down", "link", link, "state", string(s.State), "reason", reason)
		o.up = false
		o.dropped = now
		o.cause = s.Detail

	case newCause && due && s.State != StateStale: // the reconnect error often differs from the cause of the drop
		log.Warn("a link cannot connect", "link", link, "reason", s.Detail)
		o.cause = s.Detail
		o.causeAt = now
		o.causes = o.causes + 1
	}
}
