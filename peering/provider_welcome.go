package peering

import (
	"time"

	"banyan/internal/fault"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/tree/subscription"
)

// welcome decides how to resume: with a delta if both ends share the same history, or with a full
// comparison if their histories have forked.
func (p *Provider) welcome(hello *linkv1.Hello, now model.Time) error {
	if p.hello != nil {
		return model.Errorf(model.KindInvalid, "received a second hello")
	}
	p.hello = hello
	p.differences.limit = int64(min(hello.GetDifferencesMemory(), maxRemembered))
	if hello.GetReturnsMarks() {
		p.backlog.limit = firstBacklog
	}
	p.heartbeats.negotiateInterval(hello.GetBeatMilliseconds())
	if err := p.interest(hello.GetInterest(), now); err != nil {
		return err
	}
	chain, err := proto.ToChain(hello.GetChain())
	if err != nil {
		return err
	}
	if hello.GetSamples() > maxMarked {
		return model.Errorf(model.KindInvalid, "the consumer claims a sample position that was never sent")
	}
	resume := linkv1.Resume_RESUME_DELTA
	newest := max(hello.GetChanges(), hello.GetNewest())
	common := chain.Common(newest, p.cfg.Chain)
	p.from = hello.GetChanges()
	otherView := hello.GetView() != p.cfg.View.ID && !fault.Planted(fault.ResumeAcrossViews)
	reverted := p.wasReverted(hello, chain)
	if reverted {
		p.cfg.Reverted()
	}
	forked := common < newest || reverted
	switch {
	case newest == 0:
	case otherView,
		p.from+1 < p.cfg.Tree.Horizon(), // tombstones that the consumer needs have expired
		forked,
		p.from == 0, // a follower from 0 would assume that the consumer is empty
		!p.cfg.View.Resumes(p.from),
		newest > p.cfg.Tree.ChangeHead():
		// After a fork the shared history is compared too, since the consumer may have removed some
		// of it on the abandoned branch. A consumer that is ahead of us got its data from this very
		// process, before the machine was rolled back to a snapshot.
		p.from, resume = 0, linkv1.Resume_RESUME_COMPARE
	}
	if fault.Planted(fault.ResumeFromZero) {
		p.from = 0
	}
	if fault.Planted(fault.ResumeSkipsOne) && p.from > 0 {
		p.from++
	}
	sameStream := proto.ToEpoch(hello.GetEpoch()) == p.cfg.Epoch && hello.GetView() == p.cfg.View.ID
	if sameStream && uint(hello.GetBindings()) <= uint(p.cfg.View.Bound()) {
		p.bindings = int(hello.GetBindings())
	}
	p.queue = append(p.queue, &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Welcome{Welcome: &linkv1.Welcome{
		Version: protocolVersion, Node: p.cfg.Node[:], Name: p.cfg.Name, Epoch: proto.FromEpoch(p.cfg.Epoch),
		View: p.cfg.View.ID, Chain: proto.FromChain(p.cfg.Chain), From: p.from, Resume: resume,
		Bindings: uint32(p.bindings), BeatMilliseconds: uint32(p.heartbeats.interval / time.Millisecond),
	}}})
	if resume == linkv1.Resume_RESUME_COMPARE {
		p.known = make(map[model.Path]subscription.Known)
		p.nextMissingCheck = maxBufferedKnown
		return nil
	}
	p.begin(now)
	return nil
}

// begin starts the follower. Within the same epoch, samples resume where the consumer stopped.
// After our restart, it gets everything published since. A consumer with contexts but no reliable
// sample position gets the latest value of each variable. An empty consumer gets each context's
// latest values with its definition.
func (p *Provider) begin(now model.Time) {
	start := subscription.Start{Changes: p.from, Known: p.known, Wake: p.cfg.Wake}
	sameEpoch := proto.ToEpoch(p.hello.GetEpoch()) == p.cfg.Epoch
	switch {
	case max(p.hello.GetChanges(), p.hello.GetNewest()) == 0:
	case p.hello.GetSamples() == 0, sameEpoch && (p.known != nil || p.hello.GetView() != p.cfg.View.ID):
		start.Conflate = true
	case sameEpoch:
		position, known := p.cfg.Marks.resume(p.hello.GetSamples())
		start.Samples, start.Conflate = position, !known
		p.through = position
		if known {
			p.highestMark = p.hello.GetSamples()
		}
	}
	if p.through == 0 {
		p.cfg.Marks.restart()
	}
	p.follower = p.cfg.View.NewFollower(start)
	p.follower.SetInterest(p.wanted, now)
	p.settled = p.follower.Settled()
	p.listing = true
}

const (
	// maxBufferedKnown limits how many no longer visible contexts are buffered while a consumer
	// lists what it has.
	maxBufferedKnown = 20_000
	// maxGone and goneBytes limit the removals in one frame. The removals caused by one consumer
	// frame must fit in fewer frames than are sent before its next frame is read.
	maxGone   = 4096
	goneBytes = proto.MaxFrameBytes / 4
)

// compare processes one chunk of the consumer's list of contexts.
func (p *Provider) compare(known *linkv1.Known, now model.Time) error {
	if p.known == nil || p.follower != nil {
		return model.Errorf(model.KindInvalid, "received a comparison that was not asked for")
	}
	origins, err := readOrigins(known.GetOrigins())
	if err != nil {
		return err
	}
	sameEpoch := proto.ToEpoch(p.hello.GetEpoch()) == p.cfg.Epoch
	for _, c := range known.GetContexts() {
		id, err := origins.id(c.GetOrigin(), c.GetNumber())
		if err != nil {
			return err
		}
		version, err := origins.version(c.GetVersionEpoch(), c.GetVersion())
		if err != nil {
			return err
		}
		path, err := model.ParsePath(c.GetPath())
		if err != nil {
			return err
		}
		k := subscription.Known{ID: id, Version: version, Content: c.GetContent()}
		if sameEpoch { // numbers from an ended epoch may have been reused, and its values are stale anyway
			k.Change = c.GetChange()
		}
		p.known[path] = k
	}
	if len(p.known) > p.nextMissingCheck {
		p.sendMissing()
	}
	if known.GetLast() {
		p.begin(now)
		p.known = nil
	}
	return nil
}

// sendMissing sends removals for the listed contexts that no longer exist, and forgets them. A
// consumer that was away for long may list any number of those. What remains is bounded by the size
// of the view.
func (p *Provider) sendMissing() {
	gone := p.cfg.View.Missing(p.known)
	p.nextMissingCheck = len(p.known) + maxBufferedKnown
	for len(gone) > 0 {
		b := newDeltaBuilder()
		b.delta.Head = 1 // a Head above Through tells the consumer that more follows
		for ; len(gone) > 0 && len(b.delta.Removals) < maxGone && b.bytes < goneBytes; gone = gone[1:] {
			gone[0].Withdrawn = true
			b.remove(&gone[0])
		}
		p.queue = append(p.queue, deltaFrame(b))
	}
}
