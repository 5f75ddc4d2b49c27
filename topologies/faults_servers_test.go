package topologies

import (
	"bufio"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"

	"github.com/godbus/dbus/v5"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// background starts a program, which runs until stop or the end of the test.
func background(t *testing.T, cmd *exec.Cmd) (stop func()) {
	t.Helper()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}

	// Pdeathsig comes when the starting thread ends, and another test's launcher may take and end any free one.
	own, started := newLauncher(false), make(chan error)
	t.Cleanup(own.close)
	own.requests <- func() { started <- cmd.Start() }
	noError(t, <-started)

	stop = func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
	t.Cleanup(stop)
	return stop
}

func startMailbox(t *testing.T) *mailbox {
	cmd := exec.Command("/usr/bin/python3", "../server/internal/alerting/notify/testdata/smtpd.py", "none", "", "")
	out, err := cmd.StdoutPipe()
	noError(t, err)
	background(t, cmd)
	lines, port := json.NewDecoder(out), 0
	if err := lines.Decode(&port); err != nil {
		t.Fatalf("aiosmtpd did not start (tools/peers installs it): %v", err)
	}
	m := &mailbox{address: fmt.Sprint("127.0.0.1:", port)}
	go func() {
		for mail := (receivedMail{}); lines.Decode(&mail) == nil; mail = (receivedMail{}) {
			m.mu.Lock()
			m.mails = append(m.mails, mail)
			m.cards = append(m.cards, strings.Split(strings.ReplaceAll(mail.Text, "\r", ""), "\n\n")...)
			m.mu.Unlock()
		}
	}()
	return m
}

// startRealServers returns devices as a topology declares them, and by check a function that injects
// or repairs its fault. The test must have a network namespace of its own.
func startRealServers(t *testing.T) (devices map[string]string, faults map[string]func(on bool)) {
	devices = map[string]string{"gateway": "{kind: ping, host: 127.9.9.9}"}
	faults = map[string]func(bool){"packet-loss": func(on bool) {
		if on {
			devicetest.Firewall(t, "ip daddr 127.9.9.9 icmp type echo-request numgen inc mod 5 < 2 drop")
		} else {
			devicetest.Firewall(t)
		}
	}}
	devices["snmpd"], faults["process"], faults["filesystem"] = startSnmpd(t)
	devices["portal"], faults["certificate"] = startPortal(t)
	devices["local"], faults["systemd-unit"] = startUnits(t)
	return devices, faults
}

// startSnmpd runs net-snmp's agent, which watches a process and a small file system of its own. Its
// view hides the CPUs and the disks of this machine, whose state the test does not control.
func startSnmpd(t *testing.T) (device string, stopProcess, fillDisk func(bool)) {
	dir := t.TempDir()
	spool, program, config := filepath.Join(dir, "spool"), filepath.Join(dir, "billingd"), filepath.Join(dir, "snmpd.conf")
	noError(t, os.Mkdir(spool, 0o700))
	devicetest.Command(t, "cp", "/bin/sleep", program)
	stop := background(t, exec.Command(program, "3600"))
	noError(t, os.WriteFile(config, []byte(`agentAddress udp:127.0.0.1:161
view shown included .1.3.6.1.2.1.1
view shown included .1.3.6.1.2.1.25.1
view shown included .1.3.6.1.4.1.2021.2
view shown included .1.3.6.1.4.1.2021.4
view shown included .1.3.6.1.4.1.2021.9
rocommunity public 127.0.0.1 -V shown
rwcommunity private 127.0.0.1
proc billingd
disk `+spool+" 10%\n"), 0o600))
	snmpd := exec.Command("unshare", "--mount", "sh", "-c", `mount -t tmpfs -o size=1m spool "$0" && exec /usr/sbin/snmpd -f -C -c "$1"`, spool, config)
	snmpd.Env = append(os.Environ(), "MIBS=", "SNMP_PERSISTENT_DIR="+filepath.Join(dir, "state"))
	background(t, snmpd)
	// It would show a list of processes that is up to 30 s old.
	const processCacheSeconds = ".1.3.6.1.4.1.8072.1.5.3.1.2.1.3.6.1.2.1.25.4.2"
	devicetest.Command(t, "snmpset", "-m", "", "-v2c", "-c", "private", "-t", "0.2", "-r", "200", "127.0.0.1", processCacheSeconds, "i", "1")

	filler := fmt.Sprintf("/proc/%d/root%s/filler", snmpd.Process.Pid, spool)
	stopProcess = func(on bool) {
		stop()
		if !on {
			stop = background(t, exec.Command(program, "3600"))
		}
	}
	fillDisk = func(on bool) {
		if on {
			noError(t, os.WriteFile(filler, make([]byte, 1000<<10), 0o600))
		} else {
			noError(t, os.Remove(filler))
		}
	}
	return "{kind: snmp, address: 127.0.0.1}", stopProcess, fillDisk
}

