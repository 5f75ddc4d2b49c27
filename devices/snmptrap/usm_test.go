package snmptrap

import (
	"bytes"
	"encoding/hex"
	"testing"
	"time"

	"banyan/internal/testing/needs"

	"github.com/gosnmp/gosnmp"
)

// foreignEngine is that of a sender of traps.
var foreignEngine = []byte("\x80\x00\x00\x00\x05sender")

// securedTrap is a coldStart of version 3 from foreignEngine, as gosnmp writes it.
func securedTrap(t testing.TB, user string) []byte {
	t.Helper()
	return securedAt(t, user, 7, 1000)
}

func securedAt(t testing.TB, user string, boots, seconds uint32) []byte {
	t.Helper()
	return secured3(t, user, foreignEngine, boots, seconds, gosnmp.SNMPv2Trap, gosnmp.AuthPriv)
}

func secured3(t testing.TB, user string, engine []byte, boots, seconds uint32, pdu gosnmp.PDUType, flags gosnmp.SnmpV3MsgFlags) []byte {
	t.Helper()
	security := &gosnmp.UsmSecurityParameters{
		UserName: user, AuthoritativeEngineID: string(engine), AuthoritativeEngineBoots: boots, AuthoritativeEngineTime: seconds,
		AuthenticationProtocol: gosnmp.SHA256, AuthenticationPassphrase: "a-password", PrivacyProtocol: gosnmp.AES, PrivacyPassphrase: "a-secret",
		PrivacyParameters: []byte("saltsalt"),
	}
	if err := security.InitSecurityKeys(); err != nil {
		t.Fatal(err)
	}
	p := &gosnmp.SnmpPacket{
		Version: gosnmp.Version3, MsgFlags: flags, SecurityModel: gosnmp.UserSecurityModel, SecurityParameters: security, MsgID: 5, MsgMaxSize: 65507,
		ContextEngineID: string(foreignEngine), PDUType: pdu, RequestID: 9, Variables: []gosnmp.SnmpPDU{
			{Name: "1.3.6.1.2.1.1.3.0", Type: gosnmp.TimeTicks, Value: uint32(100)},
			{Name: "1.3.6.1.6.3.1.1.4.1.0", Type: gosnmp.ObjectIdentifier, Value: "1.3.6.1.6.3.1.1.5.1"},
			{Name: "1.3.6.1.2.1.2.2.1.1.3", Type: gosnmp.Integer, Value: 3},
		},
	}
	raw, err := p.MarshalMsg()
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

// TestKeys checks key derivation against RFC 3414, appendix A.3, and against gosnmp for what Net-SNMP
// lacks, such as Cisco's key extension.
func TestKeys(t *testing.T) {
	needs.Time(t)
	engine, _ := hex.DecodeString("000000000000000000000002")
	for protocol, want := range map[string]string{"md5": "526f5eed9fcce26f8964c2930787d82b", "sha": "6695febc9288e36282235fc7151f128497b38f3f"} {
		a := authProtocols[protocol]
		if got := hex.EncodeToString(a.localize(a.masterKey([]byte("maplesyrup")), engine)); got != want {
			t.Errorf("%s: got %s, expected %s", protocol, got, want)
		}
	}
	auths := map[string]gosnmp.SnmpV3AuthProtocol{"md5": gosnmp.MD5, "sha": gosnmp.SHA, "sha256": gosnmp.SHA256, "sha512": gosnmp.SHA512}
	privs := map[string]gosnmp.SnmpV3PrivProtocol{"des": gosnmp.DES, "aes": gosnmp.AES, "aes192": gosnmp.AES192, "aes256": gosnmp.AES256, "aes192c": gosnmp.AES192C, "aes256c": gosnmp.AES256C}
	for auth, theirs := range auths {
		for priv, theirPriv := range privs {
			other := &gosnmp.UsmSecurityParameters{AuthoritativeEngineID: string(engine), AuthenticationProtocol: theirs, AuthenticationPassphrase: "maplesyrup",
				PrivacyProtocol: theirPriv, PrivacyPassphrase: "maple-leaves"}
			if err := other.InitSecurityKeys(); err != nil {
				t.Fatal(err)
			}
			a, p := authProtocols[auth], privProtocols[priv]
			got := p.localize(a, a.masterKey([]byte("maple-leaves")), engine)
			if !bytes.Equal(got, other.PrivacyKey[:len(got)]) {
				t.Errorf("%s with %s: got %x, gosnmp has %x", auth, priv, got, other.PrivacyKey)
			}
		}
	}
}

// TestReplay checks that replayed and modified messages are refused.
func TestReplay(t *testing.T) {
	r := receiverWith(t, "testdata", "users", "traps sha256 a-password aes a-secret")
	now := time.Now()
	r.engine.now = func() time.Time { return now }
	try := func(what string, raw []byte, want outcome) {
		t.Helper()
		if got := r.handle(from("198.51.100.1", raw)); got.outcome != want {
			t.Errorf("%s: got %d (%s), expected %d", what, got.outcome, got.refusal, want)
		}
	}
	first := securedAt(t, "traps", 7, 1000)
	try("the first", first, outcomeEvent)
	try("one that took another way", securedAt(t, "traps", 7, 900), outcomeEvent)
	try("an old one", securedAt(t, "traps", 7, 849), outcomeRefused)
	now = now.Add(151 * time.Second)
	try("the first, once more", first, outcomeRefused)
	try("a new one", securedAt(t, "traps", 7, 1151), outcomeEvent)
	try("after a start", securedAt(t, "traps", 8, 3), outcomeEvent)
	try("from before the start", securedAt(t, "traps", 7, 1152), outcomeRefused)
	changed := securedAt(t, "traps", 8, 4)
	changed[len(changed)-1] ^= 1
	try("a changed one", changed, outcomeRefused)
	try("that of somebody else", securedAt(t, "others", 8, 4), outcomeRefused)

	boots, seconds := r.engine.clock() // by which informs go
	inform := secured3(t, "traps", r.engine.id, boots, seconds, gosnmp.InformRequest, gosnmp.AuthPriv|gosnmp.Reportable)
	try("an inform", inform, outcomeEvent)
	try("the same at once", inform, outcomeRepeated)
	now = now.Add(151 * time.Second)
	try("the same later", inform, outcomeDiscovery)
	try("one for another engine", secured3(t, "traps", foreignEngine, 9, 1, gosnmp.InformRequest, gosnmp.AuthPriv|gosnmp.Reportable), outcomeDiscovery)
}
