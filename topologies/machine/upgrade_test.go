package machine

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"banyan/internal/testing/needs"
)

// neverFits is a version that is killed for lack of memory before it can do anything.
const neverFits = "#!/bin/sh\nexec tail /dev/zero\n"

// outgrowsItsMemory runs this checkout, and has the kernel kill it for lack of memory once it listens.
const outgrowsItsMemory = `#!/bin/sh
(until ss -ltn | grep -q :8443; do sleep 1; done; exec tail /dev/zero) 3>&- &
echo 1000 >/proc/self/oom_score_adj
exec /media/banyan "$@"
`

// prepareUpgrades shortens the trial, and limits the memory.
func (p *probe) prepareUpgrades(t *testing.T) {
	p.run(t, `sed -i 's/^upgrades:$/&\n  trial: 60s/' /var/lib/banyan/node.yaml`)
	p.restartWith(t, "MemoryMax=400M")
}

// rollOut signs a program, sends it through the link, and waits for an outcome.
func (p *probe) rollOut(t *testing.T, version, program, outcome string) {
	t.Helper()
	file, folder := filepath.Join(t.TempDir(), "banyan"), t.TempDir()
	if err := os.WriteFile(file, []byte(program), 0o700); err != nil {
		t.Fatal(err)
	}
	onHost(t, "env", "RELEASE_KEY="+p.work+"/release.key", "../../tools/manifest", folder, version, "amd64="+file)

	p.hq(t, "fleet", "upgrade", folder)
	contains(t, p.shows(t, `probe .*(upgraded|rolled-back|refused)`, "fleet", "upgrade"), outcome)
	p.obeys(t)
}

func TestHeavyMachineUpgradesAndRollsBack(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p := newProbe(t, thisPackage)
	p.prepareUpgrades(t)

	p.rollOut(t, nextVersion, neverFits, "it was started 3 times, and then it exited (signal: killed), perhaps for lack of memory")
	p.shows(t, "^"+version+" +good", "get", "/probe/system:version")

	program, err := os.ReadFile(media + "/banyan")
	if err != nil {
		t.Fatal(err)
	}
	p.rollOut(t, nextVersion, string(bytes.ReplaceAll(program, []byte(version), []byte(nextVersion))), "upgraded")
	p.comesBack(t, "kill -KILL $pid")
	p.shows(t, "^"+nextVersion+" +good", "get", "/probe/system:version")
}

// An upgrade through the link leaves the unit of 0.5.0, with which systemd stops the whole service
// after a kill for lack of memory, and its program, which supervises the first trial.
func TestHeavyMachineRollsBackUnderTheFirstSupervisor(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	p := newProbe(t, func() string {
		const release = "cae46456"
		dist := t.TempDir()
		onHost(t, "../../tools/build-release", release)
		onHost(t, "env", "VERSION=0.5.0", "SOURCE_DATE_EPOCH=0", "../../bin/compat/"+release+"/src/tools/package", dist, "amd64")
		return dist + "/banyan_0.5.0_amd64.deb"
	})
	p.prepareUpgrades(t)
	contains(t, p.property(t, "OOMPolicy"), "stop")

	p.rollOut(t, version, outgrowsItsMemory, "it was started 3 times")
	p.run(t, "journalctl -u banyan | grep \"Failed with result 'oom-kill'\"")
	p.shows(t, `^0\.5\.0 +good`, "get", "/probe/system:version")

	p.rollOut(t, version, "#!/bin/sh\nexec /media/banyan \"$@\"\n", "upgraded")
	p.rollOut(t, nextVersion, neverFits, "perhaps for lack of memory")
	p.shows(t, "^"+version+" +good", "get", "/probe/system:version")
}
