package consumer

import (
	"context"
	"fmt"
	"time"

	"banyan/model"
)

// LastRestore returns the ID of the node's latest restore from a backup, if that backup had the device
// whose Stream was given ctx. Otherwise it returns "".
type LastRestore func(ctx context.Context) string

// ID calls the function, which is nil where there is no node.
func (last LastRestore) ID(ctx context.Context) string {
	if last == nil {
		return ""
	}
	return last(ctx)
}

// Progress is the part of a mark that detects when a node has lost events that it had acknowledged.
type Progress struct {
	Restore string     `json:"restore"` // the ID of the latest restore that has been handled
	Stored  model.Time `json:"stored"`  // when the last batch was stored; 0 if the log has none
}

// Advance notes that a batch is being stored.
func (p *Progress) Advance() { p.Stored = model.TimeOf(time.Now()) }

// Repeated adds a warning that the group reads the last batch of a mark again. where locates its end.
func (b *Batch) Repeated(source string, last Progress, where string) {
	b.append(warning(eventRepeated, fmt.Sprintf("%s: the batch that this node stored at %s was never confirmed, so the group stores it again. It ends at %s", source, last.Stored, where)))
}

// RolledBack adds a warning that the node has gone back to a mark. from says what to read again.
func (b *Batch) RolledBack(source string, to Progress, from string) {
	missing := "all events that it had stored"
	if to.Stored != 0 {
		missing = "the events that it stored after " + to.Stored.String()
	}
	b.Gap(0, "%s: this node was restored from a backup or a copy, so %s may be missing. To get them back, have the group read again from %s", source, missing, from)
}
