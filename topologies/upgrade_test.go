package topologies

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"banyan/internal/release"
	"banyan/internal/testing/needs"
	"banyan/model"
)

func TestHeavyFleetUpgradeLosesNothing(t *testing.T) {
	needs.Time(t)
	online := strings.Fields("region far1 far2 far3 far4 far5 near1 near2 near3 near4")
	u := upFleet(t, append(online, "offline")...)
	folder := u.release("1.1.0", u.withNewFormat("1.1.0"))
	size := fileSize(filepath.Join(folder, "banyan-1.1.0-linux-"+runtime.GOARCH+".gz"))
	written := map[string]*confirmations{}
	for _, site := range online {
		written[site] = u.keepWriting(site, 5, 500*time.Millisecond)
	}
	cut := func(site string) {
		u.at(above(site), "cutting a link", func(c *Client) error {
			_, err := c.call(t.Context(), model.MustPath("/links/"+site), "rehearse", map[string]string{"what": "cut refuse", "for": "3s"})
			return err
		})
	}

	u.kill("offline", 0)
	u.banyan("hq", "fleet", "upgrade", folder, "--first", "1", "--sites", "/region/far1")
	u.awaitFile("region", "files/*", size/4)
	u.crash("hq")
	u.awaitFile("region", "files/*", size/2)
	cut("region")
	u.awaitFile("far1", "files/*", size/4)
	u.crash("far1")
	u.awaitFile("far1", "files/*", size/2)
	cut("far1")
	u.awaitFile("far1", "programs/*/banyan", 1)
	u.crash("far1")
	u.awaitState("far1", `"trial"`)
	u.crash("far1")
	u.reads("hq", "/region/far1/system:version", containing("1.1.0"))
	u.crash("far1")
	u.crash("hq")
	cut("far1")
	u.awaitState("far1", `"current"`)
	u.crash("far1")

	u.banyan("hq", "fleet", "upgrade", folder, "--sites", "/region/*")
	u.reaches("upgraded:", online[1:6]...)
	for node, address := range map[string]string{"HQ to the region": "/links/hq:bytes_in", "the region to far1": "/links/far1:bytes_out"} {
		if sent := valueOf(u.get("region", address)).Int64(); sent < size*9/10 || sent > size*11/10 {
			t.Errorf("%d bytes went from %s, for a file of %d", sent, node, size)
		}
	}

	u.banyan("hq", "fleet", "upgrade", folder)
	u.reaches("upgraded:", online...)
	u.revive("offline")
	u.reaches("upgraded:", "offline")
	for _, site := range online {
		u.hasAll(site, written[site])
	}

	// The format has changed by now, so the first version cannot open the data.
	u.kill("near1", 0)
	u.must(os.RemoveAll(u.folder("near1").Path()))
	u.revive("near1")
	u.closely("refusal of the new format", func() bool { return strings.Contains(logTail(u.logFile("near1", 0), 0), "the database has layout") })
}

func TestHeavyFleetUpgradeRollsBack(t *testing.T) {
	needs.Time(t)
	u := upFleet(t, "region", "far1", "far2", "near1")
	neverLinks := u.release("1.1.0", u.withNewFormat("1.1.0"))
	written := u.keepWriting("far1", 5, 100*time.Millisecond)
	onlyTheFirst := func(cause string) {
		if stopped := u.reaches("rolled-back: "+cause, "far1"); stopped == "" {
			t.Error("the roll-out goes on")
		}
		if a := u.alert("/alerts/upgrade-failed"); !strings.Contains(a.Message, "/region/far1") {
			t.Errorf("the alert does not name the site: %s", a.Message)
		}
		u.crash("hq")
		u.reaches("the roll-out has stopped", "region", "far2", "near1")
		u.reads("hq", "/region/far1/system:version", containing("1.0.0"))
		for _, site := range []string{"region", "far2", "near1"} {
			if state, _ := u.folder(site).Load(); state != (release.State{}) {
				t.Errorf("%s has %+v", site, state)
			}
		}
	}

	u.banyan("hq", "fleet", "upgrade", u.release("1.0.1", u.exitsAtOnce()), "--first", "1")
	onlyTheFirst("it was started 3 times, and then it exited")

	u.banyan("hq", "fleet", "upgrade", neverLinks, "--first", "1")
	u.awaitState("far1", `"trial"`)
	u.banyan("region", "set", "/links/far1:enabled", "false")
	u.reads("far1", "/system:version", containing("1.1.0"))
	before := written.count.Load()
	u.awaitState("far1", `"failed"`)
	if written.count.Load() == before {
		t.Error("nothing was written during the trial")
	}
	u.banyan("region", "set", "/links/far1:enabled", "true")
	onlyTheFirst("it was not linked for")
	u.hasAll("far1", written)
}

