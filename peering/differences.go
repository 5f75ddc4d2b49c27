package peering

import (
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/delta"
	"banyan/tree/subscription"
)

const (
	// The delta encoding of a session uses at most maxRemembered bytes at each end. A mount offers
	// 1/rememberedShare of its memory limit for it. A numeric variable takes 13.5 bytes.
	maxRemembered   = 64 << 20
	rememberedShare = 16

	// reviewEvery is how often the encoder may be reset, to drop the values of removed contexts. It
	// is reset only if most of its state is unused, because the next poll is then sent in full,
	// which can saturate a slow connection.
	reviewEvery = time.Hour

	// Above 200,000 samples a second, a link is short of CPU time rather than of bandwidth. It then
	// gets plain batches, which sessions share. floodAfter is the burst that is tolerated.
	floodSpacing = 5 * time.Microsecond
	floodAfter   = 3 * time.Second
)

// differences decides which batches of a session are delta-encoded against the previous values, and
// encodes those. Plain batches in between do not affect the encoder's state.
type differences struct {
	limit   int64 // memory limit in bytes; 0 if the consumer accepts only plain batches
	encoder delta.Encoder
	columns proto.Samples

	reviewAt  model.Time // next check for a reset; 0 while the encoder is empty
	paused    bool       // batches that were built before a withdrawal may still come
	busyUntil model.Time // a leaky bucket of the samples sent
}

// encode returns a batch as differences, or nil if it must be sent as it is.
func (d *differences) encode(batch *subscription.Batch, now model.Time) []byte {
	if d.limit == 0 || d.paused || d.flooded(batch.Samples, now) {
		return nil
	}
	if len(batch.Encoded) == 0 || len(batch.Encoded) > delta.MaxValueBytes || d.columns.Decode(batch.Encoded) != nil {
		return nil
	}
	defer d.columns.Reset()

	encoded := make([]byte, 0, 32+2*batch.Samples)
	if now >= d.reviewAt {
		if d.encoder.MostlyUnused() { // also true while it is empty
			encoded = d.encoder.AppendReset(encoded, d.limit)
		}
		d.reviewAt = now + model.Time(reviewEvery)
	}
	return d.encoder.Append(encoded, &d.columns)
}

// flooded adds samples to the leaky bucket, and reports whether the rate is too high to encode.
func (d *differences) flooded(samples int, now model.Time) bool {
	backlog := max(0, time.Duration(d.busyUntil-now)) + time.Duration(samples)*floodSpacing
	d.busyUntil = now + model.Time(min(backlog, 2*floodAfter))
	return backlog > floodAfter
}

// nextReset returns, once after a withdrawal, the frame that erases the values at both ends.
func (d *differences) nextReset() (Out, bool) {
	if !d.paused || d.reviewAt == 0 {
		return Out{}, false
	}
	d.reviewAt = 0
	encoded := d.encoder.AppendReset(nil, 0)
	return Out{Raw: proto.AppendDifferencesHead(nil, len(encoded), 0, 0), Batch: encoded}, true
}

// receiveSamples decodes a frame's batch and publishes it.
func (c *Consumer) receiveSamples(raw *proto.RawFrame, plain []byte, through uint64) (err error) {
	b := spareBuffers.Get().(*sampleBuffers)
	if len(plain) > 0 {
		err = b.columns.Decode(plain)
	} else {
		err = c.decoder.Decode(&b.columns, raw.Differences())
	}
	if err != nil {
		return err // the buffers are dropped, since it is not known how much of them to erase
	}

	defer b.release()
	return c.mirror.publish(b, through)
}
