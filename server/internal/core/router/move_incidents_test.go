package router_test

import (
	"testing"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/subjects"
	"banyan/server/moduletest"
)

// The entries of this test are never rewritten, so the moment after the move lasts.
func TestEntriesStayHiddenWhenTheirRuleFollowsAMove(t *testing.T) {
	entry := model.Schema{
		Kind: access.KindIncidentEntry, Description: "An entry.", Traits: controller.FolderSchema.Traits,
		Settings: []model.Setting{model.TextOption(subjects.SettingAbout, model.Plain, "What it quotes.")},
	}
	n := moduletest.Start(t, func(*moduletest.Node) []controller.Module {
		return []controller.Module{{Name: "entries", Kinds: []controller.Declaration{{Schema: entry, Kind: controller.Kind{Controller: controller.Folders{}}}}}}
	})
	n.Admin().Create("/devices/vault", "folder")
	hidden := map[string]string{
		"alert":   `{"path":"/alerts/wet/devices/vault/1","kind":"` + access.KindOpenAlert + `","subject":"/devices/vault"}`,
		"named":   `{"path":"/alerts/wet/devices/pump/1","kind":"` + access.KindOpenAlert + `","subject":"/devices/pump","named":["/devices/vault/door"]}`,
		"command": `{"path":"/devices/vault","kind":"folder"}`,
	}
	for name, quote := range hidden {
		n.Admin().Create("/incidents/a/"+name, entry.Kind, `about={"quotes":[`+quote+`]}`)
	}
	n.Admin().Create("/incidents/a/other", entry.Kind, `about={"quotes":[{"path":"/devices/pump","kind":"folder"}]}`)
	plumber := n.AddUser("plumber", "/devices/vault/**,none", "/**,view")

	n.Admin().Execute(router.Request{Op: controller.OpApply, Edits: []router.Edit{
		{Op: controller.OpMove, Path: model.MustPath("/devices/vault"), To: model.MustPath("/devices/safe"), Rights: true},
	}})
	plumber.Read("/incidents/a/other:about")
	for name := range hidden {
		n.Admin().Read("/incidents/a/" + name + ":about")
		plumber.Refused(model.KindNotFound, "").Read("/incidents/a/" + name + ":about")
	}
}

func TestAlertsStayHiddenWhenTheirRuleFollowsAMove(t *testing.T) {
	alert := model.Schema{
		Kind: access.KindOpenAlert, Description: "An alert.", Traits: controller.FolderSchema.Traits,
		Settings: []model.Setting{model.TextOption("state", model.Plain, "Its record.")},
	}
	n := moduletest.Start(t, func(*moduletest.Node) []controller.Module {
		return []controller.Module{{Name: "alerts", Kinds: []controller.Declaration{{Schema: alert, Kind: controller.Kind{Controller: controller.Folders{}}}}}}
	})
	n.Admin().Create("/devices/vault", "folder")
	const ofVault, ofPump = "/alerts/wet/devices/vault/1", "/alerts/wet/devices/pump/1"
	n.Admin().Create(ofVault, alert.Kind, `state={"definition":"/alerts/wet","path":"/devices/vault"}`)
	n.Admin().Create(ofPump, alert.Kind, `state={"definition":"/alerts/wet","path":"/devices/pump"}`)
	plumber := n.AddUser("plumber", "/devices/vault/**,none", "/**,view")

	n.Admin().Execute(router.Request{Op: controller.OpApply, Edits: []router.Edit{
		{Op: controller.OpMove, Path: model.MustPath("/devices/vault"), To: model.MustPath("/devices/safe"), Rights: true},
	}})
	plumber.Read(ofPump + ":state")
	n.Admin().Read(ofVault + ":state")
	plumber.Refused(model.KindNotFound, "").Read(ofVault + ":state")
}