// One site is on trial when the leader dies, and the other needs the program from the next leader.
func TestHeavyFleetUpgradeGoesOnAfterAFailover(t *testing.T) {
	needs.Time(t)
	u := upFleetBelow(t, "{members: 3}", "near1", "near2")
	folder := u.release("1.1.0", u.build("1.1.0"))
	leader := u.whole("hq")

	u.kill("near2", 0)
	u.banyan("hq", "fleet", "upgrade", folder)
	u.closely("copy of the program at each member", func() bool {
		copies, _ := filepath.Glob(u.dir("hq", 0) + "*/upgrades/files/" + strings.Repeat("?", 64))
		return len(copies) == 3
	})
	u.awaitState("near1", `"trial"`)
	u.kill("hq", leader)
	u.revive("near2")

	if stopped := u.reaches("upgraded:", "near1", "near2"); stopped != "" {
		t.Errorf("the roll-out has stopped: %s", stopped)
	}
	u.reads("hq", "/near2/system:version", containing("1.1.0"))
}

func TestHeavyFleetUpgradeRefusals(t *testing.T) {
	needs.Time(t)
	u := upFleet(t, "region", "far1")
	u.trust("region", "")
	epoch := valueOf(u.get("far1", "/system:epoch")).Text()

	for _, c := range []struct{ edit, key, cause string }{
		{"", "theirs", "the release is signed with the key"},
		{`s/"1.1.0"/"1.1.1"/`, "", "the manifest was changed"},
		{`s/"1.1.0"/"1.0.0~rc1"/`, "ours", "1.0.0~rc1 is not newer"},
		{`s|linux/|plan9/|`, "ours", "the release has no program for the platform"},
		{`s/"size": 17,/"size": 1000000000000000,/`, "ours", "too little disk space"},
		{`s/"size": 17,/"size": 16,/`, "ours", "the program does not match the checksum"},
	} {
		folder := u.release("1.1.0", u.exitsAtOnce())
		manifest := filepath.Join(folder, release.ManifestFile)
		u.run("sed", "-i", c.edit, manifest)
		if c.key != "" {
			u.run("minisign", "-S", "-s", filepath.Join(u.work, c.key), "-m", manifest)
		}
		u.banyan("hq", "fleet", "upgrade", folder)
		u.reaches("refused: "+c.cause, "far1")
		u.reaches("refused: it has not opted in", "region")
	}

	good := u.release("1.1.0", u.build("1.1.0"))
	for _, args := range [][]string{
		{"fleet", "upgrade", good}, {"fleet", "upgrade", "--stop"}, {"call", "/region/far1/system:install_release", "manifest=x", "signature=x", "rollout=x"},
	} {
		if out, _ := u.try("hq", append(args, "--user", "confined")...); !strings.Contains(out, "administer on /**") {
			t.Errorf("%s: %s", args, out)
		}
	}
	if valueOf(u.get("far1", "/system:epoch")).Text() != epoch {
		t.Error("the probe has restarted")
	}

	// The program is verified at each start, and the roll-out repairs it.
	u.banyan("hq", "fleet", "upgrade", good)
	u.reaches("upgraded:", "far1")
	if left, _ := os.ReadDir(u.folder("far1").Path("files")); len(left) != 1 {
		t.Errorf("only the file of the refused release should be left: %v", left)
	}
	if out, _ := u.try("hq", "fleet", "upgrade", good, "--sites", "/typo"); !strings.Contains(out, "no site matches") {
		t.Error(out)
	}
	u.kill("far1", 0)
	u.kill("hq", 0)
	u.run("truncate", "-s", "+1", u.folder("far1").Path("programs/1.1.0/banyan"))
	u.revive("far1")
	u.reads("far1", "/system:upgrade_problem", containing("it runs 1.0.0 instead of the downloaded 1.1.0: the program does not match"))
	u.revive("hq")
	u.reads("far1", "/system:version", containing("1.1.0"))
	u.reaches("upgraded:", "far1")

	u.program = u.build("1.2.0")
	u.crash("far1")
	u.reads("far1", "/system:version", containing("1.2.0"))
	if fileSize(u.folder("far1").Path("programs/1.1.0/banyan")) > 0 {
		t.Error("the overtaken download stays")
	}
}
