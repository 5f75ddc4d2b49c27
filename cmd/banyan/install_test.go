package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"banyan/cmd/banyan/internal/admin"
	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/setup"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
)

const firstPassword = "correct horse battery"

// machine runs the program in processes of its own, with its own profiles.
type machine struct {
	t   *testing.T
	dir string
}

func newMachine(t *testing.T) machine { return machine{t, t.TempDir()} }

func (m machine) banyan(env []string, args ...string) *exec.Cmd {
	cmd := exec.Command("banyan", args...)
	cmd.Dir, cmd.Stdin = m.dir, strings.NewReader(firstPassword)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "GORACE=" + os.Getenv("GORACE"), "BANYAN_CONFIG=" + filepath.Join(m.dir, "config")}, env...)
	return cmd
}

// start runs a command in the background until stop is called or the test ends.
func (m machine) start(env []string, args ...string) (stop func()) {
	var log bytes.Buffer
	cmd := m.banyan(env, args...)
	cmd.Stdout, cmd.Stderr = &log, &log
	if err := cmd.Start(); err != nil {
		m.t.Fatal(err)
	}
	stop = func() {
		if cmd.ProcessState != nil {
			return
		}
		_ = cmd.Process.Signal(syscall.SIGTERM) // Wait reports one that has ended
		if err := cmd.Wait(); err != nil || m.t.Failed() || strings.Contains(log.String(), firstPassword) {
			m.t.Errorf("%v %v: %v\n%s", env, args, err, &log)
		}
	}
	m.t.Cleanup(stop)
	return stop
}

// eventually repeats a command until it succeeds and prints want.
func (m machine) eventually(want string, args ...string) string {
	m.t.Helper()
	var out []byte
	waittest.Eventually(m.t, func() (err error) {
		var problem bytes.Buffer
		cmd := m.banyan(nil, args...)
		cmd.Stderr = &problem
		if out, err = cmd.Output(); err != nil || !strings.Contains(string(out), want) {
			return errors.Join(fmt.Errorf("banyan %v never printed %q:\n%s%s", args, want, out, &problem), err)
		}
		return nil
	})
	return strings.TrimSpace(string(out))
}

// finished waits for the end of the first start in dir.
func (m machine) finished(dir string) {
	m.t.Helper()
	for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		begun := setup.HoldsNode(filepath.Join(m.dir, dir))
		if _, err := os.Stat(filepath.Join(m.dir, dir, setup.UnfinishedFile)); begun && err != nil {
			return
		}
	}
	m.t.Fatalf("the first start in %s does not end", dir)
}

// reserveAddresses reserves n ports on a loopback host.
func reserveAddresses(t *testing.T, host string, n int) (all []string) {
	t.Helper()
	for range n {
		all = append(all, net.JoinHostPort(host, porttest.ReservePort(t)))
	}
	return all
}

// startHeadquarters bootstraps a node, logs in as profile hq and invites a probe.
func (m machine) startHeadquarters(api, links string) (token string, stop func()) {
	stop = m.start([]string{"BANYAN_INIT_PASSWORD=" + firstPassword, "BANYAN_INIT_NAME=hq"}, "bootstrap", "--dir", "hq", "--api", api, "--links", links)
	m.finished("hq")
	m.eventually("at node hq", "--profile", "hq", "login", api, "--ca", "hq/ca.pem", "--name", "admin")
	return m.eventually("banyan1.", "--profile", "hq", "invite", "berlin", "--as", "consumer", "--mount", "/sites/berlin"), stop
}

