package links

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/peering/rehearsal"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// A link's functions and variable for network fault injection ("rehearsals").
const (
	FunctionRehearse       = "rehearse"
	FunctionKeepRehearsing = "extend_rehearsal"
	FunctionEndRehearsal   = "end_rehearsal"
	variableRehearsal      = "rehearsal"
)

// RehearsalLease is how long a rehearsal continues after its client last extended it. With
// detection time it stays below the promised 15 s, and gives the client a few attempts.
const RehearsalLease = 8 * time.Second

var RehearsalVariables = []model.Variable{{
	Name: variableRehearsal, Type: model.TypeString, Description: "The network faults being injected now, by whom and until when. Empty if none.",
}}

// The functions are local: otherwise a request that came over a link could change that link.
var RehearsalFunctions = []model.Function{
	{
		Name: FunctionRehearse, Right: model.RightAdminister, Local: true,
		Description: "Injects network faults into all current and new connections of the link: constant faults, a schedule, or both. " +
			"It ends when the duration is over, on end_rehearsal, or 8 s after the last extend_rehearsal, whichever comes first. It does not survive a restart.",
		Parameters: []model.Field{
			{Name: "what", Type: model.TypeString, Optional: true,
				Description: "Constant faults, any of: delay=300ms jitter=50ms (each way), rate=20k (bytes a second), loss=2%, block=in|out|both (silence), cut (break connections), refuse (no new connections)."},
			{Name: "schedule", Type: model.TypeString, Optional: true,
				Description: "Steps applied on top of the constant faults, separated by newlines or semicolons, such as after=10s for=5s cut repeat=3."},
			{Name: "for", Type: model.TypeDuration, Description: "Maximum duration, 1s to 1h."},
		},
		Results: []model.Field{
			{Name: "id", Type: model.TypeString, Description: "ID to pass to extend_rehearsal."},
			{Name: "plan", Type: model.TypeString, Description: "The faults and schedule, as parsed."},
			{Name: "until", Type: model.TypeTime, Description: "Latest time at which the rehearsal ends."},
		},
	},
	{
		Name: FunctionKeepRehearsing, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Renews the lease of a running rehearsal.",
		Parameters:  []model.Field{{Name: "id", Type: model.TypeString, Description: "The ID that rehearse returned."}},
		Results: []model.Field{
			{Name: "now", Type: model.TypeString, Description: "The faults that are active now."},
			{Name: "until", Type: model.TypeTime, Description: "Latest time at which the rehearsal ends."},
		},
	},
	{
		Name: FunctionEndRehearsal, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Ends the link's rehearsal, if one is running.",
	},
}

// Rehearsals holds the fault injections running on a node's links. They exist only in memory.
type Rehearsals struct {
	links *Links
	lines rehearsal.Lines
	Lease time.Duration
	work  sync.WaitGroup

	mu      sync.Mutex // guards all below
	running map[string]*injection
	over    bool
}

// injection is one running rehearsal. Its mutable fields are guarded by Rehearsals.mu.
type injection struct {
	id     string
	by     string
	plan   rehearsal.Plan
	until  model.Time
	now    string
	lease  *time.Timer
	cancel context.CancelCauseFunc
	begun  chan struct{} // closed when its first faults are in effect
	done   chan struct{}
}

// Reasons why a rehearsal ended, for the audit log.
var (
	errAbandoned  = model.Errorf(model.KindTimeout, "its client stopped renewing the lease")
	ErrEndedEarly = model.Errorf(model.KindCanceled, "a user ended it")
	errLinkGone   = model.Errorf(model.KindNotFound, "the link is no longer in use")
	errNodeStops  = model.Errorf(model.KindUnavailable, "the node is shutting down")
)

// Start starts a rehearsal on a link.
func (r *Rehearsals) Start(at *tree.Context, g controller.Arguments, who access.Principal) ([]model.Argument, error) {
	plan, err := rehearsal.ParsePlan(g.Text("what", ""), g.Text("schedule", ""), g["for"].Duration())
	if err != nil {
		return nil, err
	}
	link := at.Path.Base()
	status, exists := r.links.Hub.Status(link)
	if !exists || status.State == "disabled" {
		return nil, &model.Error{Kind: model.KindUnsupported, Detail: "link " + link + " is not in use", Remedy: "enable it, or let the other node join first"}
	}
	var random [8]byte
	_, _ = rand.Read(random[:])
	for _, b := range random {
		plan.Seed = plan.Seed<<8 | uint64(b)
	}
	active := &injection{
		id: hex.EncodeToString(random[:]), by: who.Chain.String(), plan: plan, until: model.TimeOf(r.links.Config.Now().Add(plan.For).Truncate(time.Second)),
		begun: make(chan struct{}), done: make(chan struct{}),
	}
	if err := r.begin(at.Path, active); err != nil {
		return nil, err
	}
	select { // so that nothing the caller sends next gets past the faults
	case <-active.begun:
	case <-active.done:
	}
	r.publish(at.Path) // publish now, so that the state is visible before the call returns
	return []model.Argument{
		{Name: "id", Value: model.String(active.id)}, {Name: "plan", Value: model.String(plan.String())}, {Name: "until", Value: model.Instant(active.until)},
	}, nil
}

