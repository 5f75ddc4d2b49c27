package opcua

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

// plc is a node-opcua server.
type plc struct {
	dir, port, fingerprint string
	input                  io.Writer
	kill                   func()
}

func (p *plc) start(t *testing.T) {
	t.Helper()
	server := exec.CommandContext(t.Context(), needs.Program(t, "node"), "testdata/server/server.js", p.dir, p.port)
	server.Env, server.Stderr = append(os.Environ(), "HOME="+p.dir, "XDG_CONFIG_HOME="+p.dir), os.Stderr
	p.input, _ = server.StdinPipe()
	out, _ := server.StdoutPipe()
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	p.kill = func() { _, _ = server.Process.Kill(), server.Wait() }
	t.Cleanup(p.kill)
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if fingerprint, ready := strings.CutPrefix(lines.Text(), "fingerprint "); ready {
			p.fingerprint = fingerprint
			go func() { _, _ = io.Copy(io.Discard, out) }()
			return
		}
	}
	t.Fatal("node-opcua did not start: run npm ci in devices/opcua/testdata/server")
}

const boilerProfile = `kind: opcua
points:
  setpoint: {node: "nsu=urn:plant;s=Setpoint", scale: 0.1, writable: true, max: 90}
  serial: {node: "ns=2;s=Serial", type: string, writable: true}
  missing: {node: "ns=2;s=Missing"}
  foreign: {node: "nsu=urn:other;i=1"}
`

