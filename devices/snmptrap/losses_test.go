package snmptrap

import (
	"bytes"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gosnmp/gosnmp"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

func dial(t testing.TB, to string) net.Conn {
	t.Helper()
	conn, err := net.Dial("udp", to)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// TestLossesAreCounted: of a flood that nobody reads for a while, each datagram is an event or is counted as lost in the kernel.
func TestLossesAreCounted(t *testing.T) {
	d := open(t, "", settings("any_community", true))
	record := devicetest.NewRecorder(devices.Complete(schema))
	if err := d.Poll(t.Context(), record); err != nil {
		t.Fatal(err)
	}
	sent, all := int64(0), samples(t)
	conn := dial(t, record.Named("address").Value.Text())
	send := func(s sample) {
		if _, err := conn.Write(s.datagram); err != nil {
			t.Fatal(err)
		}
		sent++
	}
	if err := d.socket.conn.SetReadBuffer(64 << 10); err != nil {
		t.Fatal(err)
	}
	for range 1000 {
		send(all[5])
	}
	r := resume(t, d, record)
	waittest.Until(t, "datagram that was sent after the flood", func() bool { // the kernel reports drops with the next datagram
		send(all[8])
		events := record.Events()
		return len(events) > 0 && events[len(events)-1].Message == all[8].message
	})
	waittest.Until(t, "way to account for every datagram", func() bool { return r.stored.Load()+r.lostByKernel.Load() == sent })
	t.Logf("%d were kept, %d lost", r.stored.Load(), r.lostByKernel.Load())
	if r.lostByKernel.Load() == 0 {
		t.Error("nothing was lost: the flood was too small")
	}
}

// TestInboxIsBounded checks that datagrams beyond the queue's capacity are dropped, and that the rest
// keep their order.
func TestInboxIsBounded(t *testing.T) {
	b := newInbox()
	big, same := make([]datagram, 1100), make([]byte, 64<<10)
	for i := range big {
		big[i].bytes = same
	}
	if lost := b.put(big); lost != 1100-maxWaitingBytes/(64<<10) {
		t.Errorf("%d are lost", lost)
	}
	if n := len(b.take()); n != batchBytes/(64<<10) {
		t.Errorf("%d are kept at once", n)
	}
	for len(b.take()) > 0 {
	}
	small := make([]datagram, maxWaiting+5)
	if lost := b.put(small); lost != 5 || b.bytes != 0 {
		t.Errorf("%d are lost, %d bytes wait", lost, b.bytes)
	}
	if n := len(b.take()); n != batchEvents {
		t.Errorf("%d are kept at once", n)
	}
}

// TestUndecoded checks that an undecodable datagram is stored as it came, and that in a flood one
// event stands for many.
func TestUndecoded(t *testing.T) {
	d := open(t, "", settings("communities", "cloudberry"))
	d.receiver.names = newNames(nil)
	trap := samples(t)[3].datagram
	ours := bytes.Replace(trap, []byte("\x06public"), []byte("\x06berry!"), 1)
	for _, c := range []struct {
		name string
		raw  []byte
		want outcome
		says string
	}{
		{"no SNMP", []byte("hello"), outcomeUndecoded, "not an SNMP message"},
		{"nothing", nil, outcomeUndecoded, "not an SNMP message"},
		{"cut, of a stranger", trap[:60], outcomeRefused, ""},
		{"a version that is not there", []byte("\x30\x06\x02\x01\x02\x04\x01x"), outcomeUndecoded, "unknown version"},
		{"cut", ours[:60], outcomeUndecoded, "truncated"},
	} {
		d.receiver.communities = map[string]bool{"berry!": true}
		got := d.receiver.handle(from("198.51.100.1", c.raw))
		if got.outcome != c.want || !strings.Contains(got.event.Message, c.says) {
			t.Errorf("%s: got %d, %q", c.name, got.outcome, got.event.Message)
		}
		if got.outcome == outcomeUndecoded && (got.event.Name != "undecoded" || len(got.event.Raw) != len(c.raw) || bytes.Contains(got.event.Raw, []byte("berry"))) {
			t.Errorf("%s: %+v", c.name, got.event)
		}
	}
	var flood []datagram
	for range 1000 {
		flood = append(flood, *from("198.51.100.1", []byte("hello")))
	}
	events, _ := d.decode(nil, flood)
	if len(events) != maxUndecoded || countOf(events) != 1000 || d.unparsed.Load() != 1000 {
		t.Errorf("%d events stand for %d datagrams", len(events), countOf(events))
	}
}

// TestCommunityIsHidden checks that the community string is hidden even if a proxy adds it as a
// variable, and that the response to an inform still has it.
func TestCommunityIsHidden(t *testing.T) {
	r := receiverWith(t, "testdata", "any_community", true)
	inform := wrap(0x30, "\x02\x01\x01"+wrap(4, "cloudberry")+wrap(0xa6, "\x02\x01\x07\x02\x01\x00\x02\x01\x00"+wrap(0x30,
		wrap(0x30, wrapOID("1.3.6.1.6.3.1.1.4.1.0")+wrapOID(oidDemo))+wrap(0x30, wrapOID("1.3.6.1.6.3.18.1.4.0")+wrap(4, "crowberry")))))
	got := r.handle(from("198.51.100.1", []byte(inform)))
	if got.outcome != outcomeEvent || bytes.Contains(got.event.Raw, []byte("berry")) || len(got.event.Fields) != 3 {
		t.Errorf("got %+v", got.event)
	}
	if want := strings.Replace(inform, "\xa6", "\xa2", 1); string(got.answer) != want {
		t.Errorf("the answer is %q, expected %q", got.answer, want)
	}
}

// TestCannotListen checks that the error includes a hint.
func TestCannotListen(t *testing.T) {
	first := start(t, "", settings("any_community", true))
	for _, c := range []struct{ listen, says string }{
		{first.at(), "uses this port"}, {"192.0.2.1:0", "choose an address that this machine has"},
	} {
		d := open(t, "", settings("any_community", true, "listen", c.listen))
		err := d.Poll(t.Context(), devicetest.NewRecorder(schema))
		if model.KindOf(err) != model.KindUnavailable || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", c.listen, err)
		}
	}
	if err := open(t, "", settings("any_community", true)).cannotListen(os.NewSyscallError("bind", os.ErrPermission)); err == nil {
		t.Error("there is no error")
	}
}

// TestSenderOutlivesReceiver checks that another implementation keeps sending v3 informs after the
// receiver restarts with a different engine time.
func TestSenderOutlivesReceiver(t *testing.T) {
	given := []any{"users", "traps sha256 a-password aes a-secret", "engine_id", "80001f8804626f78"}
	r := start(t, "", settings(given...))
	host, port, _ := net.SplitHostPort(r.at())
	at, err := net.LookupPort("udp", port)
	if err != nil {
		t.Fatal(err)
	}
	sender := &gosnmp.GoSNMP{
		Target: host, Port: uint16(at), Version: gosnmp.Version3, Timeout: time.Second, Retries: 2, SecurityModel: gosnmp.UserSecurityModel, MsgFlags: gosnmp.AuthPriv,
		SecurityParameters: &gosnmp.UsmSecurityParameters{UserName: "traps", AuthenticationProtocol: gosnmp.SHA256, AuthenticationPassphrase: "a-password",
			PrivacyProtocol: gosnmp.AES, PrivacyPassphrase: "a-secret"},
	}
	if err := sender.Connect(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = sender.Close() })
	inform := func() {
		t.Helper()
		_, err := sender.SendTrap(gosnmp.SnmpTrap{IsInform: true, Variables: []gosnmp.SnmpPDU{{Name: "1.3.6.1.6.3.1.1.4.1.0", Type: gosnmp.ObjectIdentifier, Value: oidDemo}}})
		if err != nil {
			t.Fatalf("it is not answered: %v", err)
		}
	}
	inform()
	inform()
	r.events(t, 2)
	address := r.at()
	r.end()
	later := open(t, "", settings(append(given, "listen", address)...))
	later.receiver.engine.began = time.Now().Add(-time.Hour) // as after a restart, with a very different engine time
	r = resume(t, later, devicetest.NewRecorder(devices.Complete(schema)))
	inform()
	r.events(t, 1)
}
