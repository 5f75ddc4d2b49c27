package correlation

import (
	"context"
	"slices"
	"strings"
	"time"

	"banyan/internal/condition"
	"banyan/model"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/rules"
	"banyan/store/eventlog"
)

// Values of the setting late: how a rule treats late events, for example after an outage.
const (
	LateIgnore = "ignore"
	lateTell   = "tell"
)

const (
	lateQuietPeriod = 2 * time.Second // late events are reviewed once none has arrived for this long
	lateMaxWait     = 5 * time.Minute // or after this long, if they keep arriving
)

// Pauses after a review, as multiples of its duration: before any other review, and before
// repeating the same one.
const (
	reviewPauseFactor = 3
	repeatPauseFactor = 20
)

// lateReview is one review of late events: it replays a rule over their period, and stores missing
// or corrected findings. It runs soon after they arrive, and again once their groups have ended.
type lateReview struct {
	rule   rules.Rule
	to     model.Log
	missed rules.Span
	over   model.Time // findings are final up to this time
	again  model.Time // when to repeat the review; 0 if there is no need
	took   time.Duration
}

// startReview starts the next review that is due. Only one runs at a time.
func (r *RuleRunner) startReview(ctx context.Context) {
	if r.reviewing || len(r.pending[model.LogEvent])+len(r.pending[model.LogAlert]) > 0 {
		return
	}
	now := model.TimeOf(r.Now())
	if now < r.nextReviewAt {
		return
	}
	for id, rule := range r.Rules {
		missed := r.Engine.Missed(id)
		if !r.isDue(now, rule, missed) {
			continue
		}
		rule.waitingSince, r.reviewing = 0, true
		review := lateReview{rule: rule.rule, to: rule.to, missed: missed, over: r.Engine.Over()}
		r.reviews.Go(func() {
			began := time.Now()
			if err := r.runReview(ctx, &review); err != nil {
				review.again = 0
				if !isPermanent(err) {
					review.missed = rules.Span{} // leave them pending, to be retried
				}
				if ctx.Err() == nil {
					r.log.Warn("a rule could not be applied to late events", "error", err)
				}
			}
			review.took = time.Since(began)
			r.reviewDone <- review
		})
		return
	}
}

// isPermanent reports whether a review would fail again, because of damage or a limit.
func isPermanent(err error) bool {
	kind := model.KindOf(err)
	return kind == model.KindCorrupt || kind == model.KindExhausted
}

// isDue reports whether a rule's late events should be reviewed now.
func (r *RuleRunner) isDue(now model.Time, rule *ruleState, missed rules.Span) bool {
	if rule.State != RuleActive || missed.First == 0 {
		rule.waitingSince = 0
		return false
	}
	if rule.late == LateIgnore || rule.rule.Usual > 0 {
		r.Engine.Settled(rule.rule.ID, missed)
		return false
	}
	if missed == rule.reviewed && r.Engine.Over() <= rule.reviewAgainAt {
		return false
	}
	if rule.waitingSince == 0 {
		rule.waitingSince = now
	}
	return now >= missed.Came+model.Time(lateQuietPeriod) || now >= rule.waitingSince+model.Time(lateMaxWait)
}

// endReview handles a finished review.
func (r *RuleRunner) endReview(review lateReview) {
	r.reviewing = false
	r.nextReviewAt = model.TimeOf(r.Now().Add(reviewPauseFactor * review.took))
	if rule := r.Rules[review.rule.ID]; rule != nil && review.again > 0 { // repeat slow reviews less often
		rule.reviewed = review.missed
		rule.reviewAgainAt = max(review.again, review.over+model.Time(repeatPauseFactor*review.took))
		return
	}
	r.Engine.Settled(review.rule.ID, review.missed)
}

