package trials

import (
	"banyan/internal/fault/disk"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/proto/apiv1"
	"banyan/store/backup"
	"context"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"
)

// TestPowerCutsOfANetwork cuts the power of two linked nodes at a random disk step: during recovery
// from the previous cut, or while settings, contexts, root CAs and backups are written, locally and
// over the link. The nodes must restart unaided with everything confirmed, including key and backup
// files. The audit log must be intact as far as it was seen, and the link must come up.
func TestPowerCutsOfANetwork(t *testing.T) {
	needs.Time(t)
	seed := seedtest.Seed(t)
	r := startRack(t, seed)
	least, cuts := times(2, 300), 0
	for ; cuts < least || cuts < 4*least && len(r.writers.revisions) < least; cuts++ { // a cut may come before anything is confirmed
		r.life(false)
		if cuts%2 == 1 {
			r.life(true)
		}
		r.look()
		if t.Failed() {
			t.Fatalf("after cut %d", cuts+1)
		}
	}
	t.Logf("%d cuts, %d confirmations, %d roots, %d contexts", cuts+cuts/2, len(r.writers.revisions), r.roots, len(r.made))
	if len(r.writers.revisions) < least {
		t.Error("hardly anything was confirmed: this proves nothing")
	}
}

// life runs the nodes until the power is cut, at a step during or after their start.
func (r *rack) life(starting bool) {
	r.Helper()
	before := int(math.Pow(10, 1.5+2*r.random.Float64())) // 30 to 3,000
	dark, cancel := context.WithCancel(r.Context())
	defer cancel()
	gone := r.disk.Dark()
	go func() {
		<-gone
		cancel()
	}()
	wait := func() {}
	if starting {
		r.disk.Set(disk.Plan{CutBefore: 1 + before/4})
		r.run("hq")
		r.run("edge")
	} else {
		r.disk.Set(disk.Plan{CutBefore: r.disk.Steps() + before})
		wait = r.work(dark)
	}
	timer := time.AfterFunc(3*time.Second, r.disk.PullThePlug)
	<-gone
	timer.Stop()
	r.killAll()
	wait()
	if err := r.unmount(); err != nil {
		r.Fatal(err)
	}
	r.disk.Cut()
	r.mount()
}

// look starts the nodes without any repair, and checks everything that was confirmed.
func (r *rack) look() {
	r.Helper()
	r.run("hq")
	r.run("edge")
	r.serves()
	for w, to := range rackAddresses {
		own := to.address
		if to.node == "hq" {
			own = own[len("/edge"):]
		}
		reading := r.get("edge", own)
		got, err := strconv.ParseInt(reading.GetValue().GetStringValue(), 10, 64)
		if err != nil || got < r.writers.confirmed[w] || got > r.writers.tried[w] {
			r.Errorf("%s is %v, confirmed was %d, tried %d", own, reading, r.writers.confirmed[w], r.writers.tried[w])
		}
		r.writers.confirmed[w], r.writers.tried[w] = got, got
	}
	r.lookForContexts()
	for node := range r.running {
		texts := map[string]string{}
		if head := r.heads[node]; head != "" {
			texts["head"] = head
		}
		answer, err := r.at(node).Tree.Call(r.Context(), &apiv1.CallRequest{Path: "/system", Function: "verify_audit", Texts: texts})
		if err != nil {
			r.Fatal(err)
		}
		for _, result := range answer.GetResults() {
			switch result.GetName() {
			case "problem":
				r.Errorf("the audit log of %s: %s", node, result.GetValue().GetStringValue())
			case "head":
				r.heads[node] = result.GetValue().GetStringValue()
			}
		}
	}
	r.lookForKeys()
	r.lookForBackups()
	r.until("the link is up", 30*time.Second, func() bool { return quality(r.get("hq", "/edge/devices/sim:updates")) == "good" })
	for w, to := range rackAddresses {
		if to.node == "hq" {
			r.until("HQ shows what the owner has", 10*time.Second, func() bool {
				return r.get("hq", to.address).GetValue().GetStringValue() == strconv.FormatInt(r.writers.confirmed[w], 10)
			})
		}
	}
}

func (r *rack) lookForContexts() {
	r.Helper()
	there := map[string]bool{}
	for after, more := "", true; more; {
		listed, err := r.at("edge").Tree.List(r.Context(), &apiv1.ListRequest{Path: "/devices", After: after, Limit: 1000})
		if err != nil {
			r.Fatal(err)
		}
		for _, c := range listed.GetEntries() {
			there[c.GetPath()] = true
			after = c.GetPath()[len("/devices/"):]
		}
		more = listed.GetMore()
	}
	for path := range r.made {
		if !there[path] && !r.doubted[path] {
			r.Errorf("%s was made and is not there", path)
		}
	}
	for path := range there {
		if path != "/devices/sim" && !slices.Contains([]string{"/devices/w0", "/devices/w1", "/devices/w2"}, path) && !r.made[path] && !r.doubted[path] {
			r.Errorf("%s is there, and was removed", path)
		}
	}
	r.made, r.doubted = maps.Clone(there), map[string]bool{}
}

// lookForKeys checks that the edge has the root CA that was confirmed last, or the one that was being
// created.
func (r *rack) lookForKeys() {
	r.Helper()
	who := r.call("identity", nil)
	if who["root"] != r.root && r.root != "" && !r.rooting || who["problem"] != "" {
		r.Errorf("the edge is %v, the root that was confirmed is %s", who, r.root)
	}
	r.root, r.rooting = who["root"], false
}

// lookForBackups opens the backups that were confirmed.
func (r *rack) lookForBackups() {
	r.Helper()
	for _, name := range r.backups {
		content, err := os.ReadFile(name)
		if err != nil {
			r.Errorf("a backup that was confirmed: %v", err)
			continue
		}
		copied := filepath.Join(r.TempDir(), "backup")
		if err := os.WriteFile(copied, content, 0o600); err != nil {
			r.Fatal(err)
		}
		if _, err := backup.Verify(r.Context(), copied, r.key, r.TempDir(), nil); err != nil {
			r.Errorf("a backup that was confirmed: %v", err)
		}
		_ = os.Remove(name) // or the disk fills up
	}
	r.backups = nil
}
