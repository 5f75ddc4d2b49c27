package server

import (
	"strings"
	"testing"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

const regionLinks = "/regions/north/links"

func probeCall(links, function, name string, more ...model.Argument) router.Request {
	return router.Request{Op: controller.OpCall, Path: model.MustPath(links), Name: function, Arguments: append(more, textArgument("name", name))}
}

func probeInvitation(links, name, mount string, more ...model.Argument) router.Request {
	return probeCall(links, access.FunctionInviteProbe, name, append(more, textArgument("mount", mount))...)
}

// refusedBy requires an error that contains want.
func (n *linkedNode) refusedBy(who access.Principal, want string, q router.Request) {
	n.t.Helper()
	if _, err := n.router.Execute(n.t.Context(), who, q); err == nil || !strings.Contains(err.Error(), want) {
		n.t.Errorf("%s %s %v: got %v, want %q", q.Path, q.Name, q.Arguments, err, want)
	}
}

func TestOnlyAnAdministratorInvitesAProbeBelowARegion(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, north, kiel := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "kiel")
	linkUp(north, hq, "north", "/regions/north", "configure")
	hq.waits("/regions/north/links/hq:state", is("up good"))
	invite := probeInvitation(regionLinks, "kiel", "/sites/kiel")
	hq.refusedBy(administrator, "administer is needed", invite)

	north.set("/exports/hq", "right", model.String("administer"))
	hq.waits("/regions/north/exports/hq:right", is("administer good"))
	hq.refusedBy(hq.confinedUser("eva", rule("/**", model.RightConfigure)), "administer is needed", invite)
	ben := hq.confinedUser("ben", rule("/regions/north/sites/**", model.RightView), rule("/regions/**", model.RightAdminister))
	hq.refusedBy(ben, "may not configure the probe's mount point", invite)
	for _, extra := range []string{"role", "right", "dials", "proxy"} {
		hq.refusedBy(administrator, "no parameter", probeInvitation(regionLinks, "kiel", "/sites/kiel", textArgument(extra, "provider")))
	}
	hq.refusedBy(administrator, "mount point", probeInvitation(regionLinks, "kiel", "/users/kiel"))
	hq.refusedBy(administrator, "not over a link", probeCall(regionLinks, "invite", "kiel", textArgument("role", "provider")))
	if got := north.read("/links/kiel:role"); got != "absent" {
		t.Fatalf("a refused invitation made a link: %s", got)
	}

	// A withdrawn invitation lets nobody in, and frees the name.
	invited := func() model.Argument {
		return textArgument("token", hq.call(regionLinks, access.FunctionInviteProbe, invite.Arguments...)["token"].Text())
	}
	first, withdraw := invited(), probeCall(regionLinks, access.FunctionWithdrawProbe, "kiel")
	hq.refusedBy(ben, "may not configure", withdraw)
	hq.must(withdraw)
	if _, err := kiel.execute(router.Request{Op: controller.OpCall, Path: controller.LinksPath, Name: "join", Arguments: []model.Argument{first}}); err == nil {
		t.Error("joined with a withdrawn invitation")
	}

	kiel.call("/links", "join", invited(), textArgument("right", "administer"))
	hq.waits("/regions/north/sites/kiel/system:name", is("kiel good"))
	if by := north.read("/links/kiel:invitation_by"); !strings.Contains(by, "admin@hq") {
		t.Errorf("invited by %s", by)
	}
	north.call("/links", "invite", textArgument("name", "up"), textArgument("role", "provider"))
	for name, want := range map[string]string{"kiel": "has joined", "hq": "has joined", "up": "not for a probe"} {
		hq.refusedBy(administrator, want, probeCall(regionLinks, access.FunctionWithdrawProbe, name))
	}

	// Two tiers down, every export on the way has a say.
	const kielLinks = "/regions/north/sites/kiel/links"
	hq.waits(kielLinks+"/north:state", is("up good"))
	hq.must(probeInvitation(kielLinks, "dock", "/sites/dock"))
	north.set("/exports/hq", "right", model.String("configure"))
	hq.waits("/regions/north/exports/hq:right", is("configure good"))
	hq.refusedBy(administrator, "administer is needed", probeInvitation(kielLinks, "pier", "/sites/pier"))
}

func TestASiteIsLabelledFromAbove(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, kiel := makeNode(t, "hq"), makeNode(t, "kiel")
	linkUp(kiel, hq, "kiel", "/sites/kiel", "operate")
	hq.waits("/sites/kiel/system:name", is("kiel good"))
	batch := func(edits ...router.Edit) router.Request { return router.Request{Op: controller.OpApply, Edits: edits} }
	label := relabel("/sites/kiel/system", "Kiel harbour")
	hq.refusedBy(administrator, "configure is needed", batch(label))

	kiel.set("/exports/hq", "right", model.String("configure"))
	hq.waits("/sites/kiel/exports/hq:right", is("configure good"))
	tagged := label
	tagged.Tags = model.Tags{"ring": "canary"}
	for _, edit := range []router.Edit{tagged, relabel("/sites/kiel/links/hq", "x"), change("/sites/kiel/system", textArgument("log_level", "debug"))} {
		hq.refusedBy(administrator, "not over a link", batch(edit))
	}

	hq.must(batch(label))
	if system, _ := kiel.Tree().Lookup(controller.SystemPath); system.Label != "Kiel harbour" {
		t.Errorf("the label is %q", system.Label)
	}
}