func TestBootstrapResumesAndLinks(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	m, at := newMachine(t), reserveAddresses(t, "127.25.0.1", 4)
	token, stopHQ := m.startHeadquarters(at[0], at[1])
	stopHQ()
	if err := os.WriteFile(filepath.Join(m.dir, "password"), []byte("\uFEFF"+firstPassword+"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	env := []string{
		"BANYAN_INIT_DIR=probe", "BANYAN_INIT_NAME=berlin", "BANYAN_INIT_API=" + at[2], "BANYAN_INIT_LINKS=" + at[3],
		"BANYAN_INIT_PASSWORD_FILE=password", "BANYAN_INIT_TOKEN=" + token, "BANYAN_INIT_EXPORT=/system,/devices/**", "BANYAN_INIT_RIGHT=operate",
	}
	// The probe serves while it cannot reach the inviter, and is stopped in that state.
	stop := m.start(env, "bootstrap")
	m.eventually("at node berlin", "login", at[2], "--ca", "probe/ca.pem", "--name", "admin")
	stop()

	stop = m.start(env, "bootstrap")
	m.start(nil, "bootstrap", "--dir", "hq") // a later start needs no secrets
	m.finished("probe")
	m.eventually("at node berlin", "login", at[2], "--ca", "probe/ca.pem", "--name", "admin")
	m.eventually("operate", "get", "/exports/hq:right")
	m.eventually("at node hq", "--profile", "hq", "login", at[0], "--ca", "hq/ca.pem", "--name", "admin")
	m.eventually("berlin  good", "--profile", "hq", "get", "/sites/berlin/system:name")
	stop()

	m.start(append(env, "BANYAN_INIT_TOKEN=spent", "BANYAN_INIT_PASSWORD_FILE=gone"), "bootstrap")
	m.eventually("at node berlin", "login", at[2], "--ca", "probe/ca.pem", "--name", "admin")
}

func TestHeavyBootstrapCluster(t *testing.T) {
	needs.Time(t)
	m, at := newMachine(t), reserveAddresses(t, "127.25.0.2", 9)
	start := func(i int, through int) func() {
		name := string(rune('a' + i))
		return m.start([]string{
			"BANYAN_INIT_PASSWORD=" + firstPassword, "BANYAN_INIT_NAME=hq", "BANYAN_INIT_MEMBERS=" + strings.Join(at[:3], ","), "BANYAN_INIT_FOUNDER=a",
			"BANYAN_INIT_CLUSTER_URL=" + at[3+through], "BANYAN_INIT_CLUSTER_CA=" + string(rune('a'+through)) + "/ca.pem",
		}, "bootstrap", "--dir", name, "--member", name, "--address", at[i], "--api", at[3+i], "--links", at[6+i])
	}
	start(2, 0)
	start(1, 0)
	stop := start(0, 0)
	m.finished("b")
	m.eventually("at node hq", "login", at[4], "--ca", "b/ca.pem", "--name", "admin")
	m.eventually(`"tolerance":1`, "cluster", "status", "--json")
	m.eventually("created", "create", "/devices/kept", "simulator", "seed=4711")

	// The founder loses its volume. It must rejoin, and not create a second node.
	stop()
	if err := os.RemoveAll(filepath.Join(m.dir, "a")); err != nil {
		t.Fatal(err)
	}
	start(0, 1)
	m.finished("a")
	m.eventually(`"tolerance":1`, "cluster", "status", "--json")
	m.eventually("at node hq", "--profile", "a", "login", at[3], "--ca", "b/ca.pem", "--name", "admin")
	m.eventually("4711", "--profile", "a", "get", "/devices/kept:seed")
}

func TestBootstrapRefusesMistakes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const password = "BANYAN_INIT_PASSWORD=" + firstPassword
	for want, env := range map[string][]string{
		"needs a password":         nil,
		"use one of them":          {password, "BANYAN_INIT_PASSWORD_FILE=x"},
		"cannot read a secret":     {"BANYAN_INIT_PASSWORD_FILE=x"},
		"this is not a token":      {password, "BANYAN_INIT_TOKEN=abc"},
		"need a token":             {password, "BANYAN_INIT_RIGHT=view"},
		"is not a valid bool":      {password, "BANYAN_INIT_SECRETS=maybe"},
		"that is one of --members": {password, "BANYAN_INIT_MEMBER=a"},
	} {
		m := newMachine(t)
		out, err := m.banyan(env, "bootstrap", "--dir", "node").CombinedOutput()
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("%v: %v, %s; want %q", env, err, out, want)
		}
		if _, err := os.Stat(filepath.Join(m.dir, "node")); err == nil {
			t.Errorf("%v: the directory was created", env)
		}
	}
}