// begin starts a rehearsal, unless the link already has one.
func (r *Rehearsals) begin(path model.Path, active *injection) error {
	link := path.Base()
	r.mu.Lock()
	defer r.mu.Unlock()
	switch other := r.running[link]; {
	case r.over:
		return errNodeStops
	case other != nil:
		return &model.Error{
			Kind: model.KindExists, Detail: fmt.Sprintf("a rehearsal is already running on link %s, started by %s and lasting until %s", link, other.by, other.until), Remedy: "wait for its end, or call " + FunctionEndRehearsal,
		}
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	active.cancel = cancel
	active.lease = time.AfterFunc(r.Lease, func() { cancel(errAbandoned) })
	begins, _ := active.plan.At(0)
	active.now = begins.String()
	r.running[link] = active
	r.work.Go(func() { r.run(ctx, path, active) })
	return nil
}

// run carries out a rehearsal and records its end.
func (r *Rehearsals) run(ctx context.Context, path model.Path, active *injection) {
	defer close(active.done)
	link := path.Base()
	r.links.Log.Warn("an outage is rehearsed", "link", link, "by", active.by, "plan", active.plan.String(), "until", active.until)
	begun := sync.OnceFunc(func() { close(active.begun) })
	err := r.lines.Line(link).Run(ctx, active.plan, func(e rehearsal.Effects) {
		begun()
		r.mu.Lock()
		active.now = e.String()
		r.mu.Unlock()
		r.publish(path)
	})
	why := "its duration was over"
	if err != nil {
		why = context.Cause(ctx).Error()
	}
	active.lease.Stop()
	active.cancel(nil)
	r.mu.Lock()
	delete(r.running, link)
	r.mu.Unlock()
	r.publish(path)
	r.links.Log.Warn("the rehearsal of an outage ended", "link", link, "by", active.by, "reason", why)
	row := store.Audit{Who: audit.Text(active.by), Operation: FunctionRehearse, Path: path.String(), What: audit.Text("ended: " + why), Outcome: audit.OutcomeDone}
	wait, cancel := context.WithTimeout(context.Background(), audit.RecordWait)
	defer cancel()
	if _, err := r.links.Commits.Do(wait, store.Commit{Changes: audit.AuditChanges(row)}); err != nil {
		r.links.Log.Warn("the end of a rehearsal was not recorded", "link", link, "error", err)
	}
}

// Extend renews a rehearsal's lease.
func (r *Rehearsals) Extend(link, id string) ([]model.Argument, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	active := r.running[link]
	if active == nil || active.id != id || !active.lease.Reset(r.Lease) {
		return nil, &model.Error{Kind: model.KindNotFound, Detail: "this rehearsal is over", Remedy: "start another one"}
	}
	return []model.Argument{{Name: "now", Value: model.String(active.now)}, {Name: "until", Value: model.Instant(active.until)}}, nil
}

// End stops a link's rehearsal and waits until its faults are cleared.
func (r *Rehearsals) End(ctx context.Context, link string, why error) {
	r.mu.Lock()
	active := r.running[link]
	r.mu.Unlock()
	if active == nil {
		return
	}
	active.cancel(why)
	select {
	case <-active.done:
	case <-ctx.Done():
	}
}

// settle stops the rehearsals of links that are no longer in use.
func (r *Rehearsals) settle(used func(link string) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for link, active := range r.running {
		if !used(link) {
			active.cancel(errLinkGone)
		}
	}
}

// stop stops all rehearsals and prevents new ones.
func (r *Rehearsals) stop() {
	r.mu.Lock()
	r.over = true
	for _, active := range r.running {
		active.cancel(errNodeStops)
	}
	r.mu.Unlock()
	r.work.Wait()
}

// Text returns the value of a link's rehearsal variable.
func (r *Rehearsals) Text(link string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	active := r.running[link]
	if active == nil {
		return ""
	}
	text := fmt.Sprintf("%s, by %s until %s", active.plan.String(), active.by, active.until)
	if len(active.plan.Steps) > 0 {
		text += ", now " + active.now
	}
	return text
}

// names returns the links that have a running rehearsal.
func (r *Rehearsals) names() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var names []string
	for name := range r.running {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

func (r *Rehearsals) publish(path model.Path) {
	r.links.Hub.Tell(path.Base())
	if c, exists := r.links.Tree.Lookup(path); exists && c.Schema.Kind == controller.KindLink {
		r.links.PublishValues(&c, map[string]model.Value{variableRehearsal: model.String(r.Text(path.Base()))})
	}
}

// Rehearsals returns the number of running rehearsals.
func (l *Links) Rehearsals() int { return len(l.Rehearsed.names()) }
