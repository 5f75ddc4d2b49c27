package server

import (
	"encoding/binary"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/peering"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"

	pb "google.golang.org/protobuf/proto"
)

// A mount's enrolment policy limits which nodes behind the provider are accepted. Excluded nodes
// disappear within 10 s and are named, and they return when permitted again. The provider refuses up
// front to enrol a node that would be excluded, and names the node whose policy excludes it.
func TestEnrolmentIsPermitted(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, north, berlin := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "berlin")
	linkUp(north, hq, "north", "/regions/north", "configure")
	linkUp(berlin, north, "berlin", "/sites/berlin", "configure")
	const deep = "/regions/north/sites/berlin/system:name"
	hq.waits(deep, is("berlin good"))
	gone := func() {
		t.Helper()
		began := time.Now()
		hq.waits(deep, is("absent"))
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("it went after %s", took)
		}
		hq.waits("/mounts/north:refused", func(v string) bool { return strings.Contains(v, "berlin (") })
		hq.waits("/regions/north/system:name", is("north good"))
	}
	invite := func(mount string) error {
		_, err := north.execute(router.Request{Op: controller.OpCall, Path: controller.LinksPath, Name: "invite", Arguments: []model.Argument{
			textArgument("name", "next"), textArgument("role", "consumer"), textArgument("mount", mount),
		}})
		return err
	}
	refuses := func(mount string) {
		t.Helper()
		north.until("an invitation is refused early", func() bool {
			err := invite(mount)
			if err == nil {
				north.call("/links", "withdraw", textArgument("name", "next"))
			}
			return err != nil && strings.Contains(err.Error(), "hq accepts")
		})
	}
	hq.set("/mounts/north", links.SettingEnrol, model.Bool(false))
	gone()
	refuses("/sites/next")
	hq.set("/mounts/north", links.SettingEnrol, model.Bool(true))
	hq.waits(deep, is("berlin good"))
	hq.set("/mounts/north", links.SettingEnrolPaths, model.String("/sites/berlin"))
	refuses("/sites/next")
	hq.waits(deep, is("berlin good"))
	hq.set("/mounts/north", links.SettingEnrolPaths, model.String(""))
	north.until("an invitation is made again", func() bool { return invite("/sites/next") == nil })

	hq.call("/links", "revoke_node", textArgument("node", "berlin"))
	gone()
	north.waits("/sites/berlin/system:name", is("berlin good")) // the policy does not restrict north's own tree
	north.until("north is told", func() bool { return north.peers.CheckRevoked(berlin.ID()) != nil })
	hq.call("/links", "admit_node", textArgument("node", "berlin")) // by the name that it had
	hq.waits(deep, is("berlin good"))
}

// TestPermitGoesWithItsLink checks that a consumer's enrolment policy is forgotten along with the
// link or export that it applied to.
func TestPermitGoesWithItsLink(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	links := berlin.peers
	keeps := func(key string) bool { return slices.Contains(links.PolicyKeys(), key) }
	berlin.until("hq has said what it permits", func() bool { return keeps("hq/hq") })
	links.Permitted(peering.Permitted{Link: "hq", Export: "before"})
	links.Permitted(peering.Permitted{Link: "before", Export: "hq"})
	berlin.until("what is gone permits nothing", func() bool { return !keeps("hq/before") && !keeps("before/hq") })
	if !keeps("hq/hq") {
		t.Error("what hq permits is forgotten")
	}
}

// Invitations are listed with their outcome, end when they are withdrawn, and are eventually removed.
func TestInvitationsAreListedAndWithdrawn(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "used", "/sites/used", "view")
	token := hq.call("/links", "invite", textArgument("name", "open"), textArgument("role", "consumer"), textArgument("mount", "/sites/open"))["token"].Text()
	states := func() string {
		var all []string
		for _, row := range hq.call("/links", "invitations")["invitations"].Table().Rows {
			all = append(all, row[0].Text()+" "+row[4].Text()+" by "+row[2].Text())
		}
		return strings.Join(all, ", ")
	}
	if got := states(); got != "open open by admin@hq, used used by admin@hq" && got != "open open by admin, used used by admin" {
		t.Errorf("invitations are %s", got)
	}
	hq.call("/links", "withdraw", textArgument("name", "open"))
	for _, left := range []string{"/links/open", "/mounts/open"} {
		if _, there := hq.tree.Lookup(model.MustPath(left)); there {
			t.Errorf("%s is left of what was withdrawn", left)
		}
	}
	if _, err := makeNode(t, "late").execute(router.Request{Op: controller.OpCall, Path: controller.LinksPath, Name: "join", Arguments: []model.Argument{textArgument("token", token)}}); err == nil {
		t.Error("joined by an invitation that was withdrawn")
	}
	if _, err := hq.execute(router.Request{Op: controller.OpCall, Path: controller.LinksPath, Name: "withdraw", Arguments: []model.Argument{textArgument("name", "used")}}); err == nil {
		t.Error("an invitation that was used was withdrawn")
	}
}