// runReview runs a review, stores its findings, and marks the time of those that it cannot correct.
// After an error, the next review finds the rest.
func (r *RuleRunner) runReview(ctx context.Context, p *lateReview) error {
	result, err := p.rule.Review(ctx, p.missed, p.over, &RulePast{events: r.logs[model.LogEvent].Kept, Findings: r.logs[p.to].Kept, Rule: &p.rule, paths: newPathCache(r.tree)})
	if result.Partial || isPermanent(err) {
		window := model.Time(p.rule.Window)
		gap := eventrecorder.Outage{Device: p.rule.ID, From: p.missed.First - window, Until: p.missed.Last + window, Reason: eventrecorder.ReasonLate}
		if err := r.logs[p.to].RecordOutages(ctx, []eventrecorder.Outage{gap}, nil); err != nil {
			return model.Errorf(model.KindUnavailable, "the findings that cannot be corrected are not marked yet: %v", err)
		}
	}
	if err != nil {
		return err
	}
	p.again = result.Again
	findings := slices.DeleteFunc(result.Events, func(f model.Event) bool {
		err := f.Validate()
		if err != nil {
			r.log.Error("a finding of a rule is invalid and was not stored", "rule", p.rule.ID, "error", err)
		}
		return err != nil
	})
	_, err = recordAll(ctx, r.logs[p.to], findings)
	return err
}

// RulePast implements rules.Past on this node's logs.
type RulePast struct {
	events, Findings *eventlog.Log
	Rule             *rules.Rule
	paths            pathCache
}

// Events reads the events in a time range, in commit order.
func (p *RulePast) Events(ctx context.Context, from, until model.Time, each func(*condition.Subject) bool) error {
	q := eventlog.Search{From: from, Until: until}
	for {
		found, err := p.events.Search(ctx, q)
		if err != nil {
			return err
		}
		for i := range found.Events {
			if !each(p.paths.subject(&found.Events[i])) {
				return nil
			}
		}
		if !found.More || len(found.Events) == 0 {
			return nil
		}
		q.After = found.Events[len(found.Events)-1].Place()
	}
}

// Told reads the rule's findings since from, page by page.
func (p *RulePast) Told(ctx context.Context, from model.Time, each func(*model.KeptEvent) bool) error {
	q := eventlog.Query{
		After: model.EventKeyAt(from) - 1, Least: p.Rule.Severity, Bytes: eventrecorder.MostFetched, Wanted: func(e *model.KeptEvent) bool { return e.Context == p.Rule.ID },
	}
	for {
		stored, err := p.Findings.Read(ctx, q)
		if err != nil {
			return err
		}
		for i := range stored.Events {
			if !each(&stored.Events[i]) {
				return nil
			}
		}
		if !stored.Full {
			return nil
		}
		q.After = stored.Reached
	}
}

// FieldProvisional marks a finding that may be wrong, and gives the reason.
const FieldProvisional = "provisional"

// markProvisional marks a finding about an absent event as provisional if the event might have
// happened on an unreachable node, or while this node was down.
func (r *RuleRunner) markProvisional(f *model.Event) {
	var why []string
	if away := r.absent(); len(away) > 0 {
		why = append(why, "missing "+strings.Join(away[:min(len(away), maxMissingNamed)], ", "))
	}
	if r.downtimeApplied && r.Away.Touches(f) {
		why = append(why, "this node was not running from "+r.Away.From.String()+" to "+r.Away.Until.String())
	}
	if len(why) > 0 {
		f.Fields = append(f.Fields, model.Argument{Name: FieldProvisional, Value: model.String(strings.Join(why, "; "))})
	}
}

// maxMissingNamed is the maximum number of missing nodes that a finding names.
const maxMissingNamed = 20

// sameGroup reports whether two findings are about the same group: their fields are equal, apart
// from metadata.
func sameGroup(a, b *model.Event) bool {
	groupFields := func(e *model.Event) []model.Argument {
		return slices.DeleteFunc(slices.Clone(e.Fields), func(f model.Argument) bool {
			return f.Name == FieldProvisional || rules.IsAbout(f.Name)
		})
	}
	return slices.EqualFunc(groupFields(a), groupFields(b), sameField)
}
