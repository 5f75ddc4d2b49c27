package topologies

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"banyan/internal/release"
	"banyan/store"
)

// upgradeTrial is a network of real programs of version 1.0.0, whose sites trust the key "ours".
type upgradeTrial struct {
	*clusterTrial
	work, program string
	mounts        map[string]string // at HQ, by node
}

// upFleet links sites to HQ, or to the node "region" if their names begin with "far".
func upFleet(t *testing.T, sites ...string) *upgradeTrial { return upFleetBelow(t, "{}", sites...) }

// upFleetBelow is upFleet with a declaration of HQ.
func upFleetBelow(t *testing.T, hq string, sites ...string) *upgradeTrial {
	u := &upgradeTrial{work: t.TempDir(), mounts: map[string]string{}}
	nodes, links := "network: fleet\nnodes:\n  hq: "+hq+"\n", "links:\n"
	for _, site := range sites {
		u.mounts[site] = "/" + site
		if above(site) == "region" {
			u.mounts[site] = "/region/" + site
		}
		nodes += fmt.Sprintf("  %s: {}\n", site)
		links += fmt.Sprintf("  - {provider: %s, consumer: %s, dials: provider, export: {paths: ['/**'], right: configure}, mount: /%[1]s}\n", site, above(site))
	}
	users := "users:\n  hq:\n    confined: [{pattern: /system, right: administer}, {pattern: '/region/**', right: administer}]\n"
	u.clusterTrial = upClusters(t, nodes+links+users)
	u.patience = 3 * time.Minute

	u.program = u.build("1.0.0")
	u.n.cfg.Command = func(config string) []string { return []string{u.program, "serve", "--config", config} }
	for _, key := range []string{"ours", "theirs"} {
		u.run("minisign", "-G", "-W", "-s", filepath.Join(u.work, key), "-p", filepath.Join(u.work, key+".pub"))
	}
	for _, site := range sites {
		u.create(site, "/devices/sim", "folder", nil)
		u.trust(site, "ours")
	}
	u.crash("hq")
	for _, mount := range u.mounts {
		u.reads("hq", mount+"/system:version", containing("1.0.0"))
	}
	return u
}

func above(site string) string {
	if strings.HasPrefix(site, "far") {
		return "region"
	}
	return "hq"
}

func (u *upgradeTrial) run(command ...string) string {
	u.Helper()
	out, err := exec.Command(command[0], command[1:]...).CombinedOutput()
	if err != nil {
		u.Fatalf("%s: %v: %s", command, err, out)
	}
	return string(out)
}

func (u *upgradeTrial) build(version string, flags ...string) string {
	program := filepath.Join(u.work, "banyan-"+version)
	u.run(append(append([]string{"go", "build", "-o", program, "-ldflags", "-s -w -X main.version=" + version}, flags...), "banyan/cmd/banyan")...)
	return program
}

// withNewFormat builds a version that has one more migration of node.db.
func (u *upgradeTrial) withNewFormat(version string) string {
	script, overlay := filepath.Join(u.work, "next.sql"), filepath.Join(u.work, "overlay.json")
	write(u.T, script, "CREATE TABLE of_the_next_version (id INTEGER PRIMARY KEY) STRICT;")
	write(u.T, overlay, fmt.Sprintf(`{"Replace": {"../store/internal/sqlite/sql/node/%04d.sql": %q}}`, store.Layouts()["node"]+1, script))
	return u.build(version, "-overlay", overlay)
}

// exitsAtOnce is a program whose exit code would not make a service manager restart it.
func (u *upgradeTrial) exitsAtOnce() string {
	write(u.T, filepath.Join(u.work, "exits"), "#!/bin/sh\nexit 0\n")
	return filepath.Join(u.work, "exits")
}

func (u *upgradeTrial) release(version, program string) (folder string) {
	folder = u.TempDir()
	u.run("env", "RELEASE_KEY="+filepath.Join(u.work, "ours"), "../tools/manifest", folder, version, runtime.GOARCH+"="+program)
	return folder
}

// trust restarts a site with a key, or with none.
func (u *upgradeTrial) trust(site, key string) {
	config := nodeConfig(site, u.state.Nodes[site])
	if key != "" {
		config = fmt.Appendf(config, "upgrades:\n  trial: 10s\n  keys: %s", u.run("tail", "-1", filepath.Join(u.work, key+".pub")))
	}
	write(u.T, filepath.Join(u.dir(site, 0), "node.yaml"), string(config))
	u.crash(site)
}

func (u *upgradeTrial) crash(node string) {
	u.kill(node, 0)
	u.revive(node)
}

func (u *upgradeTrial) try(node string, args ...string) (string, error) {
	out, err := exec.Command(u.program, append([]string{"--net", u.n.Dir(), "--node", node}, args...)...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%w: %s", err, out)
	}
	return string(out), err
}

func (u *upgradeTrial) banyan(node string, args ...string) string {
	u.Helper()
	u.get(node, "/system:name") // it may be starting
	out, err := u.try(node, args...)
	u.must(err)
	return out
}

// reaches waits until the state and detail of each site contain a text, and returns why the roll-out has stopped.
func (u *upgradeTrial) reaches(want string, sites ...string) (stopped string) {
	u.Helper()
	u.until(fmt.Sprint(sites, " being ", want), func() error {
		time.Sleep(500 * time.Millisecond)
		var status struct {
			Stopped string
			Sites   []struct{ Node, State, Detail string }
		}
		out, _ := u.try("hq", "fleet", "upgrade", "--json")
		_ = json.Unmarshal([]byte(out), &status) // the output is shown below
		states := map[string]string{}
		for _, s := range status.Sites {
			states[s.Node] = s.State + ": " + s.Detail
		}
		for _, site := range sites {
			if !strings.Contains(states[site], want) {
				return fmt.Errorf("the status is %s", out)
			}
		}
		stopped = status.Stopped
		return nil
	})
	return stopped
}

func (u *upgradeTrial) folder(site string) release.Folder { return release.FolderIn(u.dir(site, 0)) }

// awaitFile waits closely for a file in a site's folder of upgrades to have a size.
func (u *upgradeTrial) awaitFile(site, pattern string, size int64) {
	u.Helper()
	u.closely(pattern+" at "+site, func() bool {
		found, _ := filepath.Glob(u.folder(site).Path(pattern))
		return len(found) > 0 && fileSize(found[0]) >= size
	})
}

func (u *upgradeTrial) awaitState(site, part string) {
	u.Helper()
	u.closely(part+" at "+site, func() bool {
		raw, _ := os.ReadFile(u.folder(site).Path("state.json"))
		return strings.Contains(string(raw), part)
	})
}

func (u *upgradeTrial) closely(what string, holds func() bool) {
	u.Helper()
	for began := time.Now(); !holds(); time.Sleep(5 * time.Millisecond) {
		if time.Since(began) > u.patience {
			u.Fatalf("no %s:\n%s", what, u.banyan("hq", "fleet", "upgrade"))
		}
	}
}
