package audit

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"

	"github.com/hashicorp/go-hclog"
)

// Log records in the audit log what users did or attempted. A commit carries its own audit row.
// Other actions, such as calls, writes to devices and forwarded requests, get one row before and
// one after. Refusals are recorded up to a rate limit. The node's own actions are not recorded.
type Log struct {
	// Replaced returns what the change of each row has replaced. It must be set before Read is called.
	Replaced func(ctx context.Context, by access.Principal, rows []store.AuditRow) ([]string, error)

	commits *controller.Commits
	store   *store.Store
	Now     func() time.Time
	log     hclog.Logger
	flood   floodLimiter
	keep    atomic.Pointer[retention]
}

// New returns an audit log with the default retention.
func New(c *controller.Commits, now func() time.Time, log hclog.Logger) *Log {
	a := &Log{commits: c, store: c.Store, Now: now, log: log, flood: floodLimiter{now: now}}
	a.keep.Store(&retention{rows: defaultAuditRows, age: defaultAuditAge})
	return a
}

// retention is the audit log's retention.
type retention struct {
	rows int64
	age  time.Duration
}

// auditEvery is how often suppressed refusals are summarized and old rows trimmed. AuditWait is the
// longest that a refusal waits for its row to be written.
const (
	auditEvery = 10 * time.Second
	AuditWait  = 2 * time.Second
)

// Write commits rows and returns once they are on disk.
func (a *Log) Write(ctx context.Context, rows ...store.Audit) error {
	_, err := a.commits.Do(ctx, store.Commit{Changes: AuditChanges(rows...)})
	return err
}

// AuditChanges converts rows to changes, so that they can be committed with what they record.
func AuditChanges(rows ...store.Audit) []store.Change {
	changes := make([]store.Change, len(rows))
	for i, r := range rows {
		changes[i] = r
	}
	return changes
}

// Refused records a refusal, unless its source has exceeded the rate limit. A failure to record it
// is only logged, so the caller can still send the refusal.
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

// sourceOf returns a row's rate limit key: the user and IP address, without port or session.
func sourceOf(row *store.Audit) string {
	from, _, _ := strings.Cut(row.From, ",")
	if host, _, err := net.SplitHostPort(from); err == nil {
		from = host
	}
	return row.Who + " from " + from
}

// Run summarizes suppressed refusals and trims old rows until ctx ends.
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

// maxSummaryRows is the maximum number of summary rows written at once. Further sources share one row.
const maxSummaryRows = 100

// Tell writes summary rows that count the refusals suppressed by the rate limit.
func (a *Log) Tell(ctx context.Context) {
	var rows []store.Audit
	others := 0
	for _, l := range a.flood.drain() {
		if len(rows) >= maxSummaryRows || l.source == "" {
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

// Trim deletes rows beyond the retention, in bounded batches so that other commits are not held up.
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

// surplus returns the last row to delete now, or 0. Each trim adds an audit row itself, so it waits
// until there are enough rows to delete.
func (a *Log) surplus(ctx context.Context) (uint64, error) {
	keep := *a.keep.Load()
	head := a.store.AuditHead().Seq
	trimmed := a.store.AuditTrimmed().Seq
	stored := head - trimmed
	through := uint64(0)
	if maxRows := uint64(keep.rows); stored > maxRows+maxRows/100 {
		through = head - maxRows
	}
	old, err := a.store.AuditBefore(ctx, model.TimeOf(a.store.Cutoff(a.Now(), keep.age)), store.MaxAuditTrim)
	if err != nil {
		return 0, err
	}
	through = max(through, old)
	// Always keep the newest rows, however old, for investigations.
	through = min(through, trimmed+store.MaxAuditTrim, head-min(head, LeastAuditRows))
	if through <= trimmed+TrimStep {
		return 0, nil
	}
	return through, nil
}

// TrimStep is the minimum number of rows deleted by a trim.
const TrimStep = 100

// RecordWait is the timeout for recording a request's outcome, which continues after the caller has
// disconnected.
const RecordWait = 2 * time.Second

// Module registers the audit log with a node.
func (a *Log) Module() controller.Module {
	return controller.Module{Name: "audit", Observe: a.observe, Tasks: []controller.Task{{Name: "audit", Run: a.Run}}}
}
