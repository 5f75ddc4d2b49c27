package audit

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/store"

	"github.com/hashicorp/go-hclog"
)

// Log writes what people did, and tried to do, into the audit log. What a commit does is told by a row in that commit; what a commit cannot do (a
// call, a value for a device, a request that is handed on) by a row before and one after it. What was refused is told as far as a flood lets it.
// What the node does by itself is nobody's act and is not told.
type Log struct {
	commits *controller.Commits
	store   *store.Store
	Now     func() time.Time
	log     hclog.Logger
	flood   flood
	keep    atomic.Pointer[auditKeep]
}

func New(c *controller.Commits, now func() time.Time, log hclog.Logger) *Log {
	a := &Log{commits: c, store: c.Store, Now: now, log: log, flood: flood{now: now}}
	a.keep.Store(&auditKeep{rows: defaultAuditRows, age: defaultAuditAge})
	return a
}

// auditKeep is how much of the log is kept.
type auditKeep struct {
	rows int64
	age  time.Duration
}

// auditEvery is how often counts are written and old rows are looked for; auditWait bounds how long a refusal waits for its row.
const (
	auditEvery = 10 * time.Second
	AuditWait  = 2 * time.Second
)

// Write commits rows, and returns when they are on disk.
func (a *Log) Write(ctx context.Context, rows ...store.Audit) error {
	_, err := a.commits.Do(ctx, store.Commit{Changes: AuditChanges(rows...)})
	return err
}

func AuditChanges(rows ...store.Audit) []store.Change {
	changes := make([]store.Change, len(rows))
	for i, r := range rows {
		changes[i] = r
	}
	return changes
}

// Refused writes a row of what was refused, unless its source has caused too many of them, and never keeps the refusal from being told.
func (a *Log) Refused(ctx context.Context, row store.Audit) {
	if !a.flood.admit(sourceOf(&row)) {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), AuditWait)
	defer cancel()
	if err := a.Write(ctx, row); err != nil {
		a.log.Warn("a refusal could not be recorded", "who", row.Who, "from", row.From, "operation", row.Operation, "path", row.Path, "error", err)
	}
}

// sourceOf is who causes a row: somebody at an address, whatever the port and the session are.
func sourceOf(row *store.Audit) string {
	from, _, _ := strings.Cut(row.From, ",")
	if host, _, err := net.SplitHostPort(from); err == nil {
		from = host
	}
	return row.Who + " from " + from
}

// Run writes counts and forgets old rows, until ctx ends.
func (a *Log) Run(ctx context.Context) error {
	ticker := time.NewTicker(auditEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			a.Tell(ctx)
			a.Trim(ctx)
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), AuditWait)
			defer cancel()
			a.Tell(last)
			return nil
		}
	}
}

// mostCounts bounds the rows that tell of counts at once: what is above is told in one.
const mostCounts = 100

// Tell writes how many refusals were not written one by one.
func (a *Log) Tell(ctx context.Context) {
	var rows []store.Audit
	others := 0
	for _, l := range a.flood.drain() {
		if len(rows) >= mostCounts || l.source == "" {
			others += l.count
			continue
		}
		who, from, _ := strings.Cut(l.source, " from ")
		rows = append(rows, store.Audit{Who: who, From: from, Operation: "flood", What: fmt.Sprintf("%d more were refused and not recorded one by one", l.count), Outcome: OutcomeRefused})
	}
	if others > 0 {
		rows = append(rows, store.Audit{Who: "others", Operation: "flood", What: fmt.Sprintf("%d more were refused and not recorded one by one", others), Outcome: OutcomeRefused})
	}
	if len(rows) == 0 {
		return
	}
	if err := a.Write(ctx, rows...); err != nil {
		a.log.Warn("refusals could not be recorded", "error", err)
	}
}

// Trim forgets rows that are more, or older, than are kept: a bounded number at once, so that nobody waits long behind it.
func (a *Log) Trim(ctx context.Context) {
	for {
		through, err := a.surplus(ctx)
		if err == nil && through > 0 {
			_, err = a.commits.Do(ctx, store.Commit{Class: store.ClassEvents, Changes: []store.Change{store.TrimAudit{Through: through}}})
		}
		if err != nil {
			if ctx.Err() == nil {
				a.log.Error("the audit log could not be trimmed", "error", err)
			}
			return
		}
		if through == 0 {
			return
		}
	}
}

// surplus is the last row to forget now, 0 for none. Each time is a row of its own, so that a few rows too many stay until there are enough.
func (a *Log) surplus(ctx context.Context) (uint64, error) {
	keep, head, trimmed := *a.keep.Load(), a.store.AuditHead().Seq, a.store.AuditTrimmed().Seq
	kept := head - trimmed
	through := uint64(0)
	if most := uint64(keep.rows); kept > most+most/100 {
		through = head - most
	}
	old, err := a.store.AuditBefore(ctx, model.TimeOf(a.Now().Add(-keep.age)), store.MaxAuditTrim)
	if err != nil {
		return 0, err
	}
	through = max(through, old)
	// What makes a node worth investigating is the newest rows: some are kept however old they are.
	through = min(through, trimmed+store.MaxAuditTrim, head-min(head, LeastAuditRows))
	if through <= trimmed+TrimStep {
		return 0, nil
	}
	return through, nil
}

// TrimStep is how many rows are trimmed at least.
const TrimStep = 100

// RecordWait bounds how long the end of a request waits to be recorded, after its caller may have gone.
const RecordWait = 2 * time.Second

// Module registers the audit log with a node.
func (a *Log) Module() controller.Module {
	return controller.Module{Name: "audit", Observe: a.observe, Tasks: []controller.Task{{Name: "audit", Run: a.Run}}}
}
