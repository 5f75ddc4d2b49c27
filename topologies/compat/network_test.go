package compat

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
)

// cleanUps is long enough for three rounds of withdrawal, which run every 10 s. Only waiting can show
// that they delete nothing.
const cleanUps = 35 * time.Second

// TestHeavyNetworkUpgradesWithoutManualSteps has a release run headquarters and two sites, one of which
// revokes its link. The programs are replaced, and nobody changes a setting. All that was stored must
// still be there, and the same senders and faults must lead to the same notifications.
func TestHeavyNetworkUpgradesWithoutManualSteps(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.isPrevious(t, current) {
		t.Log("the promise is for upgrades from the release before")
		return
	}
	net := newNetwork(t, release)
	net.addSendersAndRoutes()
	before := net.exercise("before")

	net.hq.cli("call", monthlyReport+":store")
	net.gone.cli("links", "revoke", "hq")
	net.hq.await("revoked|refused", "get", "/links/gone:state")
	stored := net.takeInventory()
	if !stored.copyOfGone {
		t.Fatal("the release has deleted the copy of the revoked site")
	}

	for _, n := range []*node{net.hq, net.site, net.gone} {
		n.stop()
		n.start(current)
	}
	net.awaitSite()
	time.Sleep(cleanUps)
	stored.requireAt(net)

	if after := net.exercise("after"); !maps.Equal(after, before) {
		t.Errorf("the receivers had %q, and now have %q", before, after)
	}
}

// TestHeavyUpgradeKeepsAReportOverARevokedSite: a report over two sites stays, although one of them has
// revoked its link. 0.4.0 would delete it, so there the link is revoked after the upgrade.
func TestHeavyUpgradeKeepsAReportOverARevokedSite(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.has(t, "checks") {
		t.Log("this release stores no reports")
		return
	}
	net := newNetwork(t, release)
	net.hq.cli("call", monthlyReport+":store")
	stored := net.reports()

	steps := []func(){
		func() {
			net.awaitGone()
			net.gone.cli("links", "revoke", "hq")
			net.hq.await("revoked|refused", "get", "/links/gone:state")
		},
		func() {
			net.hq.stop()
			net.hq.start(current)
		},
	}
	if !release.predates040(t) {
		slices.Reverse(steps)
	}
	for _, step := range steps {
		step()
	}

	time.Sleep(cleanUps)
	if now := net.reports(); !maps.Equal(now, stored) {
		t.Errorf("the stored reports were %v, and are %v", stored, now)
	}
}

const (
	monthlyReport = "/reports/monthly"
	well          = "/devices/well" // only gone has it
)

// network is headquarters with two sites, whose history it copies and over which it has a report.
type network struct {
	t              *testing.T
	hq, site, gone *node // gone is the site that will revoke its link
	receivers      *receivers
}

func newNetwork(t *testing.T, v version) *network {
	net := &network{
		t: t, hq: newNodeAt(t, v, "hq", porttest.Reserve(t)), site: newNode(t, v, "site"), gone: newNodeAt(t, v, "gone", porttest.Reserve(t)),
	}
	net.site.cli("create", pump, "simulator", "points=2", "poll_interval=1s", "seed=4711")
	net.site.importSample(pump+":setpoint", hourAgo, 1234)
	net.site.cli("events", "append", pump, "bearing at 96 °C", "--severity", "error", "--source", "press-4")
	net.site.cli("events", "append", pump, "pressure too high", "--severity", "critical", "--log", "alert")
	net.site.cli("join", net.hq.cli("invite", "site", "--as", "consumer", "--mount", "/sites/site"), "--export", "/**", "--right", "configure")
	net.awaitSite()

	// Here hq dials, so that it is told of the revocation again after its upgrade.
	net.gone.cli("create", well, "simulator", "points=2", "poll_interval=1s")
	net.hq.cli("join", net.gone.cli("invite", "hq", "--as", "provider", "--export", "/**"), "--mount", "/sites/gone")
	net.awaitGone()

	net.hq.cli("create", "/history/copy", "history-copy", "paths=/sites/*/devices/**", "variables=setpoint,weight", "every=1s")
	eventually(t, func() error {
		if !net.storesCopyOfGone() {
			state, _ := v.run(net.hq.home, "", "get", "/history/copy")
			return errors.New("hq has not copied the history of gone:\n" + state)
		}
		return nil
	})
	net.hq.cli("create", monthlyReport, "availability-report", "period=1h", "schedule=0 6 1 * *")
	return net
}

