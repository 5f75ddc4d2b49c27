// Package senderalerts raises one alert for each known sender that keeps losing data, or whose
// token is about to expire. It does not see requests: the ingestion endpoints report them to
// package senders.
package senderalerts

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/senders"
	"banyan/tree"
)

const (
	scanEvery = 2 * time.Second
	// rewordEvery limits how often an alert's text follows its cause, which can differ with each request.
	rewordEvery = time.Minute
	// unprovenFor is how long an alert from before the start stays active while its sender has not
	// been seen to succeed.
	unprovenFor = time.Hour

	labelName = "sender"
	labelID   = "sender_id"
)

// definitionPath is where a node has the alerts' definition. Each tenant has one below its own folder too.
var definitionPath = model.MustPath("/alerts/" + builtin.SenderProblem)

// Config is what the module needs.
type Config struct {
	controller.Env
	Alerts  *alerts.Service
	Senders *senders.Tracker
}

type service struct {
	Config
	devices sync.Map // the watched devices that count losses, by their IDs
	agents  sync.Map // the hosts of SNMP devices, by their IDs
	open    map[model.ContextID]*raised
}

// raised is an open alert.
type raised struct {
	scope    model.Path // the tenant whose definition has it, or the root
	encoding string     // as in senders.Outcome
	subject  tree.Context
	severity model.Severity
	sent     time.Time // zero if it is from before the start
}

// Module registers the task with a node.
func Module(cfg Config) controller.Module {
	s := &service{Config: cfg, open: map[model.ContextID]*raised{}}
	return controller.Module{Name: "senders", Observe: s.observe, Tasks: []controller.Task{{Name: "senders", Run: s.run}}}
}

func (s *service) run(ctx context.Context) error {
	s.adopt()
	for backoff.Sleep(ctx, scanEvery) {
		s.countAtDevices()

		all := s.Senders.All()
		for id := range s.open {
			if _, tracked := all[id]; !tracked {
				all[id] = senders.History{}
			}
		}
		for id, history := range all {
			s.update(ctx, id, &history)
		}
	}
	return nil
}

// adopt finds the alerts from before the start.
func (s *service) adopt() {
	for _, a := range s.Alerts.Open() {
		var id model.ContextID
		own := len(a.Via) == 0 && a.Definition.Base() == builtin.SenderProblem
		if own && a.Active && id.UnmarshalText([]byte(a.Labels[labelID])) == nil {
			subject, _ := s.Tree.Lookup(a.Path)
			subject.Path = a.Path
			s.open[id] = &raised{scope: checks.Scope(a.Definition), subject: subject, severity: a.Severity}
			if strings.Contains(a.Message, senders.CauseUndecodable) {
				s.open[id].encoding = senders.EncodingOf(&subject)
			}
		}
	}
}

func (s *service) lookUp(id model.ContextID) (tree.Context, bool) {
	c, there := s.Tree.Lookup(cmp.Or(s.Tree.ByID(id)...))
	return c, there && c.ID == id
}

func (s *service) update(ctx context.Context, id model.ContextID, h *senders.History) {
	sender, there := s.lookUp(id)
	if !there || isOutdated(&sender, h, s.open[id]) {
		s.Senders.Forget(id)
		s.clear(ctx, id)
		return
	}

	switch found, hasProblem := s.find(&sender, h); {
	case hasProblem:
		found.Labels = map[string]string{labelName: nameOf(&sender), labelID: id.String()}
		s.raise(ctx, &sender, &found)
	case s.open[id] != nil && !s.isUnproven(s.open[id], h):
		s.clear(ctx, id)
	}
}

// isOutdated reports whether a device has changed its encoding or left its tenant since its problem
// was noted. r may be nil.
func isOutdated(sender *tree.Context, h *senders.History, r *raised) bool {
	differs := func(encoding string) bool { return encoding != "" && encoding != senders.EncodingOf(sender) }
	return differs(h.Losses.Encoding) || r != nil && (differs(r.encoding) || !r.scope.Contains(sender.Path))
}

// isUnproven reports whether it is too early to say that a problem from before the start has ended.
func (s *service) isUnproven(r *raised, h *senders.History) bool {
	onlySucceeds := !h.First.IsZero() && h.Losses.Cause == ""
	recovered := r.severity == model.SeverityError && onlySucceeds && s.Now().Sub(h.First) >= senders.RecoveryTime
	return r.sent.IsZero() && !recovered && s.Now().Sub(s.Started) < unprovenFor
}

// raise raises or updates an alert. One that a user has cleared returns only if the problem recurs.
func (s *service) raise(ctx context.Context, sender *tree.Context, f *finding) {
	r := s.open[sender.ID]
	if r == nil { // the sender decides the scope, not its destination: a tenant must not learn of others' tokens
		r = &raised{scope: checks.Scope(sender.Path), subject: s.subjectFor(f.to)}
	}
	isDue := f.seen.After(r.sent) && s.Now().Sub(r.sent) >= rewordEvery
	if f.Severity == r.severity && !isDue {
		return
	}

	f.Active = true
	if to := s.subjectFor(f.to); to.ID != r.subject.ID {
		f.Named = append(f.Named, to.Path)
	}
	s.open[sender.ID] = r
	if s.send(ctx, sender.ID, f.External) {
		r.severity, r.encoding, r.sent = f.Severity, f.encoding, s.Now()
	}
}

// subjectFor returns the context that an alert is about: the data's destination, or else /system.
// An alert about a token would reach no other tier.
func (s *service) subjectFor(to model.Path) tree.Context {
	c, there := s.Tree.Lookup(to)
	if !there || to.IsRoot() || !controller.Own(&c) {
		c, _ = s.Tree.Lookup(controller.SystemPath)
	}
	return c
}

func (s *service) clear(ctx context.Context, id model.ContextID) {
	if s.open[id] != nil && s.send(ctx, id, alerts.External{}) {
		delete(s.open, id)
	}
}

// send passes an alert to the engine. It fails while the definition is disabled or alerts cannot be
// stored; the next scan retries.
func (s *service) send(ctx context.Context, id model.ContextID, a alerts.External) (stored bool) {
	r := s.open[id]
	if moved, there := s.lookUp(r.subject.ID); there {
		r.subject = moved
	}
	own, there := s.Tree.Lookup(checks.Beside(r.scope, definitionPath))
	if !there || own.SettingNamed(builtin.Setting).Text() != builtin.SenderProblem {
		r.scope = model.Root
	}

	a.Key = id.String()
	return s.Alerts.ReceiveAt(ctx, checks.Beside(r.scope, definitionPath), r.subject.Path, []alerts.External{a}) == nil
}
