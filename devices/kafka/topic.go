package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"banyan/model"
)

// The timestamps with which ListOffsets asks for the ends of a partition.
const (
	newest = -1
	oldest = -2
)

// claimPrefix starts the metadata of this driver's commits: "banyan TOPIC-ID RANDOM".
const claimPrefix = "banyan "

var errIncomplete = errors.New("the broker's answer is incomplete")

// topic asks the cluster about a topic, and about the group's offsets in it.
type topic struct {
	client      *kgo.Client
	name, group string
	id          [16]byte // zero before Kafka 2.8
	partitions  []int32
	leaderless  map[int32]bool
}

// position is the next offset to read, and the leader epoch of the record before it, or -1.
type position struct {
	Offset int64 `json:"o"`
	Epoch  int32 `json:"e"`
}

// commit is a position that the group has stored.
type commit struct {
	position
	claim  string   // the first part of the metadata; see assignment.claim
	owners []string // the other parts: the members that committed, latest first
}

func (d *device) describe(ctx context.Context, client *kgo.Client) (*topic, error) {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &d.topic}}
	answer, err := request.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	if len(answer.Topics) != 1 {
		return nil, errIncomplete
	}

	found := answer.Topics[0]
	if found.ErrorCode == kerr.UnknownTopicOrPartition.Code {
		return nil, model.Errorf(model.KindNotFound, "the topic %s does not exist", d.topic)
	}
	t := &topic{client: client, name: d.topic, group: d.Group, id: found.TopicID, leaderless: map[int32]bool{}}
	for _, p := range found.Partitions {
		t.partitions = append(t.partitions, p.Partition)
		t.leaderless[p.Partition] = p.Leader < 0 || p.ErrorCode == kerr.LeaderNotAvailable.Code
	}
	return t, kerr.ErrorForCode(found.ErrorCode)
}

// ends returns the oldest or newest position of each partition. The newest is before any open
// transaction.
func (t *topic) ends(ctx context.Context, which int64, partitions []int32) (map[int32]position, error) {
	ends := map[int32]position{}
	if len(partitions) == 0 {
		return ends, nil
	}

	answer, err := t.endsRequest(which, partitions).RequestWith(ctx, t.client)
	if err != nil {
		return nil, err
	}

	for _, listed := range answer.Topics {
		for _, p := range listed.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return nil, fmt.Errorf("partition %d: %w", p.Partition, err)
			}
			ends[p.Partition] = position{p.Offset, -1}
		}
	}
	if len(ends) != len(partitions) {
		return nil, errIncomplete
	}
	return ends, nil
}

func (t *topic) endsRequest(which int64, partitions []int32) *kmsg.ListOffsetsRequest {
	asked := kmsg.ListOffsetsRequestTopic{Topic: t.name}
	for _, p := range partitions {
		asked.Partitions = append(asked.Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: p, CurrentLeaderEpoch: -1, Timestamp: which})
	}
	request := kmsg.NewPtrListOffsetsRequest()
	request.IsolationLevel = 1 // read committed
	request.Topics = append(request.Topics, asked)
	return request
}

// commits returns the group's offsets, without those that a deleted topic of the same name has left.
func (t *topic) commits(ctx context.Context) (map[int32]commit, error) {
	asked := kmsg.NewOffsetFetchRequestGroup()
	asked.Group = t.group
	asked.Topics = []kmsg.OffsetFetchRequestGroupTopic{{Topic: t.name, TopicID: t.id, Partitions: t.partitions}}
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Groups = append(request.Groups, asked)
	answer, err := request.RequestWith(ctx, t.client)
	if err != nil {
		return nil, err
	}
	if len(answer.Groups) != 1 {
		return nil, errIncomplete
	}
	if err := kerr.ErrorForCode(answer.Groups[0].ErrorCode); err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, err
	}

	commits := map[int32]commit{}
	for _, listed := range answer.Groups[0].Topics {
		for _, p := range listed.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return nil, fmt.Errorf("partition %d: %w", p.Partition, err)
			}
			c := commit{position: position{p.Offset, p.LeaderEpoch}}
			if p.Metadata != nil && strings.HasPrefix(*p.Metadata, claimPrefix) {
				parts := strings.Split(*p.Metadata, ownerSeparator)
				c.claim, c.owners = parts[0], parts[1:]
			}
			if c.Offset >= 0 && !t.isForeign(c.claim) {
				commits[p.Partition] = c
			}
		}
	}
	return commits, nil
}

func claimOn(topicID [16]byte) string { return fmt.Sprintf("%s%x ", claimPrefix, topicID) }

// isForeign reports whether a commit was certainly made for another topic.
func (t *topic) isForeign(claim string) bool {
	var unknown [16]byte
	namesTopic := strings.HasPrefix(claim, claimPrefix) && !strings.HasPrefix(claim, claimOn(unknown))
	return namesTopic && t.id != unknown && !strings.HasPrefix(claim, claimOn(t.id))
}

// lag returns how many existing offsets the group has not committed, and for how many partitions that
// is unknown because they are offline.
func (t *topic) lag(ctx context.Context) (lag int64, offline int, err error) {
	commits, err := t.commits(ctx)
	if err != nil {
		return 0, 0, err
	}

	timeout := leaderTimeout
	if deadline, limited := ctx.Deadline(); limited { // leave time for the second request, even if one leader does not answer
		timeout = time.Until(deadline) * 3 / 4
	}
	shortCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	first, err := t.onlineEnds(shortCtx, oldest, t.partitions)
	if err != nil {
		return 0, 0, err
	}
	last, err := t.onlineEnds(ctx, newest, slices.Collect(maps.Keys(first)))
	if err != nil {
		return 0, 0, err
	}
	if len(last) == 0 {
		return 0, 0, errAllOffline
	}

	for p, end := range last {
		lag += max(end.Offset-max(commits[p].Offset, first[p].Offset), 0)
	}
	return lag, len(t.partitions) - len(last), nil
}
