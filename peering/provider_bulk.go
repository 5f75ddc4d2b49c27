package peering

import (
	"time"

	"banyan/model"
	"banyan/proto/linkv1"
)

// AskBulk requests the bulk connection for traffic other than the listing, such as a backup. It
// returns false if the session has not started or has failed.
func (p *Provider) AskBulk() bool {
	if p.follower == nil || p.failed != nil {
		return false
	}
	p.queue = append(p.queue, &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_WantBulk{WantBulk: &linkv1.WantBulk{}}})
	return true
}

// HoldBulk records whether a frame is waiting for the bulk stream. No other is built meanwhile.
func (p *Provider) HoldBulk(hold bool, now model.Time) {
	p.bulkAccepted = p.bulkAccepted || p.bulkWaiting && !hold
	p.bulkWaiting, p.bulkMoved = hold, now
}

// ImpatientForBulk reports whether the bulk stream has accepted nothing within timeout of being
// requested. If the stream started and then stalls for six times as long, the session fails.
func (p *Provider) ImpatientForBulk(now model.Time, timeout time.Duration) bool {
	if p.bulkAccepted && p.onBulk() && time.Duration(now-p.bulkMoved) > 6*timeout {
		p.BulkEnded()
	}
	return p.bulkWaiting && !p.bulkAccepted && time.Duration(now-p.bulkRequestedAt) > timeout
}

// onBulk reports whether data sent on the bulk stream may still be in flight.
func (p *Provider) onBulk() bool {
	if !p.bulkAccepted {
		return false
	}
	return p.bulk || p.bulkWaiting || p.follower.Acknowledged() < p.bulkThrough
}

// BulkEnded reports that the bulk stream has broken. Data in flight may be lost, in which case the
// session fails and the next one resumes from what was acknowledged.
func (p *Provider) BulkEnded() {
	if p.follower != nil && p.onBulk() {
		p.failed = model.Errorf(model.KindUnavailable, "the bulk connection broke during the initial transfer")
	}
}

// GiveUpBulk moves the listing to the urgent stream; the caller sends the waiting frame first. The
// bulk stream must not have accepted any frame.
func (p *Provider) GiveUpBulk() {
	p.bulk = false
	p.bulkWaiting = false
	p.bulkThrough = 0
	p.schemas[0] = make(map[model.SchemaHash]bool)
}
