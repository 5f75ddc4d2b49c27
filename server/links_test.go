package server

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// linkedNode is a running node of a test.
type linkedNode struct {
	*Node
	t    testing.TB
	dir  string
	stop func()
	log  safeBuffer

	drivers      []devices.Driver // nil for those of the program
	certificates config.Certificates
	changeFile   func(*config.File) // nil for none
}

// safeBuffer collects a node's log output.
type safeBuffer struct {
	mu  sync.Mutex
	all strings.Builder
}

func (b *safeBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.all.Write(p)
}

func (b *safeBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.all.String()
}

var administrator = access.Principal{Chain: access.Chain{Person: access.Person{Name: AdminName}}}

func makeNode(t *testing.T, name string) *linkedNode { return makeNodeWith(t, name, nil) }

func makeNodeWith(t testing.TB, name string, drivers []devices.Driver) *linkedNode {
	t.Helper()
	n := &linkedNode{t: t, dir: t.TempDir(), drivers: drivers}
	if _, err := Init(context.Background(), n.dir, name, nil); err != nil {
		t.Fatal(err)
	}
	n.start(name)
	return n
}

// start runs the node at a new address, which stays reserved so that startAt can use it again.
func (n *linkedNode) start(name string) { n.startAt(name, porttest.Reserve(n.t)) }

func (n *linkedNode) startAt(name, address string) {
	n.t.Helper()
	n.Node = n.openedAt(name, address)
	n.run(name)
}

// openedAt opens the node without running it.
func (n *linkedNode) openedAt(name, address string) *Node {
	n.t.Helper()
	file := config.File{Name: name, Data: n.dir, Certificates: n.certificates}
	file.Listeners.API, file.Listeners.Links = "127.0.0.1:0", address
	if n.changeFile != nil {
		n.changeFile(&file)
	}
	made, err := New(context.Background(), config.Config{
		Drivers: n.drivers, File: file, Beat: beatOf(n.t), Logger: hclog.New(&hclog.LoggerOptions{Output: &n.log}),
	})
	if err != nil {
		n.t.Fatal(err)
	}
	return made
}

// run runs a node that was made, and waits until it serves: tests call its router directly.
func (n *linkedNode) run(name string) {
	made := n.Node
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	starting, started := context.WithCancel(context.Background())
	serving := made.cfg.Serving
	made.cfg.Serving = func() {
		serving()
		started()
	}
	go func() {
		defer started()
		done <- made.Run(ctx)
	}()
	<-starting.Done()

	stopped := false
	n.stop = func() {
		if stopped {
			return
		}
		stopped = true
		cancel()
		if err := <-done; err != nil {
			n.t.Errorf("%s ended with %v", name, err)
		}
	}
	n.t.Cleanup(n.stop)
}

func (n *linkedNode) execute(q router.Request) (router.Response, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	return n.Router().Execute(ctx, administrator, q)
}

func (n *linkedNode) call(path, function string, arguments ...model.Argument) map[string]model.Value {
	n.t.Helper()
	response, err := n.execute(router.Request{Op: controller.OpCall, Path: model.MustPath(path), Name: function, Arguments: arguments})
	if err != nil {
		n.t.Fatal(err)
	}
	results := make(map[string]model.Value)
	for _, r := range response.Results {
		results[r.Name] = r.Value
	}
	return results
}

func textArgument(name, value string) model.Argument {
	return model.Argument{Name: name, Value: model.String(value)}
}

// read returns the value and quality of a setting or variable.
func (n *linkedNode) read(address string) string {
	a, err := model.ParseAddress(address)
	if err != nil {
		n.t.Fatal(err)
	}
	r, there := n.Tree().Read(a)
	if !there {
		return "absent"
	}
	return fmt.Sprint(r.Sample.Value, " ", r.Sample.Quality)
}

func (n *linkedNode) waits(address string, holds func(string) bool) {
	n.t.Helper()
	waittest.Eventually(n.t, func() error {
		if got := n.read(address); !holds(got) {
			return fmt.Errorf("%s stays %q", address, got)
		}
		return nil
	})
}

func is(want string) func(string) bool { return func(got string) bool { return got == want } }

// linkUp lets lower join upper as its provider, lower dialling.
func linkUp(lower, upper *linkedNode, name, mount, right string) {
	lower.t.Helper()
	invitation := upper.call("/links", "invite", textArgument("name", name), textArgument("role", "consumer"), textArgument("mount", mount))
	lower.call("/links", "join", textArgument("token", invitation["token"].Text()), textArgument("right", right))
}