// TestSetup replaces systemd with a process of the test. tools/check-install runs the real paths.
func TestSetup(t *testing.T) {
	needs.Time(t)
	m, at := newMachine(t), reserveAddresses(t, "127.25.0.3", 4)
	t.Setenv("BANYAN_CONFIG", filepath.Join(m.dir, "config"))
	token, stopHQ := m.startHeadquarters(at[0], at[1])
	stopHQ()
	running := false
	service := setup.Service{
		Dir: filepath.Join(m.dir, "probe"),
		Prepare: func(context.Context) (setup.User, error) {
			return setup.User{UID: os.Geteuid(), GID: os.Getegid()}, nil
		},
		Start: func(context.Context) error {
			if !running {
				m.start(nil, "serve", "--dir", "probe")
				waitForListener(t, at[2])
			}
			running = true
			return nil
		},
	}
	runSetup := func(in string, args ...string) (string, error) {
		var out bytes.Buffer
		cmd := admin.NewSetup(&cli.Invocation{In: strings.NewReader(in), Out: &out, Errs: t.Output(), JSON: true, Timeout: 2 * time.Minute}, service)
		cmd.SetArgs(append(args, "-", "--name", "berlin", "--api", at[2], "--links", at[3]))
		cmd.SilenceUsage, cmd.SilenceErrors = true, true
		err := cmd.ExecuteContext(t.Context())
		return out.String(), err
	}
	for want, args := range map[string][]string{"makes the node a provider": {"--mount", "/x"}, "--right": {"--right", "all"}} {
		if _, err := runSetup(token, args...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v", args, err)
		}
	}
	if _, err := runSetup(token[:40]); err == nil || setup.HoldsNode(service.Dir) {
		t.Fatalf("after mistakes: %v, node created: %v", err, setup.HoldsNode(service.Dir))
	}

	// The inviter is down, but the credentials are not lost, and a second run completes the work.
	out, err := runSetup(token)
	var made admin.InitJSON
	if err == nil || json.Unmarshal([]byte(out), &made) != nil || made.Password == "" || made.Key == "" {
		t.Fatalf("while the inviter is down: %v, %s", err, out)
	}
	m.start(nil, "serve", "--dir", "hq")
	m.eventually("at node hq", "--profile", "hq", "login", at[0], "--ca", "hq/ca.pem", "--name", "admin")
	if out, err := runSetup(token+"\n", "--right", "configure", "--label", "Berlin's works", "--accept-fleet"); err != nil || out != `{"link":"hq","peer":"hq"}`+"\n" {
		t.Fatalf("second run: %v, %s", err, out)
	}
	m.eventually("berlin  good", "--profile", "hq", "get", "/sites/berlin/system:name")
	m.eventually("configure", "get", "/exports/hq:right") // through the profile that setup saved
	m.eventually("true", "--profile", "hq", "get", "/sites/berlin/system:fleet_managed")
	m.eventually("Berlin's works", "--profile", "hq", "ls", "/sites/berlin")
}

func waitForListener(t *testing.T, address string) {
	for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if conn, err := net.Dial("tcp", address); err == nil {
			_ = conn.Close()
			return
		}
	}
	t.Fatalf("nothing listens on %s", address)
}

func TestManPagesAndVersionFlag(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "man1")
	var out bytes.Buffer
	if code := runIn(t, []string{"man", dir}, "", &out, &out); code != 0 {
		t.Fatalf("exit code %d: %s", code, &out)
	}
	page, err := os.ReadFile(filepath.Join(dir, "banyan-cluster-join.1"))
	if err != nil || !strings.Contains(string(page), ".SH NAME\nbanyan\\-cluster\\-join \\- Create") || !strings.Contains(string(page), `\-\-member NAME`) {
		t.Errorf("%v\n%s", err, page)
	}
	if got := roff("a\\b\n.SH 'x'"); got != "a\\eb\n\\&.SH \\(aqx\\(aq" {
		t.Errorf("escaped as %q", got)
	}
	if code := runIn(t, []string{"--version"}, "", &out, &out); code != 0 || !strings.HasPrefix(out.String(), "banyan devel (go") {
		t.Errorf("--version: exit code %d: %s", code, &out)
	}
}
