package server

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/pki"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/router"
	"banyan/store"
)

var autoApprove = model.Argument{Name: "auto_approve", Value: model.Bool(true)}

func linksRequest(function string, arguments ...model.Argument) router.Request {
	return router.Request{Op: controller.OpCall, Path: controller.LinksPath, Name: function, Arguments: arguments}
}

func shopsInvitation(mount string, uses int64, more ...model.Argument) router.Request {
	return linksRequest("invite_many", append(more, textArgument("name", "shops"), textArgument("mount", mount), model.Argument{Name: "uses", Value: model.Int64(uses)})...)
}

func (n *linkedNode) inviteShops(uses int64, more ...model.Argument) string {
	n.t.Helper()
	return n.call("/links", "invite_many", shopsInvitation("/sites/{name}", uses, more...).Arguments...)["token"].Text()
}

// editShops changes the stored invitation, which the node reads at its next start.
func (n *linkedNode) editShops(field string, value any) {
	n.t.Helper()
	put, fields := store.PutRecord{Space: "reusable-invitations", Key: "shops"}, map[string]any{}
	stored, _, _ := n.store.Record(n.t.Context(), put.Space, put.Key)
	if err := json.Unmarshal(stored, &fields); err != nil {
		n.t.Fatal(err)
	}
	fields[field] = value
	put.Value, _ = json.Marshal(fields)
	if _, err := n.commits.Do(n.t.Context(), store.Commit{Changes: []store.Change{put}}); err != nil {
		n.t.Fatal(err)
	}
}

func (n *linkedNode) joinWithSecrets(token string) {
	n.t.Helper()
	n.call("/links", "join", textArgument("token", token), textArgument("right", "configure"), model.Argument{Name: "secrets", Value: model.Bool(true)})
}

