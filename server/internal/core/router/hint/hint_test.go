package hint

import (
	"strings"
	"testing"

	"banyan/access"
	"banyan/model"
)

func TestHintFollowsTheCode(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		decision     access.Decision
		origin, want string
	}{
		{access.Decision{Cause: access.CauseRule}, "", "give bob a rule"},
		{access.Decision{Cause: access.CauseRule, Rule: 2}, "", "change the rule at berlin"},
		{access.Decision{Cause: access.CauseRule, Rule: 2}, "rule 2 of role ops", "change rule 2 of role ops"},
		{access.Decision{Cause: access.CauseRule, Scope: "token ci"}, "", "use a token"},
		{access.Decision{Cause: access.CauseGrant}, "", "export it at berlin"},
		{access.Decision{Cause: access.CauseGrant, Export: "hq"}, "", "/exports/hq:right"},
		{access.Decision{Cause: access.CauseNobody}, "", "logged-in user"},
		{access.Decision{Cause: access.CauseLocal}, "", "log in at berlin"},
		{access.Decision{Cause: access.CauseProtected}, "", "log in at berlin"},
		{access.Decision{Cause: access.CauseUndeclared}, "", "ask an administrator"},
	} {
		d := test.decision
		d.Node, d.Visible = "berlin", true
		coded := Denial{Node: d.Node, Origin: test.origin, Text: "new wording, no rule matches"}
		coded.Code, coded.Subject = model.CodeOf(d.Err("set", model.Address{}))
		if got := coded.For("bob", model.Address{}); !strings.Contains(got, test.want) {
			t.Errorf("%s: got %q, want %q", d.Explain(), got, test.want)
		}
		unclear := d.Cause == access.CauseNobody || d.Cause == access.CauseUndeclared
		if reworded := coded.Code.Plain(d.Explain()) != d.Explain(); reworded != unclear {
			t.Errorf("%s: reworded is %v", d.Explain(), reworded)
		}
	}
}