func TestHeavyNodeOPCUA(t *testing.T) {
	needs.Time(t)
	p := &plc{dir: t.TempDir(), port: porttest.ReservePort(t)}
	driver := Driver{Profiles: devicetest.Profile(t, Check, boilerProfile), Dir: t.TempDir()}
	own, err := driver.nodeIdentities(t.Context())
	trusted := filepath.Join(p.dir, "pki/trusted/certs")
	if err != nil || os.MkdirAll(trusted, 0o700) != nil ||
		os.WriteFile(trusted+"/banyan.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: own[0].certificate.Raw}), 0o600) != nil {
		t.Fatal("the client certificate cannot be trusted:", err)
	}
	p.start(t)
	url := "opc.tcp://" + net.JoinHostPort("127.0.0.1", p.port)
	start := func(t *testing.T, driver Driver, pairs ...string) *devicetest.Running {
		return devicetest.Start(t, driver, append([]string{"url=" + url, "server_fingerprint=" + p.fingerprint, "interval=50ms", "poll_interval=500ms", "timeout=1m"}, pairs...)...)
	}

	t.Run("suite", func(t *testing.T) {
		devicetest.Run(t, driver, devices.Settings{"url": model.String(url), "security": model.String("none")})
	})
	for settings, want := range map[string]string{
		"server_fingerprint=":                           "last_error fingerprint is " + p.fingerprint,
		"server_fingerprint=" + strings.Repeat("0", 64): "last_error which is not server_fingerprint",
		"user=operator password=wrong":                  "last_error StatusBadUserAccessDenied",
		"security_policy=Basic256":                      "last_error the server offers",
		"security=sign user=operator password=sesame":   "secured_by Aes256_Sha256_RsaPss, sign good",
		"security_policy=Basic256Sha256":                "secured_by Basic256Sha256, encrypt good",
		"security_policy=Aes128_Sha256_RsaOaep":         "secured_by Aes128_Sha256_RsaOaep, encrypt good",
		"max_nodes=3":                                   "truncated true good",
		"nodes=ns=2;s=Nothing":                          "last_error StatusBadNodeIDUnknown",
	} {
		t.Run(settings, func(t *testing.T) {
			devicetest.Await(t, start(t, driver, append([]string{"max_nodes=5"}, strings.Fields(settings)...)...).Recorder, want)
		})
	}
	t.Run("untrusted client", func(t *testing.T) {
		devicetest.Await(t, start(t, Driver{}).Recorder, "last_error does not trust the client certificate")
	})
	t.Run("only the member's own certificate is trusted", func(t *testing.T) {
		shared, err := generateIdentity()
		member := driver
		member.Secret = new(func(context.Context, string, func() ([]byte, error)) ([]byte, error) { return shared, err })
		devicetest.Await(t, start(t, member, "max_nodes=5").Recorder, "secured_by encrypt good")
	})

	found, mapped := start(t, driver, "user=operator", "password=sesame"), start(t, driver, "profile=boiler")
	const boiler = "Objects/Boiler:"
	devicetest.Await(t, found.Recorder, boiler+"Temperature 21.3 good", boiler+"Burner true good", boiler+"Serial B-17 good", boiler+"Delay 1.5 good",
		boiler+"Curve [1,2.5] good", boiler+"Pump.Speed 1450 good", "Objects/Boiler/Many/more-2:v249 249 good", "monitored 258 good", "truncated false")
	wantProblems(t, found, "Trace BadEncodingLimitsExceeded")
	declared := found.At("Objects", "Boiler").Schema()
	if declared.Variables[declared.VariableIndex("Temperature")].Unit != "°C" || declared.Variables[declared.VariableIndex("Serial")].Writable {
		t.Errorf("declared as %+v", declared.Variables)
	}
	devicetest.Await(t, mapped.Recorder, "setpoint 60 good", "missing - bad/not-supported", "foreign - bad/not-supported", "monitored 2 good")
	for status, want := range map[string]string{
		"UncertainLastUsableValue": "80 uncertain/stale", "BadSensorFailure": "bad/device-error", "BadNoCommunication": "bad/no-response", "GoodLocalOverride": "80 good",
	} {
		_, _ = fmt.Fprintln(p.input, "Temperature 80", status)
		devicetest.Await(t, found.Recorder, boiler+"Temperature "+want)
	}

	trusting, now := start(t, driver, "source_time=true"), time.Now()
	devicetest.Await(t, trusting.Recorder, boiler+"Pump.Speed 1450 good")
	_, _ = fmt.Fprintln(p.input, "Speed 900 Good", now.Add(-3*time.Hour).UnixMilli())
	devicetest.Eventually(t, func() error {
		if got := trusting.At("Objects", "Boiler").History("Pump.Speed", now); !strings.HasSuffix(got, "900 good superseded 180m") {
			return fmt.Errorf("history got %s", got)
		}
		return nil
	})
	devicetest.Await(t, trusting.Recorder, boiler+"Pump.Speed 1450 good")
	trusting.Stop()

	answers := func(err error, want string) {
		t.Helper()
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	at := []string{"Objects", "Boiler"}
	answers(mapped.Manager.Write(t.Context(), mapped.ID, "setpoint", model.Float64(95)), "outside of")
	answers(mapped.Manager.Write(t.Context(), mapped.ID, "setpoint", model.Float64(72.55)), "without rounding")
	answers(mapped.Manager.Write(t.Context(), mapped.ID, "serial", model.String("x")), "StatusBadNotWritable")
	answers(mapped.Manager.Write(t.Context(), mapped.ID, "setpoint", model.Float64(72.5)), "<nil>")
	answers(found.Manager.WriteChild(t.Context(), found.ID, at, "Setpoint", model.Int64(40000)), "does not fit the server's int16")
	answers(found.Manager.WriteChild(t.Context(), found.ID, at, "Delay", model.Float64(2)), "<nil>")
	devicetest.Await(t, found.Recorder, boiler+"Setpoint 725 good", boiler+"Delay 2 good")
	devicetest.Await(t, mapped.Recorder, "setpoint 72.5 good") // it has a subscription of its own
	children, err := found.Manager.Call(t.Context(), found.ID, "browse", []model.Argument{{Name: "node", Value: model.String("ns=2;s=Pump")}})
	if err != nil || !strings.Contains(string(children[0].Value.JSON()), "ns=2;s=Speed") {
		t.Errorf("browse: %v, %v", children, err)
	}

	p.kill()
	devicetest.Await(t, mapped.Recorder, "setpoint 72.5 bad/", "state no-response")
	found.Stop()
	p.start(t)
	devicetest.Await(t, mapped.Recorder, "setpoint 60 good", "state ok")
}

func TestHeavyBrokenPeer(t *testing.T) {
	needs.Time(t)
	p := &plc{dir: t.TempDir(), port: porttest.ReservePort(t)}
	p.start(t)
	address := net.JoinHostPort("127.0.0.1", p.port)
	settings := devices.Settings{"url": model.String("opc.tcp://" + address), "security": model.String("none")}
	devicetest.RunWithBrokenPeer(t, Driver{Dir: t.TempDir()}, devicetest.Peer{Network: "tcp", Address: address}, settings)
}

func TestServerCertificateIsVerified(t *testing.T) {
	authority, now := devicetest.NewAuthority(t), time.Now()
	issue := func(by *devicetest.Authority, until time.Time, name string) []byte {
		text, _ := by.Issue(now.Add(-2*time.Hour), until, name)
		block, _ := pem.Decode([]byte(text))
		return block.Bytes
	}
	good, later := issue(authority, now.Add(time.Hour), "plc"), now.Add(time.Hour)
	pinned := strings.ReplaceAll(fmt.Sprintf("% X", sha256.Sum256(good)), " ", ":")
	for name, c := range map[string]struct {
		setting, value string
		certificate    []byte
		trusted        bool
	}{
		"signed":          {"ca", authority.PEM, good, true},
		"another host":    {"ca", authority.PEM, issue(authority, later, "other"), false},
		"expired":         {"ca", authority.PEM, issue(authority, now.Add(-time.Hour), "plc"), false},
		"another issuer":  {"ca", authority.PEM, issue(devicetest.NewAuthority(t), later, "plc"), false},
		"pinned":          {"server_fingerprint", pinned, good, true},
		"behind the leaf": {"server_fingerprint", pinned, append(issue(authority, later, "plc"), good...), false},
		"nothing set":     {"ca", "", good, false},
		"none sent":       {"ca", authority.PEM, nil, false},
	} {
		settings, _ := devices.Resolve(schema, devices.Settings{c.setting: model.String(c.value)})
		s := server{endpoint: devices.Endpoint{Host: "plc"}}
		if err := s.configure(settings, Driver{}); err != nil {
			t.Fatal(err)
		}
		if _, err := s.verify(c.certificate); (err == nil) != c.trusted {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestPasswordIsNeverSentInTheClear(t *testing.T) {
	s := server{mode: ua.MessageSecurityModeSign, user: "operator", policies: currentPolicies}
	plain := &ua.EndpointDescription{
		SecurityMode: ua.MessageSecurityModeNone, SecurityPolicyURI: ua.SecurityPolicyURINone,
		UserIdentityTokens: []*ua.UserTokenPolicy{{TokenType: ua.UserTokenTypeUserName}},
	}
	if _, err := s.choose([]*ua.EndpointDescription{plain}); err == nil {
		t.Error("an endpoint without security was chosen")
	}
	if _, _, err := s.token(plain); err == nil {
		t.Error("an unencrypted password was offered")
	}
}

func FuzzNodeID(f *testing.F) {
	for _, seed := range []string{"ns=2;s=a;b", "nsu=urn:x;i=7", "i=85", "ns=1;g=0", "ns=1;b=YQ==", "Speed"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if node, err := parseNodeID(text, []string{"urn:x"}); err == nil {
			if _, err := node.Encode(); err != nil {
				t.Errorf("%q was accepted and cannot be sent: %v", text, err)
			}
		}
	})
}

func FuzzIdentity(f *testing.F) {
	both, err := generateIdentity()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(both)
	f.Add(both[:len(both)/2])
	f.Fuzz(func(t *testing.T, text []byte) {
		if all, err := parseIdentity(text, nil); err == nil && len(all[0].certificate.URIs) == 0 {
			t.Error("a certificate without an application URI was accepted")
		}
	})
}
