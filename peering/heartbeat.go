package peering

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/proto/linkv1"
)

// heartbeats is the heartbeat state of one end of a link. Each heartbeat has a number, which the
// peer echoes at once. The link is up only while our newest echoed heartbeat was sent less than two
// intervals ago: an echo proves both directions, whereas a received heartbeat proves only one.
type heartbeats struct {
	interval  time.Duration
	piggyback bool              // piggyback our heartbeats on the echoes we send
	clock     func() model.Time // wall clock; nil to use the monotonic time passed in
	next      uint64            // number of the next heartbeat
	sent      []sentHeartbeat   // not yet echoed, oldest first
	echoed    model.Time        // send time of the newest echoed heartbeat; 0 if none
	lag       time.Duration     // round-trip time of the most recently echoed heartbeat
	heard     uint64            // newest heartbeat number received
	heardAt   model.Time
	skew      time.Duration // how far the peer's clock is ahead of ours
	due       model.Time
	lanes     map[linkv1.LaneKind]*laneProgress
}

type sentHeartbeat struct {
	number uint64
	at     model.Time
}

// laneProgress tracks one lane of a session, that is, its stream of changes or of samples.
// Heartbeats announce each lane's head (newest position). The lane is stalled if it has made no
// progress towards an announced head for two intervals.
type laneProgress struct {
	head      uint64 // newest announced head
	applied   uint64
	target    uint64          // the announced head when the current stall check began
	since     model.Time      // when the stall check began, or when it last saw progress
	announced []announcedHead // heads not yet applied, oldest first
}

// announcedHead is a lane's head and the time it was announced.
type announcedHead struct {
	head uint64
	at   model.Time
}

// maxAnnouncedHeads limits the heads remembered per lane. Beyond it, the lag reported for the
// newest heads is approximate.
const maxAnnouncedHeads = 64

// maxHeartbeatInterval caps the heartbeat interval. An outage is detected after two intervals.
const maxHeartbeatInterval = 5 * time.Minute

// negotiateInterval raises the heartbeat interval to at least what the peer asks for.
func (b *heartbeats) negotiateInterval(milliseconds uint32) {
	b.interval = max(b.interval, min(maxHeartbeatInterval, time.Duration(milliseconds)*time.Millisecond))
}

func newHeartbeats(interval time.Duration) *heartbeats {
	return &heartbeats{interval: interval, next: 1, lanes: make(map[linkv1.LaneKind]*laneProgress)}
}

// wallTime returns this node's wall-clock time. Timeouts use monotonic time instead, so that
// setting the clock cannot take a link down or keep a dead one up.
func (b *heartbeats) wallTime(now model.Time) model.Time {
	if b.clock == nil {
		return now
	}
	return b.clock()
}

// up reports whether the link is confirmed to work in both directions.
func (b *heartbeats) up(now model.Time) bool {
	return b.echoed != 0 && time.Duration(now-b.echoed) < 2*b.interval
}

// downAt returns when the link counts as down unless another echo arrives.
func (b *heartbeats) downAt() model.Time { return b.echoed + model.Time(2*b.interval) }

// tick returns a heartbeat if one is due.
func (b *heartbeats) tick(now model.Time) *linkv1.Beat {
	if now < b.due {
		return nil
	}
	b.due = now + model.Time(b.interval)
	if b.piggyback {
		b.due += model.Time(b.interval / 4) // by then the peer's heartbeat should have come
	}
	beat := &linkv1.Beat{Number: b.next, Echo: b.heard, Clock: int64(b.wallTime(now))}
	b.sent = append(b.sent, sentHeartbeat{b.next, now})
	if len(b.sent) > 64 {
		b.sent = b.sent[1:]
	}
	b.next++
	return beat
}

// answer replaces an outgoing echo with our own heartbeat if one is due soon. A heartbeat carries
// the echo too, so three messages prove both directions instead of four.
func (b *heartbeats) answer(echo *linkv1.Beat, now model.Time) *linkv1.Beat {
	if !b.piggyback || now < b.due-model.Time(b.interval/2) {
		return echo
	}
	b.due = 0
	return b.tick(now)
}