func TestThreeTiers(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, north, berlin := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "berlin")
	linkUp(north, hq, "north", "/regions/north", "configure")
	linkUp(berlin, north, "berlin", "/sites/berlin", "configure")
	if _, err := berlin.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/sim"), Kind: "simulator", Arguments: []model.Argument{
		{Name: "points", Value: model.Int64(10)}, {Name: "poll_interval", Value: model.Duration(time.Hour)},
	}}); err != nil {
		t.Fatal(err)
	}
	const device = "/regions/north/sites/berlin/devices/sim"
	hq.waits(device+":all_bool", is("true good"))
	hq.waits("/links/north:state", is("up good"))
	hq.waits(device+":poll_interval", is("1h0m0s good"))

	response, err := hq.execute(router.Request{Op: controller.OpSet, Path: model.MustPath(device), Name: "poll_interval", Value: model.Duration(30 * time.Minute)})
	if err != nil || !response.Mirrored || strings.Join(response.Via, " ") != "north berlin" {
		t.Fatalf("set: %+v, %v", response, err)
	}
	for _, at := range []struct {
		node    *linkedNode
		address string
	}{{berlin, "/devices/sim:poll_interval"}, {hq, device + ":poll_interval"}} {
		if got := at.node.read(at.address); got != "30m0s good" {
			t.Errorf("after set %s is %s", at.address, got)
		}
	}
	results := hq.call(device, "echo", model.Argument{Name: "int64", Value: model.Int64(1<<62 + 1)},
		model.Argument{Name: "ref", Value: model.Ref(model.Address{Path: model.MustPath(device), Name: "setpoint"})})
	if results["int64"].Int64() != 1<<62+1 || results["ref"].String() != device+":setpoint" {
		t.Errorf("echo answered %v", results)
	}
	if _, err := hq.execute(router.Request{Op: controller.OpSet, Path: model.MustPath(device), Name: "setpoint", Value: model.Float64(4.5)}); err != nil {
		t.Fatal(err)
	}
	hq.waits(device+":setpoint", is("4.5 good"))

	berlin.stop()
	hq.waits(device+":setpoint", is("4.5 uncertain/stale"))
	if _, err := hq.execute(router.Request{Op: controller.OpSet, Path: model.MustPath(device), Name: "setpoint", Value: model.Float64(5)}); model.KindOf(err) != model.KindUnavailable {
		t.Errorf("set at an owner that is away: %v", err)
	}
	north.stop()
	north.start("north")
	if got := north.read("/sites/berlin/devices/sim:setpoint"); got != "4.5 uncertain/stale" {
		t.Errorf("after a restart with berlin away: %s", got)
	}
}

func TestInvitationIsUsedOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin, thief := makeNode(t, "hq"), makeNode(t, "berlin"), makeNode(t, "thief")
	invitation := hq.call("/links", "invite", textArgument("name", "berlin"), textArgument("role", "consumer"), textArgument("mount", "/sites/berlin"))
	token := textArgument("token", invitation["token"].Text())
	berlin.call("/links", "join", token)
	if again := berlin.call("/links", "join", token); again["link"].Text() != "hq" {
		t.Errorf("pasted twice, the invitation made %v", again)
	}
	_, err := thief.execute(router.Request{Op: controller.OpCall, Path: model.MustPath("/links"), Name: "join", Arguments: []model.Argument{token}})
	if err == nil || !strings.Contains(err.Error(), "used already") {
		t.Errorf("the second redemption: %v", err)
	}
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	hq.call("/links/berlin", "revoke")
	berlin.waits("/links/hq:state", is("refused good"))
	hq.waits("/links/berlin:state", is("revoked good"))
	hq.waits("/sites/berlin/system:name", is("berlin uncertain/stale"))
}

// A node must not redeem its own invitation: that would link it to itself and use the invitation up.
func TestNobodyJoinsItself(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq := makeNode(t, "hq")
	for _, arguments := range [][]model.Argument{
		{textArgument("name", "berlin"), textArgument("role", "consumer"), textArgument("mount", "/sites/berlin")},
		{textArgument("name", "north"), textArgument("role", "provider")},
	} {
		token := textArgument("token", hq.call("/links", "invite", arguments...)["token"].Text())
		_, err := hq.execute(router.Request{Op: controller.OpCall, Path: model.MustPath("/links"), Name: "join", Arguments: []model.Argument{token, textArgument("mount", "/me")}})
		if err == nil || !strings.Contains(err.Error(), "made here, for another node") {
			t.Errorf("joining itself: %v", err)
		}
		if _, there := hq.Tree().Lookup(model.MustPath("/links/hq")); there {
			t.Error("hq is linked with itself")
		}
	}
}

