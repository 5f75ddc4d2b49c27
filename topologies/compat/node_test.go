package compat

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

const anyPort = "127.0.0.1:0"

var servingLine = regexp.MustCompile(`serving: api=(\S+) links=(\S+)`)

// node is a node's directory and the process that serves it. Each start may use another version.
type node struct {
	t          *testing.T
	home       string // holds the data directory "data", the recovery key, the log and the CLI profiles
	password   string
	version    version
	process    *exec.Cmd
	api, links string
}

// newNode creates a node and starts it.
func newNode(t *testing.T, v version, name string) *node {
	t.Helper()
	return newNodeAt(t, v, name, anyPort)
}

func newNodeAt(t *testing.T, v version, name, links string) *node {
	t.Helper()
	n := &node{t: t, home: t.TempDir(), version: v}
	n.password = n.cli("init", "--dir", "data", "--name", name, "--api", anyPort, "--links", links, "--recovery-key", "key")
	n.start(v)
	return n
}

// start serves the directory with v and logs in as the administrator.
func (n *node) start(v version) {
	n.t.Helper()
	log, err := os.CreateTemp(n.home, "log")
	if err != nil {
		n.t.Fatal(err)
	}
	defer log.Close()
	process := v.command(context.Background(), n.home, "serve", "--dir", "data")
	process.Stderr = log
	if err := process.Start(); err != nil {
		n.t.Fatal(err)
	}
	n.version, n.process = v, process
	n.t.Cleanup(func() {
		_ = process.Process.Kill() // it may have been stopped already
		_ = process.Wait()
		if text, _ := os.ReadFile(log.Name()); n.t.Failed() {
			n.t.Logf("log of a node of %s:\n%s", v.name, text)
		}
	})
	eventually(n.t, func() error {
		text, _ := os.ReadFile(log.Name())
		if strings.Contains("\n"+string(text), "\nbanyan: ") {
			n.t.Fatalf("%s does not start", v.name)
		}
		match := servingLine.FindStringSubmatch(string(text))
		if match == nil {
			return fmt.Errorf("%s is not serving", v.name)
		}
		n.api, n.links = match[1], match[2]
		return nil
	})
	n.login("default", n.password, "--name", "admin")
}

func (n *node) stop() {
	n.t.Helper()
	if err := n.process.Process.Signal(syscall.SIGTERM); err != nil {
		n.t.Fatal(err)
	}
	if err := n.process.Wait(); err != nil {
		n.t.Fatalf("stopping %s: %v", n.version.name, err)
	}
}

func (n *node) login(profile, secret string, flags ...string) {
	n.t.Helper()
	args := append([]string{"login", n.api, "--ca", n.file("data/ca.pem"), "--profile", profile}, flags...)
	if _, err := n.version.run(n.home, secret+"\n", args...); err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) file(name string) string { return filepath.Join(n.home, name) }

// cli runs a command of the node's current version, which must succeed.
func (n *node) cli(args ...string) string {
	n.t.Helper()
	out, err := n.version.run(n.home, "", args...)
	if err != nil {
		n.t.Fatal(err)
	}
	return strings.TrimSpace(out)
}

// await repeats a command until its output matches a regular expression.
func (n *node) await(pattern string, args ...string) {
	n.t.Helper()
	want := regexp.MustCompile(pattern)
	eventually(n.t, func() error {
		out, err := n.version.run(n.home, "", args...)
		if err == nil && !want.MatchString(out) {
			err = fmt.Errorf("banyan %s (%s) does not print %q:\n%s", strings.Join(args, " "), n.version.name, pattern, out)
		}
		return err
	})
}

// The provider's device, at the provider and at the consumer.
const (
	pump        = "/devices/pump"
	mountedPump = "/sites/site" + pump
)

// newPair links the consumer hq with the provider site, which has a device and some events, and
// waits until all of it has reached hq.
func newPair(t *testing.T, consumer, provider version) (hq, site *node) {
	t.Helper()
	hq, site = newNode(t, consumer, "hq"), newNode(t, provider, "site")
	site.cli("create", pump, "simulator", "points=2", "poll_interval=1h", "seed=4711", "--label", "Pumpe Köln")
	site.cli("join", hq.cli("invite", "site", "--as", "consumer", "--mount", "/sites/site"), "--export", "/**", "--right", "configure")
	hq.await(`^4711 +good`, "get", mountedPump+":seed")
	site.cli("events", "append", pump, "bearing at 96 °C", "--severity", "error", "--source", "press-4", "--field", "crew=7")
	site.cli("events", "append", pump, "pressure too high", "--severity", "critical", "--log", "alert")
	hq.await("bearing at 96 °C", "events")
	hq.await("pressure too high", "events", "--log", "alert")
	return hq, site
}
