package server

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// lowPort reserves a loopback address for the agent, which accepts no port above 32767.
func lowPort(t *testing.T) string {
	t.Helper()
	return fmt.Sprint("127.0.0.1:", porttest.ReserveLow(t, 1))
}

// agentCertificate is self-signed, and serves both sides. The agent's default cipher suites need RSA.
func agentCertificate(t *testing.T) (certificate, key string) {
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "agent"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
		string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(private)}))
}

// startZabbixAgent runs Debian's agent on a free port, with commands enabled and with or without
// TLS. It returns its address and the settings for TLS.
func startZabbixAgent(t *testing.T) (address string, secure []string) {
	dir, address := t.TempDir(), lowPort(t)
	_, port, _ := net.SplitHostPort(address)
	certificate, key := agentCertificate(t)
	for name, text := range map[string]string{"certificate": certificate, "key": key, "conf": fmt.Sprintf(
		"ListenIP=127.0.0.1\nListenPort=%s\nServer=127.0.0.1\nHostname=test\nAllowRoot=1\nLogType=console\nPidFile=%[2]s/pid\nTimeout=30\nAllowKey=system.run[*]\n"+
			"TLSAccept=unencrypted,cert\nTLSCAFile=%[2]s/certificate\nTLSCertFile=%[2]s/certificate\nTLSKeyFile=%[2]s/key\n", port, dir),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var output safeBuffer
	cmd := exec.CommandContext(t.Context(), needs.Program(t, "zabbix_agentd"), "-f", "-c", filepath.Join(dir, "conf"))
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &output, &output, 10*time.Second
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // so that it ends its workers
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _ = cmd.Wait(); t.Failed() {
			t.Log(output.String())
		}
	})
	return address, []string{"tls=true", "ca=" + certificate, "server_subject=CN=agent", "client_certificate=" + certificate, "client_key=" + key}
}

func TestHeavyZabbixAgent(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	address, secure := startZabbixAgent(t)
	n := startNode(t)
	common := []string{"address=" + address, "poll_interval=500ms", "timeout=40s"}
	n.ok(n.token, "create /devices/plain zabbix", append(common, "watch_processes=zabbix_agentd,no such program")...)
	n.ok(n.token, "create /devices/secure zabbix", append(common, secure...)...)
	total, available := procNumber(t, "meminfo", "MemTotal:"), procNumber(t, "meminfo", "MemAvailable:")
	for _, device := range []string{"/devices/plain", "/devices/secure"} {
		n.near(device+":memory_size", 0, func() float64 { return total() * 1024 })
		n.near(device+":memory_used_percent", 1, func() float64 { return 100 - 100*available()/total() })
		n.near(device+":load1", 0.1, procNumber(t, "loadavg", ""))
		n.near(device+":cpu_percent", 50, func() float64 { return 50 })
	}
	name, _ := os.Hostname()
	n.until("/devices/plain:name", name)
	n.until("/devices/plain/watched_processes/no-such-program:count", "0")
	n.untilText(func() string { return n.ok(n.token, "call /checks:list", "path=/devices/plain")["checks"] }, "memory_used_percent")
}

// TestHeavyZabbixCommandsAreAllowedAtTheSite: a profile and settings from above can name a command,
// but only the site can let it run.
func TestHeavyZabbixCommandsAreAllowedAtTheSite(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	address, _ := startZabbixAgent(t)
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "administer")
	berlin.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/users/admin-at-hq"), Kind: controller.KindForeign, Arguments: []model.Argument{
		textArgument("person", "admin@hq"), {Name: "rules", Value: auth.RulesValue([]access.Rule{{Pattern: model.Everything, Right: model.RightAdminister}})},
	}})
	const device = "/sites/berlin/devices/web"
	ran := filepath.Join(t.TempDir(), "ran")
	command := "system.run[echo 7 | tee " + ran + "]"
	for _, q := range []router.Request{
		{Op: controller.OpCreate, Path: model.MustPath("/sites/berlin/profiles/own"), Kind: "device-profile", Arguments: []model.Argument{textArgument("source", `kind: zabbix
points: {run: {key: "`+command+`"}, lost: {key: "vfs.file.size[/no/such/file]"}}
tables:
  mounts: {discovery: vfs.fs.discovery, index: "{#FSNAME}", where: {name: /}, columns: {name: {macro: "{#FSNAME}"}, size: {key: "vfs.fs.size[{#FSNAME},total]", type: int64}}}`)}},
		{Op: controller.OpCreate, Path: model.MustPath(device), Kind: "zabbix", Arguments: []model.Argument{
			textArgument("address", address), textArgument("profile", "own"), {Name: "poll_interval", Value: model.Duration(500 * time.Millisecond)},
		}},
	} {
		hq.until("the creation of "+q.Path.String(), func() bool { _, err := hq.execute(q); return err == nil })
	}
	hq.waits(device+"/mounts/root:size", is(fmt.Sprintf("%.0f good", rootSize(t))))
	hq.waits(device+":problems", func(s string) bool {
		return strings.Contains(s, "No such file or directory") && strings.Contains(s, "not in allowed_commands")
	})
	refused := func(q router.Request, want string) {
		t.Helper()
		if _, err := hq.execute(q); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s %s over a link: %v", q.Path, q.Name, err)
		}
	}
	allowed := model.String(address + " " + command)
	refused(router.Request{Op: controller.OpSet, Path: model.MustPath(device), Name: "allowed_commands", Value: allowed}, "at berlin itself only")
	refused(router.Request{Op: controller.OpCreate, Path: model.MustPath(device + "2"), Kind: "zabbix", Arguments: []model.Argument{
		textArgument("address", address), {Name: "allowed_commands", Value: allowed},
	}}, "at berlin itself only")
	if _, err := os.Stat(ran); err == nil {
		t.Fatal("the command has run")
	}
	berlin.set("/devices/web", "allowed_commands", allowed)
	hq.waits(device+":run", is("7 good"))
	refused(router.Request{Op: controller.OpSet, Path: model.MustPath(device), Name: "address", Value: model.String(porttest.Reserve(t))}, "another agent")
}
