package peering

import (
	"sync/atomic"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// Sent bounds the numbers that one consumer has been sent in this epoch, over all its links and
// exports. A machine that is reverted to a snapshot of its memory keeps its epoch, and uses its numbers
// again for other data. That shows when a consumer presents a number beyond these bounds, which do not
// advance while it is disconnected.
type Sent struct {
	change, mark atomic.Uint64
}

func raise(bound *atomic.Uint64, to uint64) {
	for at := bound.Load(); at < to && !bound.CompareAndSwap(at, to); {
		at = bound.Load()
	}
}

// sentTo returns the bounds of a consumer.
func (h *Hub) sentTo(consumer model.NodeID) *Sent {
	stored, _ := h.sent.LoadOrStore(consumer, &Sent{})
	sent, _ := stored.(*Sent)
	return sent
}

// noteSent raises the bounds to cover a frame that is about to be sent.
func (p *Provider) noteSent() {
	if p.cfg.Sent == nil {
		return
	}
	raise(&p.cfg.Sent.change, p.cfg.Tree.ChangeHead())
	raise(&p.cfg.Sent.mark, p.cfg.Marks.highest())
}

// wasReverted reports whether a consumer has data of this epoch that this node has never sent to it.
// chain is the consumer's, which is empty after an interrupted comparison.
func (p *Provider) wasReverted(hello *linkv1.Hello, chain model.Chain) bool {
	sameEpoch := proto.ToEpoch(hello.GetEpoch()) == p.cfg.Epoch && chain.Last().Epoch == p.cfg.Epoch
	if !sameEpoch || p.cfg.Sent == nil {
		return false
	}
	return max(hello.GetChanges(), hello.GetNewest()) > p.cfg.Sent.change.Load() || hello.GetSamples() > p.cfg.Sent.mark.Load()
}
