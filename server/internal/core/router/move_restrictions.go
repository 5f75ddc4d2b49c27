package router

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/tree"
)

// CheckRestrictions refuses a move that would take a context out from under an access rule of this
// node that restricts it, unless the caller may lift that rule. It changes nothing.
func (r *Router) CheckRestrictions(ctx context.Context, who access.Principal, moved *references.Move, rights bool) error {
	return r.newMoveBatch(who, moved, rights, true).rewriteReferences(ctx).checkRestrictions(ctx)
}

// checkRestrictions implements CheckRestrictions, once the rewritten rules are staged.
func (f *rewriter) checkRestrictions(ctx context.Context) error {
	for i := range f.examined {
		for _, rule := range f.escapedRules(&f.examined[i]) {
			wasToFollow := f.q.Edits[0].Rights && f.moved.From.Contains(rule.Pattern.Prefix())
			switch {
			case !f.mayChangeRules(ctx, rule.Holder):
				return &model.Error{
					Kind: model.KindDenied, Detail: "denied by " + f.base.node + ": an access rule that you may not change restricts it, and would not apply at the new path",
					Remedy: "ask an administrator of " + f.base.node + " to move it",
				}
			case wasToFollow:
				return &model.Error{
					Kind: model.KindConflict, Detail: "a rule of " + rule.Holder.String() + " at " + f.base.node + " restricts it, and would not apply at the new path",
					Remedy: "put a rule for the new path first, or replace the token if it is one; --rights=false moves it anyway",
				}
			}
		}
	}
	return nil
}

// escapedRules returns the restricting rules of a user or a token that decide on a moved context
// now, and give way to a higher right at its new path.
func (f *rewriter) escapedRules(c *tree.Context) (escaped []auth.HeldRule) {
	before := f.rulesReaching(f.base.tree, c.Path, f.moved.From)
	if len(before) == 0 {
		return nil
	}
	after := f.rulesReaching(f.staged, c.Path, f.moved.To)
	bound := after
	if c.Schema.Kind == controller.KindToken { // it has no more than its user
		bound = f.rulesReaching(f.staged, c.Path.Parent(), f.moved.To)
	}

	for _, old := range f.moved.Contexts {
		rule, restricts := restrictionAt(before, old)
		if !restricts {
			continue
		}
		path, _ := f.moved.NewPath(old)
		gains := min(rightAt(after, path), rightAt(bound, path)) > rule.Right
		if gains && !slices.ContainsFunc(escaped, func(e auth.HeldRule) bool { return e.Holder == rule.Holder && e.Pattern.Equal(rule.Pattern) }) {
			escaped = append(escaped, rule)
		}
	}
	return escaped
}

// rulesReaching returns those rules of a user or a token that may match in a subtree.
func (f *rewriter) rulesReaching(view controller.View, of, subtree model.Path) []auth.HeldRule {
	return slices.DeleteFunc(auth.RulesInOrder(view, of, f.base.Now()), func(r auth.HeldRule) bool { return !r.Pattern.MayMatchBelow(subtree) })
}

// restrictionAt returns the rule that decides on a path, and whether it hides the path or gives less
// than the next rule would. A rule for the whole tree singles nothing out.
func restrictionAt(rules []auth.HeldRule, path model.Path) (_ auth.HeldRule, restricts bool) {
	for i, rule := range rules {
		if rule.Pattern.Matches(path) {
			isException := rule.Right == model.RightNone || rule.Right < rightAt(rules[i+1:], path)
			return rule, isException && !rule.Pattern.Equal(model.Everything)
		}
	}
	return auth.HeldRule{}, false
}

func rightAt(rules []auth.HeldRule, path model.Path) model.Right {
	for _, rule := range rules {
		if rule.Pattern.Matches(path) {
			return rule.Right
		}
	}
	return model.RightNone
}

// mayChangeRules reports whether the caller could set the rules of a user or a role, or those of a
// token's user.
func (f *rewriter) mayChangeRules(ctx context.Context, holder model.Path) bool {
	c, there := f.base.tree.Lookup(holder)
	if there && c.Schema.Kind == controller.KindToken {
		c, there = f.base.tree.Lookup(holder.Parent())
	}
	if !there {
		return false
	}

	entry, _ := Settable(c.Schema, auth.SettingRules)
	if f.base.May(f.who, controller.OpSet, &c, auth.SettingRules, &entry) != nil {
		return false
	}
	_, err := f.base.proposeSet(ctx, f.who, &c, []model.Argument{{Name: auth.SettingRules, Value: c.SettingNamed(auth.SettingRules)}})
	return err == nil
}
