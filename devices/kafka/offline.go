package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"banyan/devices/profiles"
)

// leaderTimeout is how long a partition's silent leader may delay the start of the others.
const leaderTimeout = 5 * time.Second

var errAllOffline = errors.New("all partitions are offline: they have no leader, or it cannot be reached at its advertised address")

var offlineCheck = profiles.DeviceCheck{
	Name: "partitions-offline", Variable: "offline_partitions", Critical: profiles.At(1), Delay: 30 * time.Second,
	Message:     "{device}: {value} partitions are offline; the others are being read",
	Description: "They have no leader, or this node cannot reach it. Bring their brokers back; reading resumes by itself.",
}

// Checks adds offline partitions to the checks of all streams.
func (d *device) Checks() (_ []profiles.DeviceCheck, known bool) {
	shared, known := d.Device.Checks()
	return append(slices.Clip(shared), offlineCheck), known
}

// withLeader returns those of the partitions that had a leader when the topic was described.
func (t *topic) withLeader(partitions []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(partitions), func(p int32) bool { return t.leaderless[p] })
}

// onlineEnds is ends without the partitions that are offline.
func (t *topic) onlineEnds(ctx context.Context, which int64, partitions []int32) (map[int32]position, error) {
	ends := map[int32]position{}
	if partitions = t.withLeader(partitions); len(partitions) == 0 {
		return ends, nil
	}

	for _, shard := range t.client.RequestSharded(ctx, t.endsRequest(which, partitions)) {
		if isPermanent(shard.Err) {
			return nil, shard.Err
		}
		answer, _ := shard.Resp.(*kmsg.ListOffsetsResponse)
		if answer == nil || len(answer.Topics) != 1 {
			continue
		}
		for _, p := range answer.Topics[0].Partitions {
			switch err := kerr.ErrorForCode(p.ErrorCode); {
			case err == nil:
				ends[p.Partition] = position{p.Offset, -1}
			case isPermanent(err):
				return nil, fmt.Errorf("partition %d: %w", p.Partition, err)
			}
		}
	}
	return ends, nil
}

// isPermanent reports whether err is a refusal by the broker, such as a missing right, and not an
// outage.
func isPermanent(err error) bool {
	refusal, is := errors.AsType[*kerr.Error](err)
	return is && !refusal.Retriable
}

// startOf returns where the client begins to read a partition. A partition that is offline and was
// never read has no position yet; the client finds its start when it comes back online.
func (a *assignment) startOf(partition int32) kgo.Offset {
	at, known := a.next[partition]
	if !known {
		return kgo.NewOffset().AtStart()
	}
	return kgo.NewOffset().At(at.Offset).WithEpoch(at.Epoch)
}

// claimLate commits the start of a partition that had no position at assignment, before its first
// records are stored. Without that commit, the mark would not be valid after a crash.
func (m *member) claimLate(ctx context.Context, partition int32, first int64) error {
	if _, known := m.assignment.next[partition]; known {
		return nil
	}
	start := position{first, -1}
	m.assignment.next[partition] = start
	return m.assignment.commit(ctx, map[int32]position{partition: start}, m.mark.Batches)
}
