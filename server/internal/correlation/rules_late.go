package correlation

import (
	"context"
	"slices"
	"strings"
	"time"

	"banyan/condition"
	"banyan/events/rules"
	"banyan/model"
	"banyan/server/internal/eventlog"
	"banyan/store"
)

// What a rule does about events that came too late for it, as after an outage.
const (
	LateIgnore = "ignore"
	lateTell   = "tell"
)

const (
	lateQuiet = 2 * time.Second // without another late event, until they are looked at
	latePause = 5 * time.Minute // after which they are looked at though they go on
)

// How many times as long as a look at late events took it is waited until the next one, and until the same ones are looked at again.
const (
	lateRest  = 3
	lateShare = 20
)

// latePass applies a rule once more to the time from which late events came, in the order in which things happened, and tells what was told otherwise or not at all. It comes
// soon after them, and again when all is over that they belong to.
type latePass struct {
	rule   rules.Rule
	to     model.Log
	missed rules.Span
	over   model.Time // what was over by then was told
	again  model.Time // when all is over; 0 where it is
	took   time.Duration
}

// startLate starts the next pass that is due. There is one at a time.
func (r *RuleRunner) startLate(ctx context.Context) {
	if r.passing || len(r.found[model.LogEvent])+len(r.found[model.LogAlert]) > 0 {
		return
	}
	now := model.TimeOf(r.Now())
	if now < r.rests {
		return
	}
	for id, rule := range r.Rules {
		missed := r.Engine.Missed(id)
		if !r.isDue(now, rule, missed) {
			continue
		}
		rule.waits, r.passing = 0, true
		pass := latePass{rule: rule.rule, to: rule.to, missed: missed, over: r.Engine.Over()}
		r.passes.Go(func() {
			began := time.Now()
			if err := r.pass(ctx, &pass); err != nil {
				pass.again = 0
				if kind := model.KindOf(err); kind != model.KindCorrupt && kind != model.KindExhausted { // what is damaged or too much stays so
					pass.missed = rules.Span{} // they are looked at again
				}
				if ctx.Err() == nil {
					r.log.Warn("a rule could not be applied to late events", "error", err)
				}
			}
			pass.took = time.Since(began)
			r.passed <- pass
		})
		return
	}
}

// isDue reports whether the late events of a rule are to be looked at.
func (r *RuleRunner) isDue(now model.Time, rule *ruleNow, missed rules.Span) bool {
	if rule.State != RuleActive || missed.First == 0 {
		rule.waits = 0
		return false
	}
	if rule.late == LateIgnore || rule.rule.Usual > 0 {
		r.Engine.Settled(rule.rule.ID, missed)
		return false
	}
	if missed == rule.looked && r.Engine.Over() <= rule.again {
		return false
	}
	if rule.waits == 0 {
		rule.waits = now
	}
	return now >= missed.Came+model.Time(lateQuiet) || now >= rule.waits+model.Time(latePause)
}

// endLate takes the end of a pass.
func (r *RuleRunner) endLate(pass latePass) {
	r.passing, r.rests = false, model.TimeOf(r.Now().Add(lateRest*pass.took))
	if rule := r.Rules[pass.rule.ID]; rule != nil && pass.again > 0 { // what takes long is done seldom
		rule.looked, rule.again = pass.missed, max(pass.again, pass.over+model.Time(lateShare*pass.took))
		return
	}
	r.Engine.Settled(pass.rule.ID, pass.missed)
}

// pass tells what has to be told. What is left after an error is found again.
func (r *RuleRunner) pass(ctx context.Context, p *latePass) error {
	say, again, err := p.rule.Review(ctx, p.missed, p.over, &RulePast{events: r.logs[model.LogEvent].Kept, Findings: r.logs[p.to].Kept, Rule: &p.rule, placed: newPlaced(r.tree)})
	if err != nil {
		return err
	}
	p.again = again
	say = slices.DeleteFunc(say, func(f model.Event) bool {
		err := f.Validate()
		if err != nil {
			r.log.Error("what a rule has found cannot be kept as an event", "rule", p.rule.ID, "error", err)
		}
		return err != nil
	})
	_, err = recordAll(ctx, r.logs[p.to], say)
	return err
}

// RulePast is what has happened at this node, and what a rule has told of it.
type RulePast struct {
	events, Findings *store.EventLog
	Rule             *rules.Rule
	placed           placed
}

// Events reads what happened in between, in its order.
func (p *RulePast) Events(ctx context.Context, from, until model.Time, each func(*condition.Subject) bool) error {
	q := store.EventSearch{From: from, Until: until}
	for {
		found, err := p.events.Search(ctx, q)
		if err != nil {
			return err
		}
		for i := range found.Events {
			if !each(p.placed.subject(&found.Events[i])) {
				return nil
			}
		}
		if !found.More || len(found.Events) == 0 {
			return nil
		}
		q.After = found.Events[len(found.Events)-1].Place()
	}
}

// Told reads what the rule has told from then on, a page at a time.
func (p *RulePast) Told(ctx context.Context, from model.Time, each func(*model.KeptEvent) bool) error {
	q := store.EventQuery{
		After: model.EventKeyAt(from) - 1, Least: p.Rule.Severity, Bytes: eventlog.MostFetched, Wanted: func(e *model.KeptEvent) bool { return e.Context == p.Rule.ID },
	}
	for {
		told, err := p.Findings.Read(ctx, q)
		if err != nil {
			return err
		}
		for i := range told.Events {
			if !each(&told.Events[i]) {
				return nil
			}
		}
		if !told.Full {
			return nil
		}
		q.After = told.Reached
	}
}

// FieldProvisional says of a finding that it may be wrong, and why.
const FieldProvisional = "provisional"

// doubt says of the absence of an event that it may have happened where nobody can be asked now, or while this node was not there.
func (r *RuleRunner) doubt(f *model.Event) {
	var why []string
	if away := r.absent(); len(away) > 0 {
		why = append(why, "missing "+strings.Join(away[:min(len(away), mostAway)], ", "))
	}
	if r.back && r.Away.Touches(f) {
		why = append(why, "this node was not running from "+r.Away.From.String()+" to "+r.Away.Until.String())
	}
	if len(why) > 0 {
		f.Fields = append(f.Fields, model.Argument{Name: FieldProvisional, Value: model.String(strings.Join(why, "; "))})
	}
}

// mostAway is how many missing nodes a finding names.
const mostAway = 20

// sameGroup reports whether two findings are about the same: they have the same fields, but for what says how they were found.
func sameGroup(a, b *model.Event) bool {
	of := func(e *model.Event) []model.Argument {
		return slices.DeleteFunc(slices.Clone(e.Fields), func(f model.Argument) bool {
			return f.Name == FieldProvisional || rules.IsAbout(f.Name)
		})
	}
	return slices.EqualFunc(of(a), of(b), sameField)
}
