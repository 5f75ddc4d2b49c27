package tasks

import (
	"context"
	"crypto/sha256"
	"sync"

	"banyan/model"
)

// maxDepth is how often runs may trigger one another in a row. The depth is passed on with whatever a
// script does: in the context of a call, in a field of an event, and in lineage for a queue message.
const maxDepth = 8

// Events of tasks.
const (
	eventDefault = "task"
	eventFailed  = "task_failed"
	fieldRun     = "task_run"
	fieldDepth   = "task_depth" // the depth of a run that the event triggers
)

type depthKey struct{}

// withDepth marks the requests of a script with the depth of the runs that they trigger.
func withDepth(ctx context.Context, depth int) context.Context {
	return context.WithValue(ctx, depthKey{}, depth)
}

// depthOf is 0 unless a script on this node made the request.
func depthOf(ctx context.Context) int {
	depth, _ := ctx.Value(depthKey{}).(int)
	return depth
}

// maxLineage bounds the memory for messages that no task on this node ever takes.
const maxLineage = 20_000

// lineage remembers the depth of the messages that scripts have put. It is keyed by queue and body,
// since a consumer can get a message before its producer learns the ID.
type lineage struct {
	mu     sync.Mutex // guards depths
	depths map[[sha256.Size]byte][]int
	size   int
}

func messageKey(queue model.Path, body string) [sha256.Size]byte {
	return sha256.Sum256([]byte(queue.String() + " " + body))
}

func (l *lineage) remember(queue model.Path, body string, depth int) {
	key := messageKey(queue, body)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.depths == nil || l.size >= maxLineage {
		l.depths, l.size = map[[sha256.Size]byte][]int{}, 0
	}
	l.depths[key] = append(l.depths[key], depth)
	l.size++
}

// take returns and forgets the depth of a message; 0 for one that no script has put.
func (l *lineage) take(queue model.Path, body string) int {
	key := messageKey(queue, body)
	l.mu.Lock()
	defer l.mu.Unlock()
	depths := l.depths[key]
	if len(depths) == 0 {
		return 0
	}
	l.depths[key], l.size = depths[1:], l.size-1
	if len(depths) == 1 {
		delete(l.depths, key)
	}
	return depths[0]
}
