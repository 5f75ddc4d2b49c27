package access

import (
	"strings"
	"testing"

	"banyan/model"
)

// TestSupportNeedsEveryGrantOnTheWay asks a user's node, a relay and the site. The site must refuse by
// itself what those before it would, since they may be of a release that does not.
func TestSupportNeedsEveryGrantOnTheWay(t *testing.T) {
	granting := func(change func(*Export)) []Export {
		e := WholeTree("e", model.RightConfigure)
		e.Support = true
		change(&e)
		return []Export{e}
	}
	full := granting(func(*Export) {})
	none := granting(func(e *Export) { e.Support, e.Right, e.Secrets, e.People = false, model.RightAdminister, true, true })
	partial := granting(func(e *Export) { e.ExceptKinds = []string{"sql"} })
	operating := granting(func(e *Export) { e.Right = model.RightOperate })
	rule := func(pattern string, right model.Right) Rule {
		return Rule{Pattern: model.MustPattern(pattern), Right: right}
	}
	admin := []Rule{rule("/north/berlin/**", model.RightAdminister)}
	other := none[0]
	other.Name = "other"

	for name, c := range map[string]struct {
		user        []Rule
		scope       []Rule
		relay, site []Export
		function    string
		want        string
	}{
		"all is granted":              {admin, nil, full, full, FunctionReadLog, "allowed"},
		"no grant at the site":        {admin, nil, full, none, FunctionRestart, "export e: it does not allow support"},
		"no grant at the relay":       {admin, nil, none, full, FunctionRestart, "an export of above or of a node before it does not allow support"},
		"a grant without configure":   {admin, nil, full, operating, FunctionRestart, "configure is needed"},
		"the right of another export": {admin, nil, full, append(operating, other), FunctionRestart, "does not allow support"},
		"a relay that only operates":  {admin, nil, operating, full, FunctionRestart, "configure is needed"},
		"the log of a part":           {admin, nil, full, partial, FunctionReadLog, "whole tree"},
		"a bundle of a part":          {admin, nil, partial, full, FunctionSupportBundle, "whole tree"},
		"a restart of a part":         {admin, nil, partial, partial, FunctionRestart, "allowed"},
		"a user who configures":       {[]Rule{rule("/**", model.RightConfigure)}, nil, full, full, FunctionRestart, "needs administer on the whole site"},
		"a user of /system":           {[]Rule{rule("/north/berlin/system", model.RightAdminister)}, nil, full, full, FunctionRestart, "needs administer"},
		"a user with a hidden device": {append([]Rule{rule("/**/safe", model.RightNone)}, admin...), nil, full, full, FunctionReadLog, "needs administer"},
		"a narrow token":              {admin, []Rule{rule("/**/system", model.RightAdminister)}, full, full, FunctionCheckNetwork, "needs administer"},
	} {
		hq, eva := withUser(c.user...)
		if c.scope != nil {
			eva.Scope, _ = NewScope("token", c.scope)
		}
		relay, site := exporting(t, c.relay...), exporting(t, c.site...)
		atRelay := forwarded(t, hq, eva, []Mount{{model.MustPath("/north"), "e"}}, model.Root)
		atSite := forwarded(t, relay, atRelay, []Mount{{model.MustPath("/berlin"), "e"}}, model.Root)
		ask := func(d *Decider, who Principal, path string) Decision {
			entity := Entity{Path: model.MustPath(path), Kind: "node", Sort: model.EntryFunction, Name: c.function}
			return d.Decide(Question{Principal: who, Entity: entity, Need: model.RightAdminister})
		}

		if got := ask(site, atSite, "/system").Explain(); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s", name, got)
		}
		passes := ask(hq, eva, "/north/berlin/system").Allowed && ask(relay, atRelay, "/berlin/system").Allowed
		if mustPass := c.want == "allowed"; mustPass && !passes || strings.Contains(c.want, "administer") && passes {
			t.Errorf("%s: the nodes on the way let it pass: %v", name, passes)
		}
	}
}

// TestSupportFlagIsReadableFor050 pins the name, of which 0.5.0 reads a number of eight bits.
func TestSupportFlagIsReadableFor050(t *testing.T) {
	e := Export{Support: true, Withheld: WithheldIncidents | WithheldLabel}
	if e.Name = filterName(&e); e.Name != "export-133" {
		t.Errorf("the name is %s", e.Name)
	}
	for name, want := range map[string]bool{e.Name: true, "export": false, "export-5": false, "export-999": false} {
		read := Export{Name: name}
		read.readFilterName()
		if read.Support != want {
			t.Errorf("%s gives support: %v", name, read.Support)
		}
	}
}
