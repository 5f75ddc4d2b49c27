package refsite

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gosnmp/gosnmp"
)

// manager is an independent implementation of the protocol.
func manager(t *testing.T, a *Agent, version gosnmp.SnmpVersion) *gosnmp.GoSNMP {
	t.Helper()
	at := netip.MustParseAddrPort(a.Address())
	m := &gosnmp.GoSNMP{Target: at.Addr().String(), Port: at.Port(), Community: "public", Version: version, Timeout: time.Minute}
	if err := m.Connect(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Conn.Close() })
	return m
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func show(all []gosnmp.SnmpPDU) string {
	var lines []string
	for _, v := range all {
		if raw, is := v.Value.([]byte); is {
			v.Value = string(raw)
		}
		lines = append(lines, fmt.Sprint(strings.TrimPrefix(v.Name, ".1.3.6."), " ", v.Type, " ", v.Value))
	}
	return strings.Join(lines, "; ")
}

const recording = `# out of order
1.3.6.16384|70|18446744073709551615
1.3.6.16383|2|-129
1.3.6.1|4|a|b
1.3.6.1|4|again
not a line
1.3.6.1.5|4x|4869
1.3.6.2|65:numeric|rate=1
1.3.6.127|64|192.0.2.1
1.3.6.128|6|1.3.6.4294967295
1.3.6.16385|65|4294967295
`

func TestAgentServesARecording(t *testing.T) {
	objects, skipped, err := ReadRecording(strings.NewReader(recording))
	if err != nil || !slices.Equal(skipped, []int{6, 8}) {
		t.Fatalf("skipped %v: %v", skipped, err)
	}
	a := must(NewAgent(AgentConfig{Objects: objects}))
	defer a.Close()
	v1, v2 := manager(t, a, gosnmp.Version1), manager(t, a, gosnmp.Version2c)
	const (
		first = "1 OctetString a|b; 1.5 OctetString Hi; 127 IPAddress 192.0.2.1; 128 ObjectIdentifier .1.3.6.4294967295; 16383 Integer -129; "
		wide  = "16384 Counter64 18446744073709551615; "
		last  = "16385 Counter32 4294967295"
	)
	set := []gosnmp.SnmpPDU{{Name: "1.3.6.1", Type: gosnmp.OctetString, Value: "x"}}
	for _, test := range []struct{ name, got, want string }{
		{"bulk walk", show(must(v2.BulkWalkAll("1.3.6"))), first + wide + last},
		{"walk", show(must(v2.WalkAll("1.3.6"))), first + wide + last},
		{"walk of v1", show(must(v1.WalkAll("1.3.6"))), first + last},
		{"get", show(must(v2.Get([]string{"1.3.6.1.5", "1.3.6.3"})).Variables), "1.5 OctetString Hi; 3 NoSuchObject <nil>"},
		{"get of v1", must(v1.Get([]string{"1.3.6.16384"})).Error.String(), "NoSuchName"},
		{"bulk", show(must(v2.GetBulk([]string{"1.3.6.1", "1.3.6.16384"}, 1, 5)).Variables), "1.5 OctetString Hi; " + last + "; 16385 EndOfMibView <nil>"},
		{"set", must(v2.Set(set)).Error.String(), "NotWritable"},
	} {
		if test.got != test.want {
			t.Errorf("%s:\n got %s\nwant %s", test.name, test.got, test.want)
		}
	}
}

func TestAgentListensOnLoopbackOnly(t *testing.T) {
	if a, err := NewAgent(AgentConfig{Address: netip.MustParseAddrPort("192.0.2.1:0")}); err == nil || !strings.Contains(err.Error(), "loopback") {
		t.Errorf("got %v, %v", a, err)
	}
}

func FuzzAgent(f *testing.F) {
	for _, kind := range []gosnmp.PDUType{gosnmp.GetRequest, gosnmp.GetNextRequest, gosnmp.GetBulkRequest} {
		q := gosnmp.SnmpPacket{Version: gosnmp.Version2c, PDUType: kind, MaxRepetitions: 9, Variables: []gosnmp.SnmpPDU{{Name: "1.3.6.1", Type: gosnmp.Null}}}
		f.Add(recording, must(q.MarshalMsg()))
	}
	f.Fuzz(func(t *testing.T, text string, datagram []byte) {
		objects, _, _ := ReadRecording(strings.NewReader(text))
		q, ok := parseRequest(datagram)
		if !ok {
			return
		}
		answer := elements{rest: new(response).answer(q, sorted(objects), time.Time{})}
		answer.expect(tagSequence)
		if answer.bad || len(answer.rest) > 0 {
			t.Error("the response is malformed")
		}
	})
}