// startPortal runs a TLS server whose certificate lasts either 90 or 10 more days.
func startPortal(t *testing.T) (device string, age func(bool)) {
	var certificates [2]tls.Certificate
	var trusted []byte
	for i, days := range []int{90, 10} {
		public, private, err := ed25519.GenerateKey(rand.Reader)
		noError(t, err)
		template := &x509.Certificate{
			SerialNumber: big.NewInt(int64(days)), NotAfter: time.Now().AddDate(0, 0, days), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		}
		template.Subject.CommonName = "portal"
		der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
		noError(t, err)
		certificates[i] = tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}
		trusted = append(trusted, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	var old atomic.Bool
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		if old.Load() {
			return &certificates[1], nil
		}
		return &certificates[0], nil
	}})
	noError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_ = conn.(*tls.Conn).Handshake() // the device reports a failure
			_ = conn.Close()
		}
	}()
	return fmt.Sprintf("{kind: tcp, address: %q, tls: true, ca: %q}", listener.Addr(), trusted), old.Store
}

// startUnits stands in for systemd on a real D-Bus, which becomes the system bus of this process. The
// device leaves out the disks of this machine.
func startUnits(t *testing.T) (device string, fail func(bool)) {
	dir := t.TempDir()
	address, config := "unix:path="+filepath.Join(needs.SocketDir(t), "bus"), filepath.Join(dir, "bus.conf")
	noError(t, os.WriteFile(config, []byte(`<busconfig><listen>`+address+`</listen><policy context="default">
<allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>`), 0o600))
	daemon := exec.Command("dbus-daemon", "--config-file="+config, "--nofork", "--print-address")
	out, err := daemon.StdoutPipe()
	noError(t, err)
	background(t, daemon)
	_, err = bufio.NewReader(out).ReadString('\n')
	noError(t, err)
	noError(t, os.Setenv("DBUS_SYSTEM_BUS_ADDRESS", address)) // the process runs this test alone
	bus, err := dbus.Connect(address)
	noError(t, err)
	t.Cleanup(func() { _ = bus.Close() })

	type unit struct {
		Name, Description, LoadState, ActiveState, SubState, Following string
		Path                                                           dbus.ObjectPath
		Job                                                            uint32
		JobType                                                        string
		JobPath                                                        dbus.ObjectPath
	}
	var failed atomic.Bool
	list := func() ([]unit, *dbus.Error) {
		state := map[bool]string{false: "active", true: "failed"}[failed.Load()]
		return []unit{{Name: "billing.service", ActiveState: state, Path: "/", JobPath: "/"}}, nil
	}
	noError(t, bus.ExportMethodTable(map[string]any{"ListUnits": list}, "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager"))
	_, err = bus.RequestName("org.freedesktop.systemd1", 0)
	noError(t, err)
	return "{kind: host, disks: false}", failed.Store
}