func TestRightsEndAtTheOwner(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	rules := auth.RulesValue([]access.Rule{{Pattern: model.Everything, Right: model.RightOperate}})
	if _, err := berlin.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath("/users/alice-at-hq"), Kind: controller.KindForeign, Arguments: []model.Argument{
		textArgument("person", "admin@hq"), {Name: "rules", Value: rules},
	}}); err != nil {
		t.Fatal(err)
	}
	if _, err := berlin.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/sim"), Kind: "simulator"}); err != nil {
		t.Fatal(err)
	}
	hq.waits("/sites/berlin/devices/sim:poll_interval", is("10s good"))
	_, err := hq.execute(router.Request{Op: controller.OpSet, Path: model.MustPath("/sites/berlin/devices/sim"), Name: "poll_interval", Value: model.Duration(time.Second)})
	if err == nil || !strings.Contains(err.Error(), "denied by berlin, rule 1: admin@hq has operate, configure is needed") {
		t.Errorf("refused with %v", err)
	}
	_, err = hq.execute(router.Request{Op: controller.OpCall, Path: model.MustPath("/sites/berlin/links"), Name: "invite", Arguments: []model.Argument{
		textArgument("name", "x"), textArgument("role", "provider"),
	}})
	if err == nil {
		t.Error("links could be changed over a link")
	}
}

// When many nodes redeem one invitation at once, one wins. Only the winner gets the same response on
// a retry, even after the inviter restarts.
func TestThousandRedemptionsAtOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	invitation := hq.call("/links", "invite", textArgument("name", "berlin"), textArgument("role", "consumer"), textArgument("mount", "/sites/berlin"))
	token, err := pki.ParseToken(invitation["token"].Text())
	if err != nil {
		t.Fatal(err)
	}
	join := func(attempt int) error {
		id := sha256.Sum256(fmt.Append(nil, attempt))
		_, _, _, err := berlin.peers.Hub.Join(t.Context(), token, peering.Proxy{}, &linkv1.RedeemRequest{
			Secret: token.Secret.Reveal(), Name: "berlin", Attempt: id[:],
		})
		return err
	}
	const tries = 1000
	answers := make([]error, tries)
	var work sync.WaitGroup
	room := make(chan struct{}, 64)
	for i := range tries {
		room <- struct{}{}
		work.Go(func() {
			defer func() { <-room }()
			answers[i] = join(i)
		})
	}
	work.Wait()
	winner := -1
	for i, err := range answers {
		switch {
		case err == nil && winner >= 0:
			t.Fatalf("attempts %d and %d both won", winner, i)
		case err == nil:
			winner = i
		case !strings.Contains(err.Error(), "used already"):
			t.Errorf("attempt %d: %v", i, err)
		}
	}
	if winner < 0 {
		t.Fatal("nobody won")
	}
	address := hq.LinksAddress()
	hq.stop()
	hq.startAt("hq", address)
	if err := join(winner); err != nil {
		t.Errorf("the winner, whose answer may have been lost, was refused: %v", err)
	}
	if err := join(tries); err == nil {
		t.Error("an invitation that was used before a restart was used again")
	}
}

func TestLoops(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for _, names := range [][]string{{"hq", "north"}, {"hq", "north", "berlin"}} {
		t.Run(strings.Join(names, ">"), func(t *testing.T) {
			var nodes []*linkedNode
			for _, name := range names {
				nodes = append(nodes, makeNode(t, name))
			}
			for i, n := range nodes {
				below := nodes[(i+1)%len(nodes)]
				linkUp(below, n, "ring", "/ring", "view")
			}
			hq := nodes[0]
			route := "loop: " + strings.Join(append(append([]string{}, names...), names[0]), " > ")
			hq.waits("/mounts/ring:state", is("loop good"))
			hq.waits("/mounts/ring:detail", is(route+" good"))
			hq.waits("/ring/system:name", is(names[1]+" good"))
			head, since := hq.Tree().ChangeHead(), time.Now()
			hq.until("nothing changes for a second, in which what goes round in a loop would come thousands of times", func() bool {
				if now := hq.Tree().ChangeHead(); now != head {
					head, since = now, time.Now()
				}
				return time.Since(since) >= time.Second
			})
			seen := ""
			hq.Tree().Walk(model.Root, nil, func(c *tree.Context) bool {
				for _, hop := range c.Route {
					if hop.Node == hq.ID() {
						seen = c.Path.String()
					}
				}
				return seen == ""
			})
			if seen != "" {
				t.Errorf("%s was mounted although it came from here", seen)
			}
		})
	}
}

