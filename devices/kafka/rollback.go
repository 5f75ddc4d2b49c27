package kafka

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

const (
	// maxOwners is how many of a partition's latest owners its commit names.
	maxOwners = 16
	// maxTracked is how many partitions' offsets fit into a mark, besides the positions of a batch.
	maxTracked = 128
	// ownerSeparator precedes each owner in a commit's metadata: "CLAIM;MEMBER=BATCHES;...".
	ownerSeparator = ";"
)

// ownerPrefix starts a member's entry among the owners.
func ownerPrefix(instance string) string {
	sum := sha256.Sum256([]byte(instance))
	return fmt.Sprintf("%x=", sum[:6])
}

// otherOwners returns the commit's owners, except the one with prefix, as the tail of the metadata
// for the next commit.
func (c commit) otherOwners(prefix string) string {
	others := []string{""}
	for _, owner := range c.owners {
		if len(others) < maxOwners && !strings.HasPrefix(owner, prefix) {
			others = append(others, owner)
		}
	}
	return strings.Join(others, ownerSeparator)
}

// committedBatches returns how many batches the group knows a member to have stored.
func committedBatches(commits map[int32]commit, instance string) (highest uint64) {
	prefix := ownerPrefix(instance)
	for _, c := range commits {
		for _, owner := range c.owners {
			if count, own := strings.CutPrefix(owner, prefix); own {
				batches, _ := strconv.ParseUint(count, 10, 63) // 0 proves nothing
				highest = max(highest, batches)
			}
		}
	}
	return highest
}

// checkRollback records a warning if this node has lost batches that it had committed, for example
// because a backup was restored.
func (m *member) checkRollback(ctx context.Context, t *topic, commits map[int32]commit) error {
	batches := committedBatches(commits, m.mark.Instance)
	restored := m.restoreID != "" && m.restoreID != m.mark.Restore
	if !restored && batches <= m.mark.Batches {
		return nil
	}

	if from := m.readSince(t, commits); from != "" {
		m.batch.RolledBack(m.topic, m.mark.Progress, from)
	}
	next := m.mark
	next.Restore, next.Batches = m.restoreID, max(batches, next.Batches)
	return m.storeMark(ctx, next)
}

// checkRepeats records a warning if another member has taken over partitions whose last batch this
// node had stored and not committed. That member cannot know of the batch.
func (m *member) checkRepeats(t *topic, commits map[int32]commit) {
	if committedBatches(commits, m.mark.Instance) >= m.mark.Batches || t.isForeign(m.mark.Claim) {
		return
	}
	var ends []string
	for _, p := range slices.Sorted(maps.Keys(m.mark.Positions)) {
		if c, known := commits[p]; known && c.claim != m.mark.Claim && len(ends) < maxTracked {
			ends = append(ends, fmt.Sprintf("partition %d, offset %d", p, m.mark.Positions[p].Offset-1))
		}
	}
	if len(ends) > 0 {
		m.batch.Repeated(m.topic, m.mark.Progress, strings.Join(ends, "; "))
	}
}

// readSince describes what the group has read since the mark, or returns "" if it has not moved.
func (m *member) readSince(t *topic, commits map[int32]commit) string {
	tracked := len(m.mark.Offsets) > 0 && m.mark.Started == m.subscription() && !t.isForeign(m.mark.Claim)
	switch {
	case len(commits) == 0: // it reads everything anyway
		return ""
	case !tracked && m.mark.Stored == 0:
		return "the oldest record"
	case !tracked:
		return "that time, less the lag that it had then"
	}

	var ranges []string
	for _, p := range slices.Sorted(slices.Values(t.partitions)) {
		var first int64
		if p >= 0 && int(p) < len(m.mark.Offsets) {
			first = m.mark.Offsets[p]
		}
		if end := commits[p].Offset; end > first {
			ranges = append(ranges, fmt.Sprintf("partition %d, offsets %d to %d", p, first, end-1))
		}
	}
	if len(ranges) > maxTracked {
		ranges = append(ranges[:maxTracked], "the other partitions' start")
	}
	return strings.Join(ranges, "; ")
}

// offsetsOf lists the commits by partition, or returns nil if there are too many.
func offsetsOf(t *topic, commits map[int32]commit) []int64 {
	if len(t.partitions) > maxTracked {
		return nil
	}
	all := make([]int64, len(t.partitions))
	for p := range all {
		all[p] = commits[int32(p)].Offset
	}
	return all
}

// movedTo returns a copy of a list of offsets by partition, updated with positions.
func movedTo(all []int64, positions map[int32]position) []int64 {
	all = slices.Clone(all)
	for p := range all {
		if at, moved := positions[int32(p)]; moved {
			all[p] = at.Offset
		}
	}
	return all
}
