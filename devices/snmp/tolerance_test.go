package snmp

import (
	"bytes"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gosnmp/gosnmp"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/model"
)

func tlv(tag byte, content string) string { return string([]byte{tag, byte(len(content))}) + content }

// response is a message of version 2c with an encoded value between two good ones.
func response(value string) []byte {
	good := tlv(tagSequence, "\x06\x02\x2b\x01\x02\x01\x07")
	varbinds := tlv(tagSequence, good+tlv(tagSequence, "\x06\x02\x2b\x02"+value)+good)
	return []byte(tlv(tagSequence, "\x02\x01\x01"+tlv(tagOctets, "public")+tlv(tagResponse, "\x02\x01\x05\x02\x01\x00\x02\x01\x00"+varbinds)))
}

func TestBadValuesAreIsolated(t *testing.T) {
	for value, want := range map[string]string{
		"\x02\x00": "", "\x41\x00": "", "\x46\x00": "", tlv(tagInteger, "123456789"): "", "\x40\x02ab": "", "\x06\x02\x2b\x86": "",
		"\x44\x00": "", "\x44\x04\x9f\x78\x04\x00": "", "\x02\x05\x01": "", "\x02\x01\x01\x01": "",
		"\x04\x03ab": "ab", "\x02\x81\x01\x09": "9", "\x44\x05\x9f\x76\x02\x01\x00": "256", "\x44\x04\x9f\x7a\x01\xfe": "-2",
	} {
		raw := response(value)
		isolateBadValues(openEnvelope(raw).varbinds)
		answer, err := (&gosnmp.GoSNMP{}).SnmpDecodePacket(raw)
		if err != nil {
			t.Errorf("%x: %v", value, err)
			continue
		}
		if got := read(&answer.Variables[1]); got.plain() != want || (got.form == broken) != (want == "") || read(&answer.Variables[2]).number != 7 {
			t.Errorf("%x became %+v, expected %q", value, got, want)
		}
	}
}

func switchOf(t *testing.T, ports int, change func(a *agent)) (*agent, *device, *devicetest.Recorder) {
	t.Helper()
	a := newAgent(t, append(system("switch", "1.3.6.1.4.1.99999.2", 5), interfaces(ports)...)...)
	a.behave(change)
	d := generic(t, a, nil)
	return a, d, devicetest.NewRecorder(d.Shape())
}

// TestOneBadCell: the rows after it are read, whether or not the datagram can be mended.
func TestOneBadCell(t *testing.T) {
	t.Parallel()
	const cell = "." + ifInOctets + ".2"
	spoil := func(with string) func(a *agent) {
		return func(a *agent) {
			a.rewrite = func(raw []byte) []byte { return bytes.ReplaceAll(raw, []byte("\x0a\x02\x41\x01\x02"), []byte(with)) }
		}
	}
	for name, change := range map[string]func(a *agent){
		"bad value": spoil("\x0a\x02\x41\x00\x00"),
		"bad name":  spoil("\x0a\x82\x41\x01\x02"), // gosnmp rejects the message, as with a bad value in version 3
		"genErr": func(a *agent) {
			a.mangle = func(q, r *gosnmp.SnmpPacket) bool {
				if slices.ContainsFunc(r.Variables, func(v gosnmp.SnmpPDU) bool { return v.Name == cell }) {
					r.Error, r.Variables = gosnmp.GenErr, q.Variables
				}
				return true
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, d, record := switchOf(t, 12, change)
			if err := poll(t, d, record); err != nil {
				t.Fatal(err)
			}
			for i := 1; i <= 12; i++ {
				got, want := record.At("interfaces", fmt.Sprint("port", i)).Named("in_bytes"), fmt.Sprint(i, " good")
				if i == 2 {
					want = "- bad/device-error"
				}
				if fmt.Sprint(got.Value, got.Quality) != want {
					t.Errorf("port%d: got %s %s, expected %s", i, got.Value, got.Quality, want)
				}
			}
			if problems := record.Named("problems").Value.Text(); !strings.Contains(problems, ifInOctets) {
				t.Errorf("problems are %q", problems)
			}
		})
	}
}

