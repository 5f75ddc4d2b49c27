package kafka

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"banyan/devices/internal/consumer"
	"banyan/internal/backoff"
)

var commitBackoff = backoff.Policy{First: 50 * time.Millisecond, Max: time.Second}

// assignment is a member's partitions in one generation of its group.
type assignment struct {
	*topic
	member, instance string
	generation       int32
	claim            string             // a unique ID that starts the metadata of this assignment's commits
	inherited        map[int32]commit   // the group's commits when the assignment began
	next             map[int32]position // the next position to read in each partition
}

type offsets = map[string]map[int32]kgo.Offset

// assign decides where newly assigned partitions are read from, and commits that under a new claim.
func (m *member) assign(ctx context.Context, assigned offsets) (offsets, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ended {
		return nil, context.Canceled
	}
	ctx, release := consumer.Graceful(ctx) // the next rebalance should find the mark committed
	defer release()
	ctx, cancel := context.WithTimeout(ctx, consumer.RequestTimeout)
	defer cancel()

	t, commits, err := m.inspect(ctx)
	if err != nil {
		return nil, err
	}
	m.checkRepeats(t, commits)
	a := &assignment{topic: t, inherited: commits, instance: m.mark.Instance, claim: claimOn(t.id) + rand.Text()}
	a.member, a.generation = m.client.GroupMetadata()
	if a.next, err = m.resume(ctx, t, commits, slices.Collect(maps.Keys(assigned[m.topic]))); err != nil {
		return nil, err
	}
	if err := a.commit(ctx, a.next, m.mark.Batches); err != nil {
		return nil, err
	}
	m.assignment, m.uncommitted = a, false
	m.mark.Started = m.subscription()
	m.mark.Claim = a.claim
	m.mark.Positions = nil
	m.mark.Offsets = movedTo(offsetsOf(t, commits), a.next)
	if err := m.storeMark(ctx, m.mark); err != nil {
		return nil, err
	}

	for p := range assigned[m.topic] {
		assigned[m.topic][p] = a.startOf(p)
	}
	m.setAssigned(len(assigned[m.topic]))
	m.reportAssigned(m.publish)
	return assigned, nil
}

// inspect returns the topic and the group's commits, after checking them for a rollback of this node.
func (m *member) inspect(ctx context.Context) (*topic, map[int32]commit, error) {
	t, err := m.describe(ctx, m.client)
	if err != nil {
		return nil, nil, err
	}
	commits, err := t.commits(ctx)
	if err != nil {
		return nil, nil, err
	}
	return t, commits, m.checkRollback(ctx, t, commits)
}

// storeMark stores a mark from a callback of the client. A failure ends the run.
func (m *member) storeMark(ctx context.Context, next mark) error {
	if err := m.batch.Store(context.WithoutCancel(ctx), next); err != nil {
		m.ended = true
		m.fail(err)
		return err
	}
	m.mark = next
	return nil
}

func (d *device) subscription() string { return d.topic + " " + d.Group }

// resume returns the positions to commit for newly assigned partitions. It omits partitions that are
// offline and have never been read.
func (m *member) resume(ctx context.Context, t *topic, commits map[int32]commit, partitions []int32) (map[int32]position, error) {
	if slices.ContainsFunc(partitions, func(p int32) bool { return !slices.Contains(t.partitions, p) }) {
		return nil, errIncomplete // this broker has not heard of a new partition yet
	}

	started := m.mark.Started == m.subscription()
	if m.StartNow && !started && len(commits) == 0 {
		// Commit the ends of the other members' partitions too, so that a partition without a commit is
		// always a new one. An offline partition counts as new, since its current end is unknown.
		online := t.withLeader(t.partitions)
		if len(online) == 0 {
			return nil, errAllOffline
		}
		return t.ends(ctx, newest, online)
	}

	positions := map[int32]position{}
	var unread []int32
	for _, p := range partitions {
		committed, known := commits[p]
		stored, marked := m.mark.Positions[p]
		switch {
		case !known:
			unread = append(unread, p)
		case marked && committed.claim == m.mark.Claim: // nobody else has committed since
			positions[p] = stored
		default:
			positions[p] = committed.position
		}
	}
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	first, err := t.onlineEnds(ctx, oldest, unread)
	if err != nil {
		return nil, err
	}
	maps.Copy(positions, first)

	if started && t.isForeign(m.mark.Claim) {
		m.batch.Gap(0, "the topic %s was replaced: records that the old one had left are not read", m.topic)
	}
	return positions, nil
}

// commit stores positions at the group's coordinator, which refuses once the generation is over.
func (a *assignment) commit(ctx context.Context, positions map[int32]position, batches uint64) error {
	if len(positions) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, consumer.RequestTimeout)
	defer cancel()
	for failures := 1; ; failures++ {
		err := a.commitOnce(ctx, positions, batches)
		if err == nil {
			return nil
		}
		topicIsGone := errors.Is(err, kerr.UnknownTopicID) || errors.Is(err, kerr.UnknownTopicOrPartition)
		if topicIsGone || !kerr.IsRetriable(err) || !commitBackoff.Wait(ctx, failures) {
			return fmt.Errorf("committing offsets: %w", err)
		}
	}
}

func (a *assignment) commitOnce(ctx context.Context, positions map[int32]position, batches uint64) error {
	asked := kmsg.OffsetCommitRequestTopic{Topic: a.name, TopicID: a.id}
	prefix := ownerPrefix(a.instance)
	own := fmt.Sprint(a.claim, ownerSeparator, prefix, batches)
	for p, at := range positions {
		metadata := own + a.inherited[p].otherOwners(prefix)
		asked.Partitions = append(asked.Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: p, Offset: at.Offset, LeaderEpoch: at.Epoch, Metadata: &metadata})
	}
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.Generation = a.group, a.generation
	request.MemberID, request.InstanceID = a.member, &a.instance
	request.Topics = append(request.Topics, asked)
	answer, err := request.RequestWith(ctx, a.client)
	if err != nil {
		return err
	}

	answered := 0
	for _, listed := range answer.Topics {
		for _, p := range listed.Partitions {
			err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
			answered++
		}
	}
	if err == nil && answered != len(positions) {
		return errIncomplete
	}
	return err
}
