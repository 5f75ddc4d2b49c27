package syslog

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

// dialectMessages arrive on 15 January 2026 at a listener whose timezone is America/New_York. want is
// the time of day in UTC, the source, program, message ID and message; ? marks an unknown_time.
var dialectMessages = []struct{ sent, want string }{
	{"<188>41: sw1: Jan 15 2026 13:10:01.000 NewYork: %LINK-3-UPDOWN: x", "18:10:01|sw1||LINK-3-UPDOWN|%LINK-3-UPDOWN: x"},
	{"<188>41: sw1: Jan 15 13:10:01 EST5EDT: %LINK-3-UPDOWN: x", "?18:10:01|sw1||LINK-3-UPDOWN|%LINK-3-UPDOWN: x"},
	{"<188>41: sw1: Jan 15 13:10:01 CST: %LINK-3-UPDOWN: x", "?|sw1||LINK-3-UPDOWN|%LINK-3-UPDOWN: x"},
	{"<188>41: sw1: Jan 15 13:10:01 IST: %LINK-3-UPDOWN: x", "?|sw1||LINK-3-UPDOWN|%LINK-3-UPDOWN: x"},
	{"<188>41: Jan 15 13:10:01 pst: %LINK-3-UPDOWN: x", "21:10:01|||LINK-3-UPDOWN|%LINK-3-UPDOWN: x"},
	{"<166>Jan 15 2026 13:10:01 EST asa1 : %ASA-6-302013: x", "18:10:01|asa1||ASA-6-302013|%ASA-6-302013: x"},
	{"<166>Jan 15 2026 13:10:01 Eastern asa1 : %ASA-6-302013: x", "?18:10:01|asa1||ASA-6-302013|%ASA-6-302013: x"},
	{"<166>Jan 15 2026 13:10:01 UTC : %ASA-6-302013: x", "13:10:01|||ASA-6-302013|%ASA-6-302013: x"},
	{"<13>Jan 15 13:10:01 WEST sshd[1]: x", "18:10:01|WEST|sshd||x"},
	{"<13>Jan 15 13:10:01 CET h sshd[1]: x", "12:10:01|h|sshd||x"},
	{"<13>Jan 15 13:10:01 CRON: x", "18:10:01||CRON||x"},
	{"<134>Jan 15 13:10:01 CEF:0|a|b", "18:10:01||||CEF:0|a|b"},
	{"<13>2026-01-15 13:10:01 +0100 h app: x", "12:10:01|h|app||x"},
	{"<13>2026-01-15 13:10:01 UTC h app: x", "13:10:01|h|app||x"},
	{"<13>Feb 30 13:10:01 h app: x", "?|h|app||x"},
	{"<13>1 2026-04-31T13:10:01Z h app - - - x", "?|h|app||x"},
	{"<189>Jan 15 2026 21:10:01+08:00 hw1 %%01IFNET/4/LINK_STATE(l)[0]:x", "13:10:01|hw1||IFNET/4/LINK_STATE|%%01IFNET/4/LINK_STATE(l)[0]:x"},
	{"<189>2026-1-15 21:10:01+08:00 DST hw1 %%01A/4/B(l):x", "13:10:01|hw1||A/4/B|%%01A/4/B(l):x"},
	{"<189>Jan 15 13:10:01:000 2026 H3C %%10IFNET/3/PHY_UPDOWN: x", "18:10:01|H3C||IFNET/3/PHY_UPDOWN|%%10IFNET/3/PHY_UPDOWN: x"},
	{"<14> JAN 15 13:10:01 10.0.0.1-1 TRAPMGR[12]: x", "18:10:01|10.0.0.1-1|TRAPMGR||x"},
	{"<134> 01/15/2026:13:10:01 GMT ns1 0-PPE-0 : x", "13:10:01|ns1|||0-PPE-0 : x"},
	{"<134> 03/04/2026:13:10:01 GMT ns1 0-PPE-0 : x", "?|ns1|||0-PPE-0 : x"},
	{"<30>2026:01:15-13:10:01 utm ulogd[1]: x", "18:10:01|utm|ulogd||x"},
	{"<131>Jan 15 13:10:01 bigip1 err tmm[12]: x", "18:10:01|bigip1|tmm||x"},
	{`<189>date=2026-01-15 time=16:10:01 devname="fg1" tz="+0300"`, `13:10:01|fg1|||date=2026-01-15 time=16:10:01 devname="fg1" tz="+0300"`},
	{`<189>date=2026-01-15,time=16:10:01,eventtime=1768482601`, `13:10:01||||date=2026-01-15,time=16:10:01,eventtime=1768482601`},
	{`<30>device="SFW" date=2026-01-15 time=14:10:01 timezone="CET"`, `13:10:01||||device="SFW" date=2026-01-15 time=14:10:01 timezone="CET"`},
	{`<30>device_name="SFW" timestamp="2026-01-15T14:10:01+0100"`, `13:10:01||||device_name="SFW" timestamp="2026-01-15T14:10:01+0100"`},
	{`<134>id=firewall time="2026-01-15 13:10:01 UTC"`, `13:10:01||||id=firewall time="2026-01-15 13:10:01 UTC"`},
	{"<13>Jan 15 13:10:01 h app: \x1b[31mSt\xf6rung\x1b[0m", "18:10:01|h|app||St\uFFFDrung"},
}