func TestToleratedAgents(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	silentTo := func(ignored func(q, r *gosnmp.SnmpPacket) bool) func(a *agent) {
		return func(a *agent) { a.mangle = func(q, r *gosnmp.SnmpPacket) bool { return !ignored(q, r) } }
	}
	for name, change := range map[string]func(a *agent){
		"padding":                 func(a *agent) { a.rewrite = func(raw []byte) []byte { return append(raw, 0) } },
		"silent to GETBULK":       silentTo(func(q, _ *gosnmp.SnmpPacket) bool { return q.PDUType == gosnmp.GetBulkRequest }),
		"silent to large answers": silentTo(func(_, r *gosnmp.SnmpPacket) bool { return len(r.Variables) > 20 }),
		"silent to a large GET":   silentTo(func(q, _ *gosnmp.SnmpPacket) bool { return len(q.Variables) > 4 }),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, d, record := switchOf(t, 4, change)
			if err := pollWithin(t, d, record, 6*time.Second); err != nil {
				t.Fatal(err)
			}
			checkInterfaces(t, record, 4)
		})
	}
}

func TestUnsortedRows(t *testing.T) {
	var answers []gosnmp.SnmpPDU
	for _, row := range []string{"1", "3", "2", "4"} {
		answers = append(answers, text(ifDescr+"."+row, "port"))
	}
	open, found := []cursor{{root: "." + ifDescr, last: "." + ifDescr}}, &lookup{values: map[string]reading{}, limit: 10}
	advance(open, answers, found)
	if len(found.values) != 4 || open[0].err != nil {
		t.Errorf("%d rows, %v", len(found.values), open[0].err)
	}
	advance(open, answers[:1], found)
	if open[0].err == nil {
		t.Error("a row that comes twice does not end the walk")
	}
}

// TestAnswerFromAnotherAddress: it counts if it repeats the request's ID and community, and only then.
func TestAnswerFromAnotherAddress(t *testing.T) {
	var sockets [2]*net.UDPConn
	for i := range sockets {
		socket, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
		if err != nil {
			t.Fatal(err)
		}
		defer socket.Close()
		sockets[i] = socket
	}
	go func() {
		buffer := make([]byte, 1500)
		n, from, _ := sockets[0].ReadFromUDP(buffer)
		q, err := (&gosnmp.GoSNMP{}).SnmpDecodePacket(buffer[:n])
		if err != nil {
			return
		}
		for _, r := range []struct {
			id              uint32
			community, name string
		}{{0, "public", "ID 0"}, {q.RequestID, "other", "other community"}, {q.RequestID, "public", "box"}} {
			raw, _ := (&gosnmp.SnmpPacket{
				Version: q.Version, Community: r.community, PDUType: gosnmp.GetResponse, RequestID: r.id, Variables: []gosnmp.SnmpPDU{text(oidName.String(), r.name)},
			}).MarshalMsg()
			_, _ = sockets[1].WriteToUDP(raw, from)
		}
	}()
	d := open(t, Driver{}, devices.Settings{"address": model.String(sockets[0].LocalAddr().String())})
	got := make([]reading, 1)
	if err := d.session.get(t.Context(), []oid{oidName}, got); err != nil || got[0].text != "box" {
		t.Errorf("got %+v, %v", got, err)
	}
}

func failWalks(q, r *gosnmp.SnmpPacket) bool {
	if q.PDUType != gosnmp.GetRequest {
		r.Error, r.ErrorIndex, r.Variables = gosnmp.GenErr, 0, q.Variables
	}
	return true
}

// TestSizesRecover: after trouble that has passed, a poll takes as many requests as before.
func TestSizesRecover(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, c := range map[string]struct {
		trouble func(a *agent)
		within  int
	}{
		"genErr": {func(a *agent) { a.mangle = failWalks }, 1},
		"tooBig": {func(a *agent) { a.most = 3 }, minGrowthDelay},
		"outage": {func(a *agent) { a.community = "other" }, 1},
		"silence": {func(a *agent) {
			a.mangle = func(_, r *gosnmp.SnmpPacket) bool { return len(r.Variables) > 0 && len(r.Variables) <= 20 }
		}, minGrowthDelay + 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, d, record := switchOf(t, 100, func(*agent) {})
			requests := func(polls int) (n int) {
				for range polls {
					a.behave(func(a *agent) { a.requests = nil })
					if err := poll(t, d, record); err != nil {
						t.Fatal(err)
					}
				}
				a.behave(func(a *agent) { n = len(a.requests) })
				return n
			}
			before := requests(2)
			a.behave(c.trouble)
			_ = pollWithin(t, d, record, 3*time.Second) // it may fail
			a.behave(func(a *agent) { a.mangle, a.most, a.community = nil, 0, "public" })
			if after := requests(c.within); after != before {
				t.Errorf("a poll takes %d requests, and took %d", after, before)
			}
		})
	}
}

