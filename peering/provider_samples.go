package peering

import (
	"encoding/binary"

	"banyan/follow"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// passed returns an empty batch, which only says that everything up to a mark has been sent.
func (p *Provider) passed(number uint64, err error) (Out, bool) {
	if err != nil {
		p.failed = err
		return Out{}, false
	}
	p.reached = max(p.reached, number)
	return Out{Raw: proto.AppendLiveSamples(nil, nil, number, 0)}, true
}

// nextSettled returns a frame with the consumer's new resume point: the change number that it has
// acknowledged and for which the latest samples have been sent.
func (p *Provider) nextSettled() (Out, bool) {
	settled := p.follower.Settled()
	if settled <= p.settled || p.batch != nil {
		return Out{}, false
	}
	p.settled = settled
	return Out{Frame: &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Beat{Beat: &linkv1.Beat{
		Lanes: []*linkv1.Lane{{Kind: linkv1.LaneKind_LANE_KIND_CHANGES, Applied: settled}},
	}}}}, true
}

// nextSamples returns the next frame of samples, preceded by any bindings that they need.
func (p *Provider) nextSamples(now model.Time) (Out, bool) {
	if p.pass > 0 && p.batch == nil {
		number := p.pass
		p.pass, p.through = 0, max(p.through, p.passAt)
		return p.passed(number, nil)
	}
	p.follower.SplitLatest(p.backlog.perFrame())
	for p.batch == nil {
		batch, some := p.follower.Samples()
		if !some {
			p.differences.paused = false
			if p.reach == 0 || p.follower.SamplesThrough() < p.urged {
				return Out{}, false
			}
			number := p.reach
			p.reach, p.through = 0, max(p.through, p.urged)
			return p.passed(number, nil)
		}
		if batch.Samples > 0 || batch.Stop {
			p.told = batch
			p.batch = &p.told
		}
	}
	if list := p.cfg.View.Bindings(p.bindings, chunkBindings); len(list) > 0 {
		frame, told := bindingsFrame(p.bindings, list)
		p.bindings += told
		return Out{Frame: &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Bindings{Bindings: frame}}}, true
	}
	batch := p.told
	p.batch, p.told = nil, follow.Batch{}
	number, err := p.cfg.Marks.through(batch.Through, batch.Stop)
	if err != nil {
		return p.passed(0, err)
	}
	p.through, p.reached = max(p.through, batch.Through), max(p.reached, number)
	p.backlog.add(batch.Work())

	var out Out
	if out.Batch = p.differences.encode(&batch, now); out.Batch != nil {
		out.Raw = proto.AppendDifferencesHead(p.head(), len(out.Batch), number, uint64(batch.Conflated))
	} else {
		out = Out{Raw: proto.AppendLiveHead(p.head(), len(batch.Encoded), number, uint64(batch.Conflated)), Batch: batch.Encoded}
	}
	nothingOwed := p.reach == 0 && len(p.queue) == 0 && !p.backlog.needsMark()
	out.Last = nothingOwed && p.follower.Through() && p.follower.Settled() <= p.settled
	return out, true
}

// liveHead is the maximum size of a sample frame's header: three tags and four numbers.
const liveHead = 3 + 2*binary.MaxVarintLen32 + 2*binary.MaxVarintLen64 + 1

// head returns a buffer for a sample frame's header. Buffers cannot be reused, since gRPC does not
// say when they have been sent, so they are allocated several at a time.
func (p *Provider) head() []byte {
	if cap(p.heads)-len(p.heads) < liveHead {
		p.heads = make([]byte, 0, 16*liveHead)
	}
	at := len(p.heads)
	p.heads = p.heads[:at+liveHead]
	return p.heads[at:at:len(p.heads)]
}
