package correlation

import (
	"cmp"
	"reflect"

	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/events/rules"
	"banyan/tree"
)

// ruleState is a rule's current settings and state.
type ruleState struct {
	to            model.Log
	State         string
	Detail        string
	newest        model.Time // time of the latest finding
	settings      []model.Value
	rule          rules.Rule
	late          string     // the setting late
	waitingSince  model.Time // since when late events have been waiting for a review
	reviewed      rules.Span // late events that were reviewed, but whose groups are still open
	reviewAgainAt model.Time // when to review them again
	dangling      string     // a path in its condition, if none of them exists
	usage         cpuUsage
	Figures       publishedStats
	counts        rules.Counts // statistics as of when it was last active
}

// reload reloads the rules from the tree.
func (r *RuleRunner) reload() {
	next := map[model.ContextID]*ruleState{}
	var set []rules.Rule
	var idle []model.ContextID
	r.tree.Walk(controller.RulesPath, nil, func(c *tree.Context) bool {
		if !controller.Own(c) || c.Schema.Kind != KindRule {
			return true
		}
		state := r.Rules[c.ID]
		if state == nil || !reflect.DeepEqual(state.settings, c.Settings) {
			state = &ruleState{settings: c.Settings, State: RuleActive, Figures: statsOf(state), late: c.SettingNamed(SettingLate).Text()}
			var err error
			if state.rule, state.to, err = RuleOf(c.ID, c.SettingNamed); err != nil { // for example, settings that another version accepted
				state.State, state.Detail = ruleFailed, err.Error()
			}
			if !c.SettingNamed(auth.SettingEnabled).Bool() {
				state.State, state.Detail = ruleDisabled, ""
			}
		}
		state.rule.Version = c.Version.String()
		next[c.ID] = state
		if state.State == RuleActive {
			set = append(set, state.rule)
		} else {
			idle = append(idle, c.ID)
		}
		return true
	})
	r.Rules = next
	r.active = len(set)
	r.checkedPaths = 0
	if err := r.Engine.Set(set, idle...); err != nil {
		r.log.Error("validated rules cannot be applied", "error", err)
	}
	r.Publish()
}

// Publish publishes the rules' states and statistics.
func (r *RuleRunner) Publish() {
	at := model.TimeOf(r.Now())
	r.findDangling()
	for id, state := range r.Rules {
		counts, groups := r.Engine.Counts(id)
		detail := state.Detail
		if state.State != RuleActive { // the engine no longer has it
			counts = state.counts
		} else if state.dangling != "" {
			detail = "it can match no event: there is no context at " + state.dangling
		}
		state.Figures.publish(r.tree, id, &ruleSchema, at, []model.Value{
			variableRuleState: model.String(state.State), variableRuleDetail: model.String(detail), VariableRuleMatched: model.Int64(int64(counts.Matched)),
			variableRuleFound: model.Int64(int64(counts.Found)), variableRuleNewest: controller.InstantOrNone(state.newest), variableRuleGroups: model.Int64(int64(groups)),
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

// statsOf returns the statistics last published for a rule's previous settings.
func statsOf(before *ruleState) publishedStats {
	if before == nil {
		return publishedStats{}
	}
	return before.Figures
}

// stopOverLimit stops and logs the rules that are too slow or use too much memory.
func (r *RuleRunner) stopOverLimit() {
	stopped := false
	for id, state := range r.Rules {
		if state.State != RuleActive {
			continue
		}
		counts, _ := r.Engine.Counts(id)
		if why := cmp.Or(r.Engine.Stopped(id), state.usage.check(counts.Tries, counts.Took)); why != "" {
			state.State = RuleStopped
			state.Detail = why
			state.counts = counts
			stopped = true
			r.log.Warn("a rule was stopped", "rule", r.tree.ByID(id), "why", why)
		}
	}
	if stopped {
		r.reload()
		r.Save()
	}
}
