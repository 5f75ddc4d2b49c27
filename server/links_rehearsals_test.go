package server

import (
	"context"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"
)

func (n *linkedNode) lines() *links.Rehearsals { return n.peers.Rehearsed }

// auditHas counts the audit rows that record the end of a network fault injection.
func (n *linkedNode) auditHas(text string) int {
	n.t.Helper()
	found := 0
	for _, row := range n.call("/system", audit.FunctionAudit, textArgument("path", "/links"))["rows"].Table().Rows {
		line := ""
		for _, cell := range row {
			line += cell.String() + " "
		}
		if strings.Contains(line, text) {
			found++
		}
	}
	return found
}

// TestRehearsal checks that an injected outage looks like a real one at both ends, and is reported at
// the node that injects it. It ends on request, on expiry, when its controller disappears, and when
// the node stops.
func TestRehearsal(t *testing.T) {
	needs.Time(t)
	useShortBeat(t)
	// Not parallel: it has a time limit of a second or two.
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "administer")
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	berlin.waits("/links/hq:rehearsal", is(" good"))
	rehearse := func(what string, lasts time.Duration) map[string]model.Value {
		t.Helper()
		return berlin.call("/links/hq", links.FunctionRehearse, textArgument("what", what), model.Argument{Name: "for", Value: model.Duration(lasts)})
	}
	healed := func(how string) {
		t.Helper()
		berlin.waits("/links/hq:rehearsal", is(" good"))
		berlin.waits("/links/hq:state", is("up good"))
		hq.waits("/links/berlin:state", is("up good"))
		hq.waits("/sites/berlin/system:name", is("berlin good"))
		deadline := time.Now().Add(5 * time.Second)
		for berlin.auditHas("ended: "+how) != 1 {
			if time.Now().After(deadline) {
				t.Fatalf("the audit log says %d times that %s", berlin.auditHas("ended: "+how), how)
			}
			<-time.After(20 * time.Millisecond)
		}
	}

	began := rehearse("block=in", time.Minute)
	if got := berlin.read("/links/hq:rehearsal"); !strings.HasPrefix(got, "block=in, by admin until ") {
		t.Errorf("the link shows %q", got)
	}
	if n := berlin.peers.Rehearsals(); n != 1 {
		t.Errorf("%d are counted", n)
	}
	hq.waits("/sites/berlin/system:name", is("berlin uncertain/stale"))
	berlin.waits("/links/hq:state", func(got string) bool { return got != "up good" })
	_, err := berlin.execute(router.Request{Op: controller.OpCall, Path: model.MustPath("/links/hq"), Name: links.FunctionRehearse, Arguments: []model.Argument{
		textArgument("what", "cut"), {Name: "for", Value: model.Duration(time.Second)},
	}})
	if model.KindOf(err) != model.KindExists || !strings.Contains(err.Error(), "by admin and lasting until") {
		t.Errorf("a second one: %v", err)
	}
	if now := berlin.call("/links/hq", links.FunctionKeepRehearsing, textArgument("id", began["id"].Text()))["now"].Text(); now != "block=in" {
		t.Errorf("now it does %q", now)
	}
	berlin.call("/links/hq", links.FunctionEndRehearsal)
	healed("a user ended it")
	if _, err := berlin.execute(router.Request{Op: controller.OpCall, Path: model.MustPath("/links/hq"), Name: links.FunctionKeepRehearsing, Arguments: []model.Argument{
		textArgument("id", began["id"].Text()),
	}}); model.KindOf(err) != model.KindNotFound {
		t.Errorf("one that is over is extended: %v", err)
	}

	rehearse("cut", time.Second)
	healed("its duration was over")

	berlin.lines().Lease = 500 * time.Millisecond // as if its controller had died
	rehearse("block=both", time.Hour)
	healed("its client stopped renewing the lease")
	berlin.lines().Lease = links.RehearsalLease

	// X7: a request over a link cannot inject faults into that same link.
	for _, function := range []string{links.FunctionRehearse, links.FunctionKeepRehearsing, links.FunctionEndRehearsal} {
		arguments := []model.Argument{textArgument("id", "x")}
		if function == links.FunctionRehearse {
			arguments = []model.Argument{textArgument("what", "cut"), {Name: "for", Value: model.Duration(time.Second)}}
		}
		if function == links.FunctionEndRehearsal {
			arguments = nil
		}
		who := access.Principal{Chain: access.Chain{Person: access.Person{Name: AdminName}}}
		_, err := hq.Router().Execute(context.Background(), who, router.Request{Op: controller.OpCall, Path: model.MustPath("/sites/berlin/links/hq"), Name: function, Arguments: arguments})
		if kind := model.KindOf(err); kind != model.KindDenied && kind != model.KindNotFound {
			t.Errorf("%s over the link: %v", function, err)
		}
	}

	rehearse("block=both", time.Hour)
	berlin.stop()
	berlin.start("berlin")
	healed("the node is shutting down")
}

// TestRehearsalEndsWithItsLink checks that disabling a link ends its injected faults.
func TestRehearsalEndsWithItsLink(t *testing.T) {
	needs.Time(t)
	useShortBeat(t)
	// Not parallel: it has a time limit of a second or two.
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	hq.waits("/links/berlin:state", is("up good"))
	hq.call("/links/berlin", links.FunctionRehearse, textArgument("schedule", "for=1s delay=10ms; after=1s for=1h refuse"), model.Argument{Name: "for", Value: model.Duration(time.Hour)})
	if got := hq.read("/links/berlin:rehearsal"); !strings.Contains(got, "now delay=10ms") && !strings.Contains(got, "now  good") {
		t.Errorf("the link shows %q", got)
	}
	if _, err := hq.execute(router.Request{Op: controller.OpSet, Path: model.MustPath("/links/berlin"), Name: auth.SettingEnabled, Value: model.Bool(false)}); err != nil {
		t.Fatal(err)
	}
	hq.waits("/links/berlin:rehearsal", is(" good"))
	_, err := hq.execute(router.Request{Op: controller.OpCall, Path: model.MustPath("/links/berlin"), Name: links.FunctionRehearse, Arguments: []model.Argument{
		textArgument("what", "cut"), {Name: "for", Value: model.Duration(time.Second)},
	}})
	if model.KindOf(err) != model.KindUnsupported {
		t.Errorf("on a link that is not in use: %v", err)
	}
}
