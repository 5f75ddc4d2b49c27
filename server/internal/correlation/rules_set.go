package correlation

import (
	"cmp"
	"reflect"

	"banyan/events/rules"
	"banyan/model"
	"banyan/server/internal/auth"
	"banyan/server/internal/controller"
	"banyan/tree"
)

// ruleNow is a rule as it was set last.
type ruleNow struct {
	to       model.Log
	State    string
	Detail   string
	newest   model.Time // finding
	settings []model.Value
	rule     rules.Rule
	late     string     // what is done about late events
	waits    model.Time // since when there are some that nobody has looked at
	looked   rules.Span // those that were looked at, and go on
	again    model.Time // when they are looked at again
	pace     pace
	Figures  figures
	counts   rules.Counts // when it was applied last
}

// resolve takes the rules as they are set now.
func (r *RuleRunner) resolve() {
	next := map[model.ContextID]*ruleNow{}
	var set []rules.Rule
	var idle []model.ContextID
	r.tree.Walk(controller.RulesPath, nil, func(c *tree.Context) bool {
		if !controller.Own(c) || c.Schema.Kind != KindRule {
			return true
		}
		now := r.Rules[c.ID]
		if now == nil || !reflect.DeepEqual(now.settings, c.Settings) {
			now = &ruleNow{settings: c.Settings, State: RuleActive, Figures: figuresOf(now), late: c.SettingNamed(SettingLate).Text()}
			var err error
			if now.rule, now.to, err = RuleOf(c.ID, c.SettingNamed); err != nil { // as where another version of the node took it
				now.State, now.Detail = ruleFailed, err.Error()
			}
			if !c.SettingNamed(auth.SettingEnabled).Bool() {
				now.State, now.Detail = ruleDisabled, ""
			}
		}
		now.rule.Version = c.Version.String()
		next[c.ID] = now
		if now.State == RuleActive {
			set = append(set, now.rule)
		} else {
			idle = append(idle, c.ID)
		}
		return true
	})
	r.Rules, r.active = next, len(set)
	if err := r.Engine.Set(set, idle...); err != nil {
		r.log.Error("rules that were checked cannot be applied", "error", err)
	}
	r.Publish()
}

// Publish tells how the rules are.
func (r *RuleRunner) Publish() {
	at, ahead := model.TimeOf(r.Now()), r.logs[model.LogEvent].Ahead()
	for id, now := range r.Rules {
		counts, groups := r.Engine.Counts(id)
		detail := now.Detail
		switch {
		case now.State != RuleActive: // the engine does not know it any more
			counts = now.counts
		case ahead > 0:
			detail = "no time goes by for it until " + ahead.String() + ", when the newest event was kept: the clock was ahead"
		}
		now.Figures.publish(r.tree, id, &ruleSchema, at, []model.Value{
			variableRuleState: model.String(now.State), variableRuleDetail: model.String(detail), VariableRuleMatched: model.Int64(int64(counts.Matched)),
			variableRuleFound: model.Int64(int64(counts.Found)), variableRuleNewest: controller.InstantOrNone(now.newest), variableRuleGroups: model.Int64(int64(groups)),
			variableRuleLate: model.Int64(int64(counts.Late)), variableRuleForgotten: model.Int64(int64(counts.Forgotten)),
		})
	}
}

// figuresOf are what was told of a rule that is another one now.
func figuresOf(before *ruleNow) figures {
	if before == nil {
		return figures{}
	}
	return before.Figures
}

// stopGreedy stops rules that take too long or remember too much, and names them.
func (r *RuleRunner) stopGreedy() {
	stopped := false
	for id, now := range r.Rules {
		if now.State != RuleActive {
			continue
		}
		counts, _ := r.Engine.Counts(id)
		if why := cmp.Or(r.Engine.Stopped(id), now.pace.look(counts.Tries, counts.Took)); why != "" {
			now.State, now.Detail, now.counts, stopped = RuleStopped, why, counts, true
			r.log.Warn("a rule was stopped", "rule", r.tree.ByID(id), "why", why)
		}
	}
	if stopped {
		r.resolve()
		r.Save()
	}
}
