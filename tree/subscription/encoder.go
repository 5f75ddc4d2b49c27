package subscription

import (
	"banyan/proto"
	"banyan/tree"
)

// encoder holds the buffers for building a batch. Encoders belong to the view rather than to
// followers, so the one in use is still in the CPU cache, and idle followers hold no buffers.
type encoder struct {
	columns proto.Samples
	encoded []byte
	joined  tree.Run // see join
	drops   uint64   // value of View.drops when this encoder was taken
}

// maxIdle is how many unused encoders a view keeps.
const maxIdle = 2

// takeEncoder returns an encoder for the caller's exclusive use.
func (v *View) takeEncoder() *encoder {
	v.mu.Lock()
	defer v.mu.Unlock()
	n := len(v.idle)
	if n == 0 {
		return &encoder{drops: v.drops}
	}
	e := v.idle[n-1]
	v.idle[n-1] = nil
	v.idle = v.idle[:n-1]
	return e
}

// releaseEncoder returns an encoder for reuse. It is discarded if contexts were dropped meanwhile,
// because it may still hold their data.
func (v *View) releaseEncoder(e *encoder) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if e.drops == v.drops && len(v.idle) < maxIdle {
		v.idle = append(v.idle, e)
	}
}

// join extends a run that ended at a chunk boundary with the next chunk's samples, up to position
// through. Two batches would cost every follower two frames.
func (e *encoder) join(run *tree.Run, reader *tree.Reader, through uint64) {
	if run.Boxed != nil {
		return
	}
	to := &e.joined // copy: the run's memory is valid only until the next read
	to.Slots = append(to.Slots[:0], run.Slots...)
	to.Bits = append(to.Bits[:0], run.Bits...)
	to.Source = append(to.Source[:0], run.Source...)
	to.Owner = append(to.Owner[:0], run.Owner...)
	to.Quality = append(to.Quality[:0], run.Quality...)
	if next, ok := reader.Next(); ok && !next.Lapped && next.Boxed == nil {
		n := min(len(next.Slots), int(through-run.Next))
		to.Slots = append(to.Slots, next.Slots[:n]...)
		to.Bits = append(to.Bits, next.Bits[:n]...)
		to.Source = append(to.Source, next.Source[:n]...)
		to.Owner = append(to.Owner, next.Owner[:n]...)
		to.Quality = append(to.Quality, next.Quality[:n]...)
		run.Next += uint64(n)
	} else if ok {
		reader.Unread(&next)
	}
	reader.UnreadFrom(run.Next)
	run.Slots = to.Slots
	run.Bits = to.Bits
	run.Source = to.Source
	run.Owner = to.Owner
	run.Quality = to.Quality
}