func TestDiamondIsOneIdentity(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, left, right, berlin := makeNode(t, "hq"), makeNode(t, "left"), makeNode(t, "right"), makeNode(t, "berlin")
	linkUp(left, hq, "left", "/left", "view")
	linkUp(right, hq, "right", "/right", "view")
	linkUp(berlin, left, "berlin", "/berlin", "view")
	linkUp(berlin, right, "berlin", "/berlin", "view")
	hq.waits("/left/berlin/system:name", is("berlin good"))
	hq.waits("/right/berlin/system:name", is("berlin good"))
	a, _ := hq.Tree().Lookup(model.MustPath("/left/berlin/system"))
	if paths := hq.Tree().ByID(a.ID); len(paths) != 2 {
		t.Errorf("one context is at %v", paths)
	}
	contexts, identities := hq.Tree().Count()
	if identities >= contexts {
		t.Errorf("%d contexts count as %d", contexts, identities)
	}
}

// A node with an invalid invitation is told why, and the inviter logs the reason. pki.TestRefusals
// covers the refusals that come before the invitation is checked.
func TestRefusedInvitations(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin, other := makeNode(t, "hq"), makeNode(t, "berlin"), makeNode(t, "other")
	invite := func(n *linkedNode, name string, more ...model.Argument) model.Argument {
		arguments := append([]model.Argument{textArgument("name", name), textArgument("role", "consumer"), textArgument("mount", "/sites/"+name)}, more...)
		return textArgument("token", n.call("/links", "invite", arguments...)["token"].Text())
	}
	used := invite(hq, "used")
	berlin.call("/links", "join", used)
	withdrawn := invite(hq, "withdrawn")
	for _, path := range []string{"/mounts/withdrawn", "/links/withdrawn"} {
		if _, err := hq.execute(router.Request{Op: controller.OpRemove, Path: model.MustPath(path)}); err != nil {
			t.Fatal(err)
		}
	}
	expired := invite(hq, "expired", model.Argument{Name: "expires", Value: model.Duration(time.Second)})
	<-time.After(1100 * time.Millisecond) // tokens count whole seconds, by the clocks of both nodes
	for _, c := range []struct {
		name  string
		token model.Argument
		told  string
		kept  string // in the inviter's log; empty where the joiner knows by itself
	}{
		{"used", used, "used already", "used already"},
		{"withdrawn", withdrawn, "not made here, or was withdrawn", "not made here, or was withdrawn"},
		{"expired", expired, "expired", ""},
		{"cut", textArgument("token", used.Value.Text()[:40]), "invitation", ""},
		{"empty", textArgument("token", ""), "", ""},
	} {
		_, err := other.execute(router.Request{Op: controller.OpCall, Path: model.MustPath("/links"), Name: "join", Arguments: []model.Argument{c.token}})
		if err == nil || !strings.Contains(err.Error(), c.told) {
			t.Errorf("%s: the joiner was told %v", c.name, err)
		}
		if !strings.Contains(hq.log.String(), c.kept) {
			t.Errorf("%s: the inviter's log does not say %q", c.name, c.kept)
		}
		if len(c.token.Value.Text()) > 20 && strings.Contains(hq.log.String()+other.log.String(), c.token.Value.Text()[20:]) {
			t.Errorf("%s: the invitation is in a log", c.name)
		}
	}
	if got := len(controller.DirectlyBelow(other.Tree(), controller.LinksPath)); got != 0 {
		t.Errorf("refused invitations made %d links", got)
	}
	fresh := invite(hq, "fresh")
	_, err := other.execute(router.Request{Op: controller.OpCall, Path: model.MustPath("/links"), Name: "join", Arguments: []model.Argument{fresh, textArgument("mount", "/hq")}})
	if err == nil || !strings.Contains(err.Error(), "mount cannot be set on this node, because on this link it is the provider") {
		t.Errorf("a provider that wants to mount is told %v", err)
	}
	other.call("/links", "join", fresh) // the mistake did not cost the invitation
}