// receive processes the peer's heartbeat and returns the echo to send, if any.
func (b *heartbeats) receive(beat *linkv1.Beat, now model.Time) *linkv1.Beat {
	for len(b.sent) > 0 && b.sent[0].number <= beat.GetEcho() {
		if b.sent[0].number == beat.GetEcho() {
			b.echoed = b.sent[0].at
			b.lag = time.Duration(now - b.echoed)
		}
		b.sent = b.sent[1:]
	}
	if beat.GetNumber() <= b.heard {
		return nil
	}
	b.heard, b.heardAt = beat.GetNumber(), b.wallTime(now)
	if beat.GetClock() != 0 {
		b.skew = time.Duration(model.Time(beat.GetClock())-b.wallTime(now)) + b.lag/2 // transit took about half a round trip
	}
	return &linkv1.Beat{Echo: b.heard, Clock: int64(b.wallTime(now))}
}

// isKnownLane reports whether kind is a valid lane. No state is stored for lanes that a peer invents.
func isKnownLane(kind linkv1.LaneKind) bool {
	return kind == linkv1.LaneKind_LANE_KIND_CHANGES || kind == linkv1.LaneKind_LANE_KIND_SAMPLES
}

// announce records a head that a lane must reach.
func (b *heartbeats) announce(kind linkv1.LaneKind, head uint64, now model.Time) {
	if !isKnownLane(kind) {
		return
	}
	l := b.lanes[kind]
	if l == nil {
		l = &laneProgress{}
		b.lanes[kind] = l
	}
	l.head = max(l.head, head)
	newest := len(l.announced) == 0 || l.announced[len(l.announced)-1].head < head
	if l.applied < head && newest && len(l.announced) < maxAnnouncedHeads {
		l.announced = append(l.announced, announcedHead{head, now})
	}
	if l.applied >= l.target {
		l.target, l.since = l.head, now
	}
}

// recordProgress records the position up to which a lane has been applied.
func (b *heartbeats) recordProgress(kind linkv1.LaneKind, applied uint64, now model.Time) {
	l := b.lanes[kind]
	if l == nil {
		l = &laneProgress{}
		b.lanes[kind] = l
	}
	if applied > l.applied {
		if kind == linkv1.LaneKind_LANE_KIND_CHANGES {
			b.extendSampleDeadline(l, now)
		}
		l.applied, l.since = applied, now
		l.announced = slices.DeleteFunc(l.announced, func(t announcedHead) bool { return t.head <= applied })
		if l.applied >= l.target {
			l.target = l.head
		}
	}
}

// extendSampleDeadline restarts the stall check of the samples while changes that were announced an
// interval ago are still arriving. Otherwise the samples would count as stalled the moment a long
// listing ends.
func (b *heartbeats) extendSampleDeadline(changes *laneProgress, now model.Time) {
	samples := b.lanes[linkv1.LaneKind_LANE_KIND_SAMPLES]
	if samples != nil && len(changes.announced) > 0 && time.Duration(now-changes.announced[0].at) >= b.interval {
		samples.since = now
	}
}

// behind returns, for each lane, how long its oldest unapplied head has been outstanding. Lanes
// that are up to date are omitted.
func (b *heartbeats) behind(now model.Time) (lags []LaneLag) {
	for _, kind := range []linkv1.LaneKind{linkv1.LaneKind_LANE_KIND_CHANGES, linkv1.LaneKind_LANE_KIND_SAMPLES} {
		if l := b.lanes[kind]; l != nil && len(l.announced) > 0 {
			lags = append(lags, LaneLag{kind, time.Duration(now - l.announced[0].at)})
		}
	}
	return lags
}

// idleUntil returns the earliest time at which a heartbeat is due or a lane could stall.
func (b *heartbeats) idleUntil() model.Time {
	until := b.due
	for _, l := range b.lanes {
		if l.applied < l.target {
			until = min(until, l.since+model.Time(2*b.interval))
		}
	}
	return until
}

// stalled returns a lane that has outstanding data but makes no progress. Samples wait for their
// definitions, so they do not count as stalled while changes are still arriving.
func (b *heartbeats) stalled(now model.Time) (linkv1.LaneKind, bool) {
	for _, kind := range []linkv1.LaneKind{linkv1.LaneKind_LANE_KIND_CHANGES, linkv1.LaneKind_LANE_KIND_SAMPLES} {
		l := b.lanes[kind]
		if l == nil || l.applied >= l.target {
			continue
		}
		if time.Duration(now-l.since) >= 2*b.interval {
			return kind, true
		}
		if kind == linkv1.LaneKind_LANE_KIND_CHANGES {
			break
		}
	}
	return 0, false
}
