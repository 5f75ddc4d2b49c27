package peering

import (
	"encoding/binary"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/tree/subscription"
)

// markFrame returns an empty batch, which only says that everything up to a mark has been sent.
func (p *Provider) markFrame(number uint64, err error) (Out, bool) {
	if err != nil {
		p.failed = err
		return Out{}, false
	}
	p.highestMark = max(p.highestMark, number)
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
	if p.pendingMark > 0 && p.batch == nil {
		number := p.pendingMark
		p.pendingMark, p.through = 0, max(p.through, p.pendingMarkAt)
		return p.markFrame(number, nil)
	}
	p.follower.SplitLatest(p.backlog.perFrame())
	for p.batch == nil {
		batch, ok := p.follower.Samples()
		if !ok {
			p.differences.paused = false
			if p.announcedMark == 0 || p.follower.SamplesThrough() < p.announcedHead {
				return Out{}, false
			}
			number := p.announcedMark
			p.announcedMark, p.through = 0, max(p.through, p.announcedHead)
			return p.markFrame(number, nil)
		}
		if batch.Samples > 0 || batch.Stop {
			p.batchStorage = batch
			p.batch = &p.batchStorage
		}
	}
	if list := p.cfg.View.Bindings(p.bindings, chunkBindings); len(list) > 0 {
		frame, count := bindingsFrame(p.bindings, list)
		p.bindings += count
		return Out{Frame: &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Bindings{Bindings: frame}}}, true
	}
	batch := p.batchStorage
	p.batch, p.batchStorage = nil, subscription.Batch{}
	number, err := p.cfg.Marks.numberThrough(batch.Through, batch.Stop)
	if err != nil {
		return p.markFrame(0, err)
	}
	p.through = max(p.through, batch.Through)
	p.highestMark = max(p.highestMark, number)
	p.backlog.add(batch.Work())

	var out Out
	if out.Batch = p.differences.encode(&batch, now); out.Batch != nil {
		out.Raw = proto.AppendDifferencesHead(p.headerBuffer(), len(out.Batch), number, uint64(batch.Conflated))
	} else {
		out = Out{Raw: proto.AppendLiveHead(p.headerBuffer(), len(batch.Encoded), number, uint64(batch.Conflated)), Batch: batch.Encoded}
	}
	nothingOwed := p.announcedMark == 0 && len(p.queue) == 0 && !p.backlog.needsMark()
	out.Last = nothingOwed && p.follower.Through() && p.follower.Settled() <= p.settled
	return out, true
}

// maxSampleHeader is the maximum size of a sample frame's header: three tags and four numbers.
const maxSampleHeader = 3 + 2*binary.MaxVarintLen32 + 2*binary.MaxVarintLen64 + 1

// headerBuffer returns a buffer for a sample frame's header. Buffers cannot be reused, since gRPC
// does not say when they have been sent, so they are allocated several at a time.
func (p *Provider) headerBuffer() []byte {
	if cap(p.headers)-len(p.headers) < maxSampleHeader {
		p.headers = make([]byte, 0, 16*maxSampleHeader)
	}
	at := len(p.headers)
	p.headers = p.headers[:at+maxSampleHeader]
	return p.headers[at:at:len(p.headers)]
}