// With several consumers, the strictest policy does not restrict the others: not who may join, nor
// where, nor what is sent to the nodes below. The policies, including this node's own, must fit in
// one frame.
func TestOneConsumerNarrowsNothingForOthers(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, other, north, berlin := makeNode(t, "hq"), makeNode(t, "other"), makeNode(t, "north"), makeNode(t, "berlin")
	linkUp(north, hq, "north", "/regions/north", "view")
	linkUp(north, other, "north", "/regions/north", "view")
	linkUp(berlin, north, "berlin", "/sites/berlin", "view")
	peers := north.peers
	// The test speaks for the consumers. Their own policies, sent at each connection, would replace its.
	north.until("both consumers have sent their policies", func() bool {
		return len(peers.PolicyKeys()) == 2
	})
	for name, consumer := range map[string]*linkedNode{"hq": hq, "other": other} {
		north.waits("/links/"+name+":state", is("up good"))
		consumer.stop()
		north.waits("/links/"+name+":state", func(state string) bool { return state != "up good" })
	}
	c, _ := north.tree.Lookup(model.MustPath("/mounts/berlin"))
	told := func() *linkv1.Permit {
		return peers.Permission(&c, model.MustPath("/sites/berlin"), peers.PermitsTold(controller.DirectlyBelow(peers.Tree, controller.LinksPath))).Told
	}
	next := model.MustPath("/sites/next")
	narrow := func(link string) {
		peers.Permitted(peering.Permitted{Link: link, Export: link, By: link, Until: 1, Revoked: []model.NodeID{berlin.ID()}})
	}
	narrow("other")
	if err := peers.CheckEnrol(next); err != nil {
		t.Errorf("one of two takes no nodes: %v", err)
	}
	if err := peers.CheckRevoked(berlin.ID()); err != nil {
		t.Errorf("one of two has revoked it: %v", err)
	}
	if !pb.Equal(told(), links.FreePermit) {
		t.Errorf("berlin is told %v", told())
	}
	narrow("hq")
	if err := peers.CheckEnrol(next); err == nil || !strings.Contains(err.Error(), "accepts no nodes") {
		t.Errorf("none takes nodes: %v", err)
	}
	if peers.CheckRevoked(berlin.ID()) == nil || told().GetNodes() != 0 || told().GetUntil() != 1 || len(told().GetRevoked()) != 1 {
		t.Errorf("both have revoked it: berlin is told %v", told())
	}
	many := peering.Permitted{Link: "hq", Export: "hq", Nodes: peering.Unlimited, Hops: peering.Unlimited, Revoked: make([]model.NodeID, peering.MostRevoked)}
	for i := range many.Revoked {
		binary.BigEndian.PutUint64(many.Revoked[i][:], uint64(i))
	}
	peers.Permitted(many)
	many.Link, many.Export = "other", "other"
	peers.Permitted(many)
	north.call("/links", "revoke_node", textArgument("node", hq.ID().String()))
	if got := told().GetRevoked(); len(got) != peering.MostRevoked || !slices.ContainsFunc(got, func(id []byte) bool { return model.NodeID(id) == hq.ID() }) {
		t.Errorf("berlin is told of %d nodes, or not of the one that north has revoked itself", len(got))
	}
	north.set("/links/other", links.SettingRevoked, model.Bool(true))
	narrow("hq")
	narrow("other")
	peers.Permitted(peering.Permitted{Link: "hq", Export: "hq", Nodes: peering.Unlimited, Hops: peering.Unlimited})
	if err := peers.CheckRevoked(berlin.ID()); err != nil {
		t.Errorf("a consumer that was revoked itself says who may join: %v", err)
	}
}

func TestNodeThatIsAdmittedAfterARestartReturns(t *testing.T) {
	t.Parallel()
	hq, north, berlin := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "berlin")
	linkUp(north, hq, "north", "/north", "view")
	linkUp(berlin, north, "berlin", "/berlin", "view")
	const deep = "/north/berlin/system:name"
	hq.waits(deep, is("berlin good"))
	hq.call("/links", "revoke_node", textArgument("node", "berlin"))
	hq.waits(deep, is("absent"))

	hq.restartAt("hq", hq.LinksAddress())
	hq.waits("/north/system:name", is("north good"))
	hq.call("/links", "admit_node", textArgument("node", "berlin"))
	hq.waits(deep, is("berlin good"))
}

// Nodes that are revoked at the same time are all revoked.
func TestRevokedAtOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq := makeNode(t, "hq")
	var work sync.WaitGroup
	const many = 16
	for i := range many {
		work.Go(func() {
			id := model.NodeID{0: byte(i + 1)}
			hq.call("/links", "revoke_node", textArgument("node", id.String()))
		})
	}
	work.Wait()
	if got := len(hq.peers.RevokedIDs()); got != many {
		t.Errorf("%d nodes are revoked of %d", got, many)
	}
	list := strings.Repeat(hq.ID().String()+",", links.MostRevokedNodes+1)
	if _, err := hq.execute(setRequest("/links", links.SettingRevokedIDs, model.String(list))); err == nil {
		t.Error("more nodes are revoked than are told")
	}
}

// When a link is cut, the mount names it and gives the reason, and the node list shows the connection
// state and its start time for each node behind it.
func TestCutLinkIsNamed(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	useShortBeat(t)
	n := makeTiers(t)
	lines := func() map[string]string {
		lines := map[string]string{}
		for _, row := range n.hq.call("/links", links.FunctionNodes)["nodes"].Table().Rows {
			lines[row[0].Text()] = row[7].Text()
			if row[7].Text() != "unknown" && row[8].Type() != model.TypeTime { // an unknown state has no start time either
				t.Errorf("since when the line to %s is %s is not told", row[0].Text(), row[7].Text())
			}
		}
		return lines
	}
	n.hq.until("both lines are up", func() bool { l := lines(); return l["north"] == "up" && l["berlin"] == "up" })
	n.berlin.stop()
	n.north.waits("/mounts/berlin:detail", func(v string) bool { return strings.Contains(v, "link berlin is connecting: berlin") })
	n.hq.until("the line to berlin is not up", func() bool { l := lines(); return l["north"] == "up" && l["berlin"] == "connecting" })
	n.north.stop()
	n.hq.waits("/mounts/north:detail", func(v string) bool { return strings.Contains(v, "link north is connecting: north") })
	n.hq.until("neither line is up", func() bool { l := lines(); return l["north"] == "connecting" && l["berlin"] == "connecting" })
}