func TestTrueCauses(t *testing.T) {
	t.Parallel()
	s := startSnmpd(t)
	for _, c := range []struct{ setting, value, want string }{
		{"priv_protocol", "none", "authorizationError"},
		{"priv_password", "not-the-secret", "priv_password"},
		{"context_name", "nope", "context_name"},
		{"user", "nobody-known", "does not know the user"},
		{"auth_password", "not-the-password", "rejects the authentication"},
	} {
		t.Run(c.setting, func(t *testing.T) {
			t.Parallel()
			given := devices.Settings{
				"address": model.String(s.address), "version": model.String("3"), "user": model.String("keeper"), "auth_protocol": model.String("sha256"),
				"auth_password": model.String("keeper-password"), "priv_protocol": model.String("aes"), "priv_password": model.String("keeper-secret"),
			}
			maps.Copy(given, devices.Settings{c.setting: model.String(c.value)})
			err := pollWithin(t, open(t, Driver{}, given), devicetest.NewRecorder(driverSchema()), 4*time.Second)
			if text := fmt.Sprint(err); !strings.Contains(text, c.want) || strings.Contains(text, "request IDs") {
				t.Errorf("got %v, expected %q", err, c.want)
			}
		})
	}
}

func TestClosedPort(t *testing.T) {
	a, d, record := switchOf(t, 1, func(*agent) {})
	if err := poll(t, d, record); err != nil {
		t.Fatal(err)
	}
	_ = a.conn.Close()
	if err := poll(t, d, record); !strings.Contains(fmt.Sprint(err), "nothing listens") {
		t.Errorf("got %v", err)
	}
}

// TestCounterOf64BitsStaysZero: the 32-bit counter is used, also for a port that was idle at first.
func TestCounterOf64BitsStaysZero(t *testing.T) {
	w := newWorld(t, 1000, append(port(0, 1e8), count64("1.3.6.1.2.1.31.1.1.1.6.1", 0))...)
	for _, count := range []uint32{0, 1000, 6000} {
		w.pass(10 * time.Second)
		w.put(count32(ifInOctets+".1", count))
		w.poll(t)
	}
	w.expect(t, 500)
}

func TestEncoding(t *testing.T) {
	const location = "1.3.6.1.2.1.1.6.0"
	a := newAgent(t, system("any", "1.3.6.1.4.1.99999.2", 5)...)
	a.put(text(ifDescr+".1", "port"), text("1.3.6.1.2.1.31.1.1.1.18.1", "\xbb\xfa\xb7\xbf"))
	d := generic(t, a, devices.Settings{"encoding": model.String("GBK")})
	record := polled(t, d)
	if got := record.At("interfaces", "port").Named("alias").Value.Text(); got != "机房" {
		t.Errorf("alias is %q", got)
	}
	variable := d.Shape().VariableIndex("location")
	if err := d.Write(t.Context(), variable, model.String("机房"), record); err != nil {
		t.Fatal(err)
	}
	raw := make([]reading, 1)
	if err := d.session.get(t.Context(), []oid{"." + location}, raw); err != nil || raw[0].text != "\xbb\xfa\xb7\xbf" {
		t.Errorf("the device has %q, %v", raw[0].text, err)
	}
	if err := d.Write(t.Context(), variable, model.String("🙂"), record); model.KindOf(err) != model.KindInvalid {
		t.Errorf("a character that GBK lacks: %v", err)
	}
}

func TestQuantities(t *testing.T) {
	for _, c := range []struct{ text, unit, want string }{ // want is empty where the text is no number
		{"41 degree Celsius", "°C", "41"}, {"0.52 A", "", "0.52"}, {"0,52A", "A", "0.52"}, {"-3.5°C\x00", "°C", "-3.5"}, {" 1e3 ", "", "1000"},
		{"41 C/105 F", "°C", "41"}, {"104 F", "°C", "40"}, {"520 mA", "A", "0.52"}, {"1.5 kW", "W", "1500"}, {"900 W", "kW", "0.9"},
		{"37%", "%", "37"}, {"2400 RPM", "rpm", "2400"}, {"5 m/s", "", "5"}, {"39.50 degrees Celsius (NORMAL)", "°C", "39.5"},
		{"1,234 W", "W", ""}, {"3 days 4 hours", "", ""}, {"1.2.3", "", ""}, {"12:30", "", ""}, {"0xff", "", ""}, {"N/A", "", ""}, {"inf", "", ""},
		{"1/2", "", ""}, {"2 MB", "B", ""},
	} {
		if n, ok := parseQuantity(c.text, c.unit); ok != (c.want != "") || ok && fmt.Sprint(n) != c.want {
			t.Errorf("%q in %q is %v, %v; expected %q", c.text, c.unit, n, ok, c.want)
		}
	}
}
