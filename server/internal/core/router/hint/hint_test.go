package hint

import (
	"strings"
	"testing"

	"banyan/access"
	"banyan/model"
)

// TestCodeAndWordingAgree: a denial gets the same hint from its code alone as from the wording alone,
// which is all that an older node sends.
func TestCodeAndWordingAgree(t *testing.T) {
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
		worded := Denial{Node: d.Node, Origin: test.origin, Text: d.Explain()}
		byCode, byWording := coded.For("bob", model.Address{}), worded.For("bob", model.Address{})
		if byCode != byWording || !strings.Contains(byCode, test.want) {
			t.Errorf("%s: by code %q, by wording %q, want %q", d.Explain(), byCode, byWording, test.want)
		}
		unclear := d.Cause == access.CauseNobody || d.Cause == access.CauseUndeclared
		if reworded := coded.Code.Plain(d.Explain()) != d.Explain(); reworded != unclear {
			t.Errorf("%s: reworded is %v", d.Explain(), reworded)
		}
	}
}