func newYork(t *testing.T) (*time.Location, time.Time) {
	t.Helper()
	zone, err := time.LoadLocation("America/New_York")
	if err != nil {
		t.Fatal(err)
	}
	return zone, time.Date(2026, 1, 15, 18, 0, 0, 0, time.UTC)
}

func TestVendorDialects(t *testing.T) {
	zone, now := newYork(t)
	for _, m := range dialectMessages {
		p := Parser{Zone: zone, counts: &counts{}}
		e, _ := p.Parse([]byte(m.sent), "", now)
		at := strings.TrimSuffix(strings.TrimPrefix(e.Time.String(), "2026-01-15T"), "Z")
		mark := strings.Repeat("?", int(p.counts.unknownTime.Load()))
		if got := fmt.Sprintf("%s%s|%s|%s|%s|%s", mark, at, e.Source, fieldOf(e, fieldAppName), fieldOf(e, fieldMsgID), e.Message); got != m.want {
			t.Errorf("%s\n got %s\nwant %s", m.sent, got, m.want)
		}
	}
}

// TestDialectsDoNotAllocate covers messages in UTF-8 without colours whose zone is written in capitals.
func TestDialectsDoNotAllocate(t *testing.T) {
	zone, now := newYork(t)
	var memory scratch
	for _, m := range dialectMessages {
		if strings.ContainsAny(m.sent, "\x1b") || strings.Contains(m.sent, "NewYork") || strings.Contains(m.sent, "Eastern") || strings.Contains(m.sent, "pst") {
			continue
		}
		sent := []byte(m.sent)
		if n := testing.AllocsPerRun(5, func() { memory.reset(); Parser{Zone: zone}.parse(sent, "", now, &memory) }); n > 0 {
			t.Errorf("%s: %v allocations", m.sent, n)
		}
	}
}

func TestEncodingOfEachSender(t *testing.T) {
	encodings, err := devices.SenderEncodingsOf(devices.Settings{
		"encoding": model.String("auto"), "sender_encodings": model.String("192.0.2.7=gbk, 10.1.0.0/16 = windows-1251,\nPLC=latin1, 2001:db8::/32=gbk,"),
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ from, sent, want, reported string }{
		{"192.0.2.7", "<13>app: \xb4\xed\xce\xf3", "错误", ""},
		{"2001:db8::1", "<13>app: \xb4\xed\xce\xf3", "错误", ""},
		{"192.0.2.7", "<13>1 - host app - - - \uFEFF错误", "错误", ""},
		{"10.1.2.3", "<13>app: \xe4\xe0", "да", ""},
		{"192.0.2.8", "<13>1 - 10.1.2.3 app - - - \xe4\xe0", "да", ""},
		{"192.0.2.8", "<13>1 - plc app - - - B\xfcro", "Büro", ""},
		{"192.0.2.8", "<13>app: Büro", "Büro", ""},
		{"192.0.2.8", "<13>app: B\xfcro", "B\uFFFDro", "192.0.2.8"},
		{"192.0.2.8", "<13>1 - ups app - - - " + strings.Repeat("\xfc", maxMessage), strings.Repeat("\uFFFD", maxDecoded/3), "ups"},
	} {
		d := &device{}
		e, _ := Parser{Zone: time.UTC, encodings: &encodings, counts: &d.counts}.Parse([]byte(c.sent), c.from, seen)
		r := devicetest.NewRecorder(schema)
		d.report(r)
		reported := strings.Join(r.TakeUndecodable(), " ")
		if e.Message != c.want || string(e.Raw) != c.sent || reported != c.reported || e.Validate() != nil {
			t.Errorf("%.40q from %s became %.40q, reported for %q: %v", c.sent, c.from, e.Message, reported, e.Validate())
		}
	}

	for _, list := range []string{"gbk", "host=", "=gbk", "host=klingon", "10.1.0.0/33=gbk", "host=utf-16", strings.Repeat("host=gbk,", 101)} {
		if _, err := (Driver{}).Open(devices.Settings{"udp": model.String("127.0.0.1:514"), "sender_encodings": model.String(list)}); err == nil {
			t.Errorf("%.40q is accepted", list)
		}
	}
}
