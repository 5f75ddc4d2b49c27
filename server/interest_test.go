package server

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

// ticking publishes a number that counts up for each of some devices until stop is called.
func (n *linkedNode) ticking(every time.Duration, paths ...string) (stop func()) {
	n.t.Helper()
	done := make(chan struct{})
	var work sync.WaitGroup
	work.Go(func() {
		ticker := time.NewTicker(every)
		defer ticker.Stop()
		for count := 1000.0; ; count++ {
			var b tree.Batch
			for _, p := range paths {
				if c, there := n.Tree().Lookup(model.MustPath(p)); there {
					b.Add(c.Slots.First+tree.Slot(c.Schema.VariableIndex("setpoint")), model.Sample{Value: model.Float64(count), Source: model.TimeOf(time.Now())})
				}
			}
			n.Tree().Publish(&b)
			select {
			case <-ticker.C:
			case <-done:
				return
			}
		}
	})
	return sync.OnceFunc(func() {
		close(done)
		work.Wait()
	})
}

func (n *linkedNode) source(address string) model.Time {
	a, err := model.ParseAddress(address)
	if err != nil {
		n.t.Fatal(err)
	}
	r, _ := n.Tree().Read(a)
	return r.Sample.Source
}

func (n *linkedNode) still(path string) {
	n.t.Helper()
	if _, err := n.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath(path), Kind: "simulator", Arguments: []model.Argument{
		{Name: "points", Value: model.Int64(10)}, {Name: "poll_interval", Value: model.Duration(time.Hour)},
	}}); err != nil {
		n.t.Fatal(err)
	}
}

// No values cross three tiers while nobody subscribes. A subscription at the top makes its variables
// live until it ends.
func TestALookReachesTheOwner(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	useShortBeat(t)
	hq, north, berlin := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "berlin")
	linkUp(north, hq, "north", "/regions/north", "view")
	linkUp(berlin, north, "berlin", "/sites/berlin", "view")
	berlin.still("/devices/one")
	berlin.still("/devices/two")
	const one, two = "/regions/north/sites/berlin/devices/one", "/regions/north/sites/berlin/devices/two"
	hq.waits(one+":all_bool", is("true good"))
	hq.waits(two+":all_bool", is("true good"))
	hq.waits("/links/north:state", is("up good"))
	hq.set("/mounts/north", links.SettingInterval, model.String("never"))
	north.set("/mounts/berlin", links.SettingInterval, model.String("never"))
	hq.waits("/mounts/north:wanted", is("never good"))
	north.waits("/mounts/berlin:wanted", is("never good"))

	// The end that asks for the longer heartbeat interval decides it, and traffic is counted.
	hq.set("/links/north", links.SettingBeat, model.Duration(2*shortBeat))
	hq.waits("/links/north:detection", is("4s good"))
	north.waits("/links/hq:detection", is("4s good"))
	if _, err := hq.execute(router.Request{Op: controller.OpSet, Path: model.MustPath("/links/north"), Name: links.SettingBeat, Value: model.Duration(time.Hour)}); err == nil {
		t.Error("heartbeats every hour are taken")
	}
	for _, name := range []string{links.VariableBytesIn, links.VariableBytesOut} {
		hq.waits("/links/north:"+name, func(got string) bool {
			var n int
			_, _ = fmt.Sscan(got, &n)
			return n > 2000 // a handshake alone is more
		})
	}

	stop := berlin.ticking(20*time.Millisecond, "/devices/one", "/devices/two")
	withheld := func() uint64 { return berlin.peers.Traffic().Withheld }
	berlin.until("samples are held back", func() bool { return withheld() > 20 })
	before := north.source("/sites/berlin/devices/one:setpoint")
	from := withheld()
	berlin.until("samples are held back", func() bool { return withheld() > from+50 })
	if now := north.source("/sites/berlin/devices/one:setpoint"); now != before {
		t.Error("a sample was told though nobody looks")
	}

	began := time.Now()
	end := hq.peers.Look([]model.Path{model.MustPath(one)}, nil)
	hq.until("it is live at the top", func() bool { return hq.source(one+":setpoint") > model.TimeOf(began) })
	t.Logf("live through three tiers after %v", time.Since(began))
	if took := time.Since(began); took > 5*time.Second {
		t.Errorf("it took %v", took)
	}
	if now := hq.source(two + ":setpoint"); now > model.TimeOf(began) {
		t.Error("what nobody looks at is told as well")
	}
	if got := north.read("/mounts/berlin:wanted"); !strings.HasPrefix(got, "never, live at /devices/one") {
		t.Errorf("north wants %s", got)
	}
	end()
	north.waits("/mounts/berlin:wanted", is("never good"))
	was := hq.source(one + ":setpoint")
	from = withheld()
	berlin.until("samples are held back again", func() bool { return withheld() > from+50 })
	if now := hq.source(one + ":setpoint"); now != was {
		t.Error("a sample was told after the look had ended")
	}
	stop()
	hq.set("/mounts/north", links.SettingInterval, model.String("live"))
	north.set("/mounts/berlin", links.SettingInterval, model.String("live"))
	hq.until("everything is as at its owner", func() bool {
		return hq.read(one+":setpoint") == berlin.read("/devices/one:setpoint") && hq.read(two+":setpoint") == berlin.read("/devices/two:setpoint")
	})
}

// The variables of a stream are requested live for as long as the stream is open.
func TestStreamsLook(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.simulator("/devices/sim")
	looks := func() (at, below []string) {
		contexts, subtrees := n.peers.WatchedPaths()
		for _, p := range contexts {
			at = append(at, p.String())
		}
		for _, p := range subtrees {
			below = append(below, p.String())
		}
		return at, below
	}
	w, f := n.watch(n.token, "/devices/sim:setpoint", "/devices/sim:step"), n.follow(n.token, "/devices")
	w.next()
	f.next()
	if at, below := looks(); !slices.Equal(at, []string{"/devices/sim"}) || !slices.Equal(below, []string{"/devices"}) {
		t.Errorf("looked at are %v and %v", at, below)
	}
	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/devices/sim")})
	_ = w.end()
	if at, _ := looks(); len(at) != 0 {
		t.Errorf("after the end %v is looked at", at)
	}
}
