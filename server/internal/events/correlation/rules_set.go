package correlation

import (
	"cmp"
	"reflect"

	"banyan/events/rules"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/tree"
)

// ruleState is a rule's current settings and state.
type ruleState struct {
	to       model.Log
	State    string
	Detail   string
	newest   model.Time // time of the latest finding
	settings []model.Value
	rule     rules.Rule
	late     string     // the setting late
	waits    model.Time // since when late events have been waiting for a review
	looked   rules.Span // late events that were reviewed, but whose groups are still open
	again    model.Time // when to review them again
	dangling string     // a path in its condition, if none of them exists
	pace     pace
	Figures  figures
	counts   rules.Counts // statistics as of when it was last active
}

// resolve reloads the rules from the tree.
func (r *RuleRunner) resolve() {
	next := map[model.ContextID]*ruleState{}
	var set []rules.Rule
	var idle []model.ContextID
	r.tree.Walk(controller.RulesPath, nil, func(c *tree.Context) bool {
		if !controller.Own(c) || c.Schema.Kind != KindRule {
			return true
		}
		now := r.Rules[c.ID]
		if now == nil || !reflect.DeepEqual(now.settings, c.Settings) {
			now = &ruleState{settings: c.Settings, State: RuleActive, Figures: figuresOf(now), late: c.SettingNamed(SettingLate).Text()}
			var err error
			if now.rule, now.to, err = RuleOf(c.ID, c.SettingNamed); err != nil { // for example, settings that another version accepted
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
	r.Rules, r.active, r.checkedPaths = next, len(set), 0
	if err := r.Engine.Set(set, idle...); err != nil {
		r.log.Error("validated rules cannot be applied", "error", err)
	}
	r.Publish()
}

// Publish publishes the rules' states and statistics.
func (r *RuleRunner) Publish() {
	at := model.TimeOf(r.Now())
	r.findDangling()
	for id, now := range r.Rules {
		counts, groups := r.Engine.Counts(id)
		detail := now.Detail
		if now.State != RuleActive { // the engine no longer has it
			counts = now.counts
		} else if now.dangling != "" {
			detail = "it can match no event: there is no context at " + now.dangling
		}
		now.Figures.publish(r.tree, id, &ruleSchema, at, []model.Value{
			variableRuleState: model.String(now.State), variableRuleDetail: model.String(detail), VariableRuleMatched: model.Int64(int64(counts.Matched)),
			variableRuleFound: model.Int64(int64(counts.Found)), variableRuleNewest: controller.InstantOrNone(now.newest), variableRuleGroups: model.Int64(int64(groups)),
			variableRuleLate: model.Int64(int64(counts.Late)), variableRuleForgotten: model.Int64(int64(counts.Forgotten)),
		})
	}
}

// findDangling notes the rules whose contexts have been moved or removed.
func (r *RuleRunner) findDangling() {
	head := r.tree.ChangeHead()
	if head == r.checkedPaths {
		return
	}

	r.checkedPaths = head
	for _, rule := range r.Rules {
		when := tree.Context{Schema: &ruleSchema, Settings: rule.settings}
		rule.dangling = references.Dangling(r.tree, when.SettingNamed(SettingWhen).Text())
	}
}

// figuresOf returns the statistics last published for a rule's previous settings.
func figuresOf(before *ruleState) figures {
	if before == nil {
		return figures{}
	}
	return before.Figures
}

// stopGreedy stops and logs the rules that are too slow or use too much memory.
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