func newCandidate(t testing.TB) pki.Peer {
	t.Helper()
	authority, err := pki.Create(t.TempDir(), "shop", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return pki.Peer{Node: authority.ID(), Root: authority.Root()}
}

// redeemAs returns "link NAME." or the refusal.
func (n *linkedNode) redeemAs(who pki.Peer, name, text string) string {
	token, _ := pki.ParseToken(text)
	response, err := n.peers.Redeem(context.Background(), who, &linkv1.RedeemRequest{Secret: token.Secret.Reveal(), Name: name, Attempt: make([]byte, sha256.Size)})
	if err != nil {
		return err.Error()
	}
	return "link " + response.GetLink() + "."
}

func (n *linkedNode) answersProbe(who pki.Peer, name, token, want string) {
	n.t.Helper()
	if got := n.redeemAs(who, name, token); !strings.Contains(got, want) {
		n.t.Errorf("%s: got %q, want %q", name, got, want)
	}
}

func TestReusableInvitationAdmitsOneForItsLastUse(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, first := makeNode(t, "hq"), newCandidate(t)
	token := hq.inviteShops(2)
	hq.answersProbe(first, "shop", token, "link shop.")

	var admitted atomic.Int32
	var work sync.WaitGroup
	start := make(chan struct{})
	for name := range strings.SplitSeq("abcdefghijklmnopqrst", "") {
		who := newCandidate(t)
		work.Go(func() {
			<-start
			if !strings.Contains(hq.redeemAs(who, name, token), "no uses left") {
				admitted.Add(1)
			}
		})
	}
	close(start)
	work.Wait()
	if admitted.Load() != 1 {
		t.Errorf("%d probes got the last use", admitted.Load())
	}

	hq.stop()
	hq.start("hq")
	if hq.inviteShops(2) != token || strings.Contains(hq.log.String(), token) {
		t.Error("the token has changed, or is in the log")
	}
	hq.answersProbe(newCandidate(t), "late", token, "no uses left")
	hq.answersProbe(first, "shop", token, "link shop.")
}

func TestReusableInvitationKeepsItsLimits(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq := makeNode(t, "hq")
	days := func(n time.Duration) model.Argument {
		return model.Argument{Name: "expires", Value: model.Duration(n * 24 * time.Hour)}
	}
	for want, q := range map[string]router.Request{
		"followed by {name}": shopsInvitation("/{name}", 1),
		"below /tenants":     shopsInvitation("/tenants/acme/sites/{name}", 1),
		"or /workers":        shopsInvitation("/workers/{name}", 1),
		"is reserved":        shopsInvitation("/users/{name}", 1),
		"uses must be":       shopsInvitation("/sites/{name}", 0),
		"at most 17520h":     shopsInvitation("/sites/{name}", 1, days(731)),
		"at most 720h":       linksRequest("invite", textArgument("name", "a"), textArgument("role", "consumer"), textArgument("mount", "/sites/a"), days(31)),
	} {
		hq.refusedBy(administrator, want, q)
	}

	token := hq.inviteShops(9, days(90), model.Argument{Name: "max_waiting", Value: model.Int64(1)})
	hq.refusedBy(administrator, "other terms", shopsInvitation("/sites/{name}", 10))
	hq.answersProbe(newCandidate(t), "a", token, "link a.")
	hq.answersProbe(newCandidate(t), "b", token, "limit of waiting probes")
	for range 2 {
		hq.call("/links", "reject", textArgument("probes", "a"))
	}
	hq.answersProbe(newCandidate(t), "b", token, "link b.")

	for range 2 {
		hq.call("/links", "withdraw", textArgument("name", "shops"))
		hq.call("/links", "approve", textArgument("probes", "b"))
	}
	hq.answersProbe(newCandidate(t), "c", token, "was revoked")
	hq.refusedBy(administrator, "was revoked", shopsInvitation("/sites/{name}", 9))
	hq.refusedBy(administrator, "is not waiting", linksRequest("reject", textArgument("probes", "b")))
}

func TestReusableInvitationNeedsEveryMemberUpgraded(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq := makeNode(t, "hq")
	hq.stop()
	hq.Node = hq.openedAt("hq", "127.0.0.1:0")
	older := hq.kinds.SettingNames()
	older["link"] = slices.DeleteFunc(older["link"], func(setting string) bool { return setting == "approval" })
	hq.releases.SetShared(&releases.Version{Kinds: older, Release: releases.Previous})
	hq.run("hq")
	hq.refusedBy(administrator, "newer than the cluster version", shopsInvitation("/sites/{name}", 1))
}

func TestReusableInvitationTakesNothingOver(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/east/works", "view")
	token := hq.inviteShops(20, autoApprove)
	hq.answersProbe(newCandidate(t), "closed", token, "link closed.")
	if _, err := hq.api.Sites.Retire(hq.asks(AdminName), &apiv1.RetireRequest{Path: "/sites/closed"}); err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{"berlin", "east", "closed", "hq", "shops"} {
		hq.answersProbe(newCandidate(t), name, token, "link "+name+"-2.")
	}
	for _, name := range []string{"..", "a/b", "--all", strings.Repeat("a", 64)} {
		hq.answersProbe(newCandidate(t), name, token, "name of")
	}
	if exports := controller.DirectlyBelow(hq.tree, controller.ExportsPath); len(exports) > 0 {
		t.Errorf("%s was created", exports[0].Path)
	}

	copied := pki.Peer{Node: berlin.authority.ID(), Root: berlin.authority.Root()}
	single := hq.call("/links", "invite", textArgument("name", "b"), textArgument("role", "consumer"), textArgument("mount", "/sites/b"))["token"].Text()
	hq.answersProbe(copied, "berlin", single, "leave that link alone")
	hq.answersProbe(copied, "berlin", token, "leave that link alone")
	hq.call("/links/berlin", "revoke")
	hq.answersProbe(copied, "berlin", token, "cannot replace it")

	hq.editShops("restore", "another")
	hq.stop()
	hq.start("hq")
	hq.answersProbe(newCandidate(t), "restored", token, "link restored.")
	if hq.has("/mounts/restored") {
		t.Error("an invitation from before a restore still approves by itself")
	}
}

func TestReusableInvitationWaitsAcrossRestartsAndItsEnd(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, shop := makeNode(t, "hq"), makeNode(t, "shop")
	token := hq.inviteShops(5)
	shop.joinWithSecrets(token)
	hq.set("/links/shop", "enabled", model.Bool(true)) // is no approval
	hq.refusedBy(administrator, "set by the node", router.Request{Op: controller.OpSet, Path: model.MustPath("/links/shop"), Name: "approval"})

	parsed, _ := pki.ParseToken(token)
	hq.editShops("until", time.Now().Add(-72*time.Hour))
	hq.stop()
	shop.stop()
	hq.startAt("hq", parsed.Addresses[0])
	shop.start("shop")
	shop.waits("/links/hq:detail", func(got string) bool { return strings.Contains(got, pki.AwaitsApproval) })
	if hq.has("/mounts/shop") || hq.has("/sites/shop/system") {
		t.Error("a waiting probe is mounted")
	}
	hq.answersProbe(newCandidate(t), "late", token, "expired")

	hq.call("/links", "approve", model.Argument{Name: "all", Value: model.Bool(true)})
	hq.waits("/sites/shop/system:name", is("shop good"))
	hq.answersProbe(pki.Peer{Node: shop.authority.ID(), Root: shop.authority.Root()}, "shop", token, "leave that link alone")
	parsed.Expires = time.Now().Add(-time.Hour)
	shop.joinWithSecrets(parsed.Reveal()) // as when a playbook runs again
}

func TestReusableInvitationWithholdsSecretsUntilApproval(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, north, shop := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "shop")
	north.joinWithSecrets(hq.call("/links", "invite", textArgument("name", "north"), textArgument("role", "consumer"), textArgument("mount", "/north"))["token"].Text())
	shop.joinWithSecrets(north.inviteShops(1, autoApprove))
	settings := []model.Argument{textArgument("address", "127.0.0.1:1"), {Name: "enabled", Value: model.Bool(false)}, textArgument("community", "s3cret")}
	for _, n := range []*linkedNode{north, shop} {
		n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/old"), Kind: "snmp", Arguments: settings})
	}
	hq.until("the device is mirrored", func() bool { return hq.has("/north/sites/shop/devices/old") })

	const refusal = "no person has approved the probe shop"
	for n, root := range map[*linkedNode]string{north: "", hq: "/north"} {
		old, fresh := model.MustPath(root+"/sites/shop/devices/old"), model.MustPath(root+"/sites/shop/devices/new")
		n.set(old.String(), "poll_interval", model.Duration(time.Hour))
		for _, q := range []router.Request{
			{Op: controller.OpSet, Path: old, Name: "community", Value: model.String("s3cret")},
			{Op: controller.OpSet, Path: old, Name: "community", Value: model.String("queued"), Until: model.TimeOf(time.Now().Add(time.Hour))},
			{Op: controller.OpCreate, Path: fresh, Kind: "snmp", Arguments: settings},
			{Op: controller.OpApply, Edits: []router.Edit{{Op: controller.OpSet, Path: old, Settings: settings}}},
			{Op: controller.OpApply, DryRun: true, Edits: []router.Edit{{Op: controller.OpCreate, Path: fresh, Kind: "snmp", Settings: settings}}},
			{Op: controller.OpCall, Path: old.Parent(), Name: "discover", Arguments: []model.Argument{textArgument("subnet", "no subnet"), settings[2]}},
		} {
			n.refusedBy(administrator, refusal, q)
		}
		_, err := n.api.Sites.HandOver(n.asks(AdminName), &apiv1.HandOverRequest{Path: root + "/devices/old", To: fresh.String(), Secrets: map[string]string{"community": "s3cret"}})
		if err == nil || !strings.Contains(err.Error(), refusal) || !north.has("/devices/old") {
			t.Errorf("hand-over: %v", err)
		}
	}

	north.refusedBy(administrator, refusal, router.Request{
		Op: controller.OpCall, Path: model.MustPath("/sites/shop/devices/old"), Name: "tunnel_open", Direct: true,
		Arguments: []model.Argument{{Name: "port", Value: model.Int64(1)}},
	})

	north.call("/links", "approve", textArgument("probes", shop.authority.ID().String()))
	hq.set("/north/sites/shop/devices/old", "community", model.String("s3cret"))
}