// awaitSite waits until hq has live values of the site.
func (net *network) awaitSite() { net.hq.await(`^\d+ +good`, "get", mountedPump+":polls") }

func (net *network) awaitGone() { net.hq.await(`^\d+ +good`, "get", "/sites/gone"+well+":polls") }

// inventory is what a network has stored.
type inventory struct {
	atHQ, atSite snapshot
	reports      map[string]string
	own, copied  []string // samples at the site, and in the copy of hq
	copyOfGone   bool
}

func (net *network) takeInventory() inventory {
	found := inventory{atHQ: takeSnapshot(net.hq), atSite: takeSnapshot(net.site), reports: net.reports()}
	found.own, found.copied = net.samples()
	found.copyOfGone = net.storesCopyOfGone()
	return found
}

func (want inventory) requireAt(net *network) {
	want.atHQ.requireAt(net.hq, net.hq.version)
	want.atSite.requireAt(net.site, net.site.version)
	if now := net.reports(); !maps.Equal(now, want.reports) {
		net.t.Errorf("the stored reports were %v, and are %v", want.reports, now)
	}
	if want.copyOfGone && !net.storesCopyOfGone() {
		net.t.Error("hq has deleted its copy of the site that revoked its link")
	}

	own, copied := net.samples()
	for _, sample := range want.own {
		if !slices.Contains(own, sample) {
			net.t.Errorf("the site has lost the sample %s", sample)
		}
	}
	for _, sample := range want.copied {
		if !slices.Contains(copied, sample) {
			net.t.Errorf("the copy has lost the sample %s", sample)
		}
	}
}

// reports returns the checksums of the stored reports of hq, by their IDs. There must be one.
func (net *network) reports() map[string]string {
	sums := map[string]string{}
	listed := net.hq.cli("report", monthlyReport, "--list", "--json")
	for _, run := range regexp.MustCompile(`"id": ?"([^"]+)"`).FindAllStringSubmatch(listed, -1) {
		id := run[1]
		net.hq.cli("report", monthlyReport, "--stored", id, "--output", "run.pdf")
		file, err := os.ReadFile(net.hq.file("run.pdf"))
		if err != nil {
			net.t.Fatal(err)
		}
		sums[id] = fmt.Sprintf("%x", sha256.Sum256(file))
	}
	if len(sums) == 0 {
		net.t.Fatal("hq has no stored report")
	}
	return sums
}

// storesCopyOfGone looks into the files of hq, because nobody may read that copy once it is withdrawn.
// Deleting a series overwrites its name there.
func (net *network) storesCopyOfGone() bool {
	return slices.ContainsFunc([]string{"data/history.db-wal", "data/history.db"}, func(name string) bool {
		content, _ := os.ReadFile(net.hq.file(name)) // the first may not exist
		return bytes.Contains(content, []byte(well))
	})
}

// samples returns the past of the site's pump and scale: from the site, and from hq while the site is
// stopped, so that only the copy can answer.
func (net *network) samples() (own, copied []string) {
	read := func(n *node, root string) (samples []string) {
		for _, address := range []string{pump + ":setpoint", scale + ":weight"} {
			out, _ := n.version.run(n.home, "", "history", root+address, "--since", "2h", "--json") // it names a stopped site as missing
			found := goodSample.FindAllString(out, -1)
			if len(found) == 0 {
				net.t.Fatalf("%s has no samples:\n%s", root+address, out)
			}
			samples = append(samples, found...)
		}
		return samples
	}

	own = read(net.site, "")
	net.site.stop()
	copied = read(net.hq, "/sites/site")
	net.site.start(net.site.version)
	net.awaitSite()
	return own, copied
}

var goodSample = regexp.MustCompile(`"time":"[^"]+","value":([^,]+),"quality":"good"`)
