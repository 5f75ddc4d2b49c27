package access

import (
	"testing"

	"banyan/model"
)

func TestScopeHidesTotalsOnlyByARuleThatHidesSomething(t *testing.T) {
	rule := func(pattern string, right model.Right) Rule {
		return Rule{Pattern: model.MustPattern(pattern), Right: right}
	}
	totals := Entity{Path: model.MustPath("/system"), Kind: kindNode, Sort: model.EntryVariable, Name: "contexts", summaryOf: &model.Schema{}}
	for _, test := range []struct {
		rules       []Rule
		scope, user model.Right
	}{
		{[]Rule{rule("/**", model.RightView)}, model.RightView, model.RightView},
		{[]Rule{rule("/system", model.RightView)}, model.RightView, model.RightNone},
		{[]Rule{rule("/devices/vault/**", model.RightNone), rule("/**", model.RightView)}, model.RightNone, model.RightNone},
		{[]Rule{rule("/devices/**", model.RightView)}, model.RightNone, model.RightNone},
	} {
		scope, err := NewScope("token", test.rules)
		if err != nil {
			t.Fatal(err)
		}
		asScope, _ := scope.MatchEntity(&totals)
		asUser, _ := scope.policy.MatchEntity(&totals)
		if asScope != test.scope || asUser != test.user {
			t.Errorf("%v give %s as a scope and %s as a user's rules", test.rules, asScope, asUser)
		}
	}
}
