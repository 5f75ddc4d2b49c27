package server

import (
	"strings"
	"testing"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

func TestUserMadeOverALinkKeepsItsRestrictions(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	site, hq := makeNode(t, "site"), makeNode(t, "hq")
	linkUp(site, hq, "site", "/site", "administer")
	export := controller.DirectlyBelow(site.Tree(), controller.ExportsPath)[0].Path.String()
	site.succeeds(setRequest(export, "preset", model.String("custom")))
	site.succeeds(setRequest(export, "people", model.Bool(true)))
	site.succeeds(setRequest(export, "secrets", model.Bool(true)))

	create := func(path, kind string, settings ...model.Argument) router.Request {
		return router.Request{Op: controller.OpCreate, Path: model.MustPath(path), Kind: kind, Arguments: settings}
	}
	rules := model.Argument{Name: auth.SettingRules, Value: auth.RulesValue([]access.Rule{
		rule("/devices/**", model.RightConfigure), rule("/users/**", model.RightAdminister),
	})}
	site.succeeds(create("/devices/traps", "snmptrap", textArgument("listen", porttest.Reserve(t)), textArgument("communities", "public")))
	for _, name := range []string{"local", "reset", "member"} {
		site.succeeds(create("/users/"+name, controller.KindUser, rules))
	}
	hq.waits("/site/users/member:enabled", is("true good"))

	hq.succeeds(create("/site/users/made", controller.KindUser, rules))
	hq.succeeds(setRequest("/site/users/reset", auth.SettingPassword, model.String("known at the centre")))
	hq.succeeds(create("/site/roles/staff", controller.KindRole, rules))
	site.succeeds(setRequest("/users/member", auth.SettingRoles, model.String("staff")))
	hq.succeeds(setRequest("/site/users/local", "api_rate", model.Int64(50)))

	try := func(name, refusal string, q router.Request) {
		t.Helper()
		_, err := site.Router().Execute(t.Context(), auth.Principal(name, "site"), q)
		if (err == nil) != (refusal == "") || err != nil && !strings.Contains(err.Error(), refusal) {
			t.Errorf("%s at %s: got %v, want %q", name, q.Path, err, refusal)
		}
	}
	token := func(user string) router.Request {
		return router.Request{Op: controller.OpCall, Path: model.MustPath("/users/" + user), Name: auth.FunctionCreateToken, Arguments: []model.Argument{textArgument("name", "t")}}
	}
	localOnly := setRequest("/devices/traps", "mibs", model.String("other"))

	try("made", "", create("/users/second", controller.KindUser, rules))
	for _, name := range []string{"made", "reset", "member", "second"} {
		try(name, "were set over one", localOnly)
		try(name, "only for users with from_link", token("local"))
		try(name, "can clear from_link", setRequest("/users/made", access.SettingFromLink, model.Bool(false)))
		try(name, "", token(name))
		try(name, "", create("/devices/of-"+name, "simulator"))
	}
	try("local", "", localOnly)

	site.succeeds(setRequest("/users/made", access.SettingFromLink, model.Bool(false)))
	site.succeeds(setRequest("/roles/staff", access.SettingFromLink, model.Bool(false)))
	site.succeeds(setRequest("/users/reset", auth.SettingRules, auth.RulesValue([]access.Rule{rule("/**", model.RightAdminister)})))
	for _, name := range []string{"made", "reset", "member"} {
		try(name, "", localOnly)
	}
}
