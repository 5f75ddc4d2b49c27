package access

import (
	"strings"
	"testing"

	"banyan/model"
)

func channelExport(name string, changes ...func(*Export)) Export {
	e := WholeTree(name, model.RightConfigure)
	e.Support, e.Secrets = true, true
	for _, change := range changes {
		change(&e)
	}
	return e
}

func withoutSupport(e *Export) { e.Support = false }
func withoutSecrets(e *Export) { e.Secrets = false }

// atSiteBelow passes a user of HQ through a relay, and returns the site and the caller there.
func atSiteBelow(t *testing.T, user []Rule, relayExports, siteExports []Export) (*Decider, Principal) {
	t.Helper()
	hq, eva := withUser(user...)
	atRelay := forwarded(t, hq, eva, []Mount{{model.MustPath("/north"), "e"}}, model.Root)
	return exporting(t, siteExports...), forwarded(t, exporting(t, relayExports...), atRelay, []Mount{{model.MustPath("/berlin"), "e"}}, model.Root)
}

func TestChannelOverALinkNeedsEveryGrantOnTheWay(t *testing.T) {
	one := func(changes ...func(*Export)) []Export { return []Export{channelExport("e", changes...)} }
	rules := func(pattern string, right model.Right) []Rule {
		return []Rule{{Pattern: model.MustPattern(pattern), Right: right}}
	}
	admin := rules("/north/berlin/**", model.RightAdminister)
	released := one(withoutSupport, func(e *Export) { e.Right, e.People = model.RightAdminister, true })

	for name, c := range map[string]struct {
		user        []Rule
		relay, site []Export
		custody     Custody
		want        string
	}{
		"all is granted":          {admin, one(), one(), ChannelOfCaller, "allowed"},
		"all that 0.5.0 can give": {admin, one(), released, ChannelOfCaller, "needs allow_support, which it lacks; an administrator of below can allow it there: banyan set /exports/e:allow_support true"},
		"a relay of 0.5.0":        {admin, released, one(), ChannelOfCaller, "needs allow_support, which an export of above or of a node before it lacks"},
		"no secrets at the site":  {admin, one(), one(withoutSecrets), ChannelOfCaller, "there: banyan set /exports/e:secrets true"},
		"no secrets at the relay": {admin, one(withoutSecrets), one(), ChannelOfCaller, "needs secrets, which an export of above"},
		"neither":                 {admin, one(), one(withoutSupport, withoutSecrets), ChannelOfCaller, "allow_support true && banyan set /exports/e:secrets true"},
		"each in another export":  {admin, one(), append(one(withoutSecrets), channelExport("f", withoutSupport)), ChannelOfCaller, "which it lacks"},
		"an export that operates": {admin, one(), one(func(e *Export) { e.Right = model.RightOperate }), ChannelOfCaller, "configure is needed"},
		"a user who configures":   {rules("/**", model.RightConfigure), one(), one(), ChannelOfCaller, "needs administer on the whole site"},
		"a user of the channels":  {rules("/north/berlin/channels/**", model.RightAdminister), one(), one(), ChannelOfCaller, "needs administer on the whole site"},
		"the site's own channel":  {admin, one(), one(), ChannelOfNode, "was not created over this link"},
		"no channel":              {admin, one(), one(), 0, "itself only, not over a link"},
	} {
		site, who := atSiteBelow(t, c.user, c.relay, c.site)
		entity := Entity{Path: model.MustPath("/channels/staff"), Kind: "email", Sort: model.EntrySetting, Name: "server", Channel: c.custody}
		decision := site.Decide(Question{Principal: who, Entity: entity, Need: model.RightAdminister})

		got := decision.Explain()
		if code, subject := decision.Code(); code == CodeChannel {
			got += "; " + ChannelHint(decision.Node, subject)
		}
		if !strings.Contains(got, c.want) || decision.Allowed != (c.want == "allowed") {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestChannelNeedsTheUsersRules(t *testing.T) {
	site, who := atSiteBelow(t, []Rule{{Pattern: model.Everything, Right: model.RightAdminister}}, []Export{channelExport("e")}, []Export{channelExport("e")})
	who.Restriction = nil // as 0.3.0 sends a request
	if narrowed, decision := site.ForChannel(who, model.MustPath("/channels/staff"), "email"); narrowed != nil || !strings.Contains(decision.Explain(), "too old") {
		t.Error(decision.Explain())
	}
}

func TestChannelSeesOnlyTheExportsThatAllowIt(t *testing.T) {
	within := func(prefix string) Export {
		return channelExport("e", func(e *Export) {
			e.Paths = []model.Pattern{model.MustPattern(prefix + "/channels/**"), model.MustPattern(prefix + "/devices/till")}
		})
	}
	whole, wide := channelExport("e"), channelExport("wide", withoutSupport)
	admin := []Rule{{Pattern: model.Everything, Right: model.RightAdminister}}

	for name, exports := range map[string][2][]Export{"at the site": {{whole}, {within(""), wide}}, "at the relay": {{within("/berlin"), wide}, {whole}}} {
		site, who := atSiteBelow(t, admin, exports[0], exports[1])
		if name == "at the site" { // its consumer mounts both
			who.Restriction.Ways = append(who.Restriction.Ways, Way{Export: "wide", Filters: who.Restriction.Ways[0].Filters})
		}
		who.Author, site.authors = "eva", map[AuthorKey]*Restriction{{Link: "up", Author: "eva"}: who.Restriction}
		who.Restriction = nil

		narrowed, decision := site.ForChannel(who, model.MustPath("/channels/staff"), "email")
		if narrowed == nil {
			t.Fatalf("%s: %s", name, decision.Explain())
		}
		if rightAt(site, who, "/devices/safe", "sql") == model.RightNone || rightAt(narrowed, who, "/devices/till", "sql") == model.RightNone {
			t.Errorf("%s: too little is visible", name)
		}
		if rightAt(narrowed, who, "/devices/safe", "sql") != model.RightNone {
			t.Errorf("%s: the channel sees what another export includes", name)
		}
	}
}
