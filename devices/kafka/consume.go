package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"banyan/devices/internal/consumer"
	"banyan/model"
)

// maxMarked limits the partitions of one batch, so that its mark stays below 64 KiB.
const maxMarked = 1000

var (
	errReplaced = errors.New("the topic was deleted or replaced")
	errBatch    = fmt.Errorf("the compressed batch is damaged, or has more than %d MiB", maxDecompressed>>20)
)

// consume runs until ctx ends or something fails, and returns why.
func (m *member) consume(ctx context.Context) error {
	for {
		fetches := m.client.PollFetches(ctx)
		m.budget.renew()

		m.mu.Lock()
		err := m.storeFetches(ctx, fetches)
		m.ended = m.ended || err != nil
		m.mu.Unlock()
		if err != nil {
			return err
		}
		m.client.AllowRebalance()
	}
}

// storeFetches stores and commits everything that was fetched. After an error, the rest is left to
// the partitions' next owner.
func (m *member) storeFetches(ctx context.Context, fetches kgo.Fetches) error {
	if m.ended || m.assignment == nil {
		return cmp.Or(ctx.Err(), fetches.Err())
	}
	for _, fetch := range fetches {
		for _, t := range fetch.Topics {
			if t.TopicID != [16]byte{} && t.TopicID != m.assignment.id {
				return errReplaced
			}
			for i := range t.Partitions {
				if err := m.storePartition(ctx, &t.Partitions[i]); err != nil {
					return err
				}
			}
		}
	}
	return m.flush(ctx)
}

func (m *member) storePartition(ctx context.Context, p *kgo.FetchPartition) error {
	if len(p.Records) > 0 {
		if err := m.claimLate(ctx, p.Partition, p.Records[0].Offset); err != nil {
			return err
		}
		// The client moves an offset into range by itself if it was assigned before its metadata came.
		m.reportDeleted(p.Partition, min(p.LogStartOffset, p.Records[0].Offset))
	}
	for i, r := range p.Records {
		if !r.Attrs.IsControl() {
			m.add(r)
		}
		if m.batch.Full() || i == len(p.Records)-1 {
			if err := m.advance(ctx, p.Partition, position{r.Offset + 1, r.LeaderEpoch}); err != nil {
				return err
			}
		}
	}
	if p.Err == nil || errors.Is(p.Err, errOverBudget) {
		return nil
	}
	if loss, is := errors.AsType[*kgo.ErrDataLoss](p.Err); is {
		return m.truncated(ctx, loss)
	}

	to, err := m.skipUnreadable(ctx, p.Partition, p.Err)
	if err != nil {
		return err
	}
	m.client.SetOffsets(map[string]map[int32]kgo.EpochOffset{m.topic: {p.Partition: {Offset: to, Epoch: -1}}})
	return m.advance(ctx, p.Partition, position{to, -1})
}

func (m *member) add(r *kgo.Record) {
	record := consumer.Record{Value: r.Value, Time: r.Timestamp, Source: m.topic}
	if m.Metadata {
		record.Fields = metadataOf(r)
	}
	if err := m.batch.Add(&record); err != nil {
		m.batch.Quarantine(fmt.Sprintf("%s, partition %d, offset %d", m.topic, r.Partition, r.Offset), 1, r.Value, err)
	}
}

func metadataOf(r *kgo.Record) []model.Argument {
	fields := []model.Argument{
		{Name: "kafka.partition", Value: model.Int64(int64(r.Partition))}, {Name: "kafka.offset", Value: model.Int64(r.Offset)}, {Name: "kafka.key"},
	}
	switch {
	case len(r.Key) == 0:
		return fields[:2]
	case utf8.Valid(r.Key):
		fields[2].Value = model.String(string(r.Key))
	default:
		fields[2].Value = model.Bytes(r.Key)
	}
	return fields
}

// skipUnreadable reports why a partition cannot be read at its position, and returns the offset at
// which to continue.
func (m *member) skipUnreadable(ctx context.Context, partition int32, problem error) (int64, error) {
	where := fmt.Sprintf("%s, partition %d", m.topic, partition)
	if batch, is := errors.AsType[*kgo.ErrDecompressTooLarge](problem); is {
		m.batch.Quarantine(fmt.Sprintf("%s, offsets %d to %d", where, batch.Offset, batch.NextOffset-1), batch.NextOffset-batch.Offset, nil, errBatch)
		return batch.NextOffset, nil
	}
	if !errors.Is(problem, kerr.OffsetOutOfRange) {
		return 0, problem
	}

	ends, err := m.assignment.ends(ctx, oldest, []int32{partition})
	if err != nil {
		return 0, err
	}
	first := ends[partition].Offset
	next := m.assignment.next[partition].Offset
	m.reportDeleted(partition, first)
	if next > first {
		m.batch.Gap(0, "%s: the group's offset %d is past the end, so the partition is read again from %d", where, next, first)
	}
	return first, nil
}

// truncated reports that the broker has truncated a partition's log. The client has already moved
// back to the new end, and may have returned records from there.
func (m *member) truncated(ctx context.Context, loss *kgo.ErrDataLoss) error {
	m.batch.Gap(0, "%s, partition %d: the broker has lost its records from offset %d on; the group had read up to %d",
		m.topic, loss.Partition, loss.ResetTo, loss.ConsumedTo)

	next, owned := m.assignment.next[loss.Partition]
	if !owned { // the warning goes with the next batch
		return nil
	}
	if next.Offset == loss.ConsumedTo {
		next = position{loss.ResetTo, -1}
	}
	return m.advance(ctx, loss.Partition, next)
}

// reportDeleted reports a gap if a partition's first offset is now after the group's position.
func (m *member) reportDeleted(partition int32, first int64) {
	at, known := m.assignment.next[partition]
	if next := at.Offset; known && next < first {
		m.batch.Gap(first-next, "%s, partition %d: offsets %d to %d were deleted before the group had read them", m.topic, partition, next, first-1)
	}
}

// advance records that the batch has a partition's records up to a position, and flushes the batch
// if it is full.
func (m *member) advance(ctx context.Context, partition int32, to position) error {
	m.pending[partition] = to
	m.assignment.next[partition] = to
	if m.batch.Full() || len(m.pending) == maxMarked {
		return m.flush(ctx)
	}
	return nil
}

// flush stores the batch with its positions, and then commits them.
func (m *member) flush(ctx context.Context) error {
	if ctx.Err() != nil || len(m.pending) == 0 {
		return ctx.Err()
	}
	next := m.mark
	next.Positions = m.pending
	next.Offsets = movedTo(next.Offsets, m.pending)
	next.Batches++
	next.Advance()
	if err := m.batch.Store(ctx, next); err != nil {
		return err
	}
	m.mark, m.pending = next, map[int32]position{}

	ctx, cancel := consumer.Graceful(ctx)
	defer cancel()
	err := m.assignment.commit(ctx, next.Positions, next.Batches)
	m.uncommitted = err != nil
	return err
}
