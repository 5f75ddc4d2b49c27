package logfile

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"banyan/internal/testing/waittest"
	"banyan/model"
)

const criTime = "2026-01-15T13:10:01Z "

// dialectLines are read in the format auto, from a file last written on 20 March 2026. want is the
// time of day in UTC on 15 January 2026 (or "-" for none), the severity and the message.
var dialectLines = []struct{ zone, line, want string }{
	{"America/New_York", "2026-01-15 13:10:01.000 EST [812] ERROR:  no table", "18:10:01 error no table"},
	{"America/Chicago", "2026-01-15 13:10:01 CST [812] FATAL:  x", "19:10:01 critical x"},
	{"Asia/Shanghai", "2026-01-15 13:10:01 CST [812] DEBUG2:  x", "05:10:01 debug x"},
	{"Asia/Kolkata", "[15-Jan-2026 13:10:01 IST] PHP Warning:  x", "07:40:01 warning PHP Warning:  x"},
	{"UTC", "[15-Jan-2026 13:10:01 Europe/Berlin] PHP Fatal error:  x", "12:10:01 critical PHP Fatal error:  x"},
	{"UTC", "2026-01-15 13:10:01 CST ERROR x", "- error x"},
	{"UTC", "2026-01-15 13:10:01.000 +03 [812] ERROR:  x", "10:10:01 error x"},
	{"UTC", "2026-01-15 13:10:01 -12 degrees", "13:10:01 notice -12 degrees"},
	{"UTC", "2026-01-15 13:10:01 GMT+5:30 ERROR x", "07:40:01 error x"},
	{"UTC", "2026-01-15 13:10:01 +0100 CET ERROR x", "12:10:01 error x"},
	{"UTC", "2026-01-15T13:10:01 AKST app: x", "22:10:01 notice x"},
	{"UTC", "Thu Jan 15 13:10:01 MST 2026 ERROR x", "20:10:01 error x"},
	{"UTC", "Jan 15 13:10:01 PST 2026 ERROR x", "21:10:01 error x"},
	{"UTC", "Thu, 15 Jan 2026 13:10:01 GMT ERROR x", "13:10:01 error x"},
	{"UTC", "1/15/2026 1:10:01 pm ERROR x", "13:10:01 error x"},
	{"UTC", "15/01/26 13:10:01 ERROR x", "13:10:01 error x"},
	{"UTC", "15-JAN-2026 13:10:01 ERROR x", "13:10:01 error x"},
	{"UTC", "01/02/2026 13:10:01 ERROR x", "- error x"},

	{"UTC", "[2026-01-15 13:10:01,000: ERROR/MainProcess] x", "13:10:01 error x"},
	{"UTC", "[2026-01-15T13:10:01+00:00] production.ERROR: x", "13:10:01 error x"},
	{"UTC", "[2026-01-15T13:10:01Z ERROR shop::till] x", "13:10:01 error x"},
	{"UTC", "[13:10:01 WRN] x", "- warning x"},
	{"UTC", "ERRO[0000] x", "- error x"},
	{"UTC", "fail: Shop.Till[0] x", "- error Shop.Till[0] x"},
	{"UTC", "2026-01-15 13:10:01.000 | ERROR    | app:run:3 - x", "13:10:01 error app:run:3 - x"},
	{"UTC", "2026-01-15 13:10:01.0000|ERROR|Shop.Till|x", "13:10:01 error x"},
	{"UTC", "2026-01-15 13:10:01 level=error x", "13:10:01 error level=error x"},
	{"UTC", "Jan 15 13:10:01 h sshd[1]: error: x", "13:10:01 error error: x"},
	{"UTC", "1:10PM ERR x", "- error 1:10PM ERR x"},
	{"UTC", "<3>x", "- error <3>x"},
	{"UTC", "2026-01-15 13:10:01.00 spid5   Error: 823, Severity: 24", "13:10:01 error spid5   Error: 823, Severity: 24"},
	{"UTC", "2026-01-15 13:10:01 saw 3 ERROR lines", "13:10:01 notice saw 3 ERROR lines"},
	{"UTC", "Jan 15 13:10:01 h app[1]: 13:10:01,123 ERROR x", "13:10:01 error 13:10:01,123 ERROR x"},
	{"UTC", `{"severity_number":17,"body":"x","timestamp":{"seconds":1768482601}}`, "13:10:01 error x"},
	{"UTC", "Jan 15 13:10:01 ERROR x", "13:10:01 error x"},
	{"UTC", `{"message":"x","level":400,"level_name":"ERROR","datetime":"2026-01-15T13:10:01+00:00"}`, "13:10:01 error x"},
	{"UTC", `{"@t":"2026-01-15T13:10:01Z","@l":"Error","@m":"x"}`, "13:10:01 error x"},
	{"UTC", `{"@t":"2026-01-15T13:10:01Z","@mt":"x"}`, "13:10:01 info x"},
	{"UTC", `{"timestamp":"2026-01-15 13:10:01.000 EST","error_severity":"ERROR","message":"x"}`, "18:10:01 error x"},
	{"UTC", `{"Timestamp":"2026-01-15T13:10:01Z","LogLevel":"Warning","Message":"x"}`, "13:10:01 warning x"},
	{"UTC", `{"TimeCreated":"\/Date(1768482601000)\/","Level":2,"LevelDisplayName":"Error","Message":"x"}`, "13:10:01 error x"},
	{"UTC", `{"levelno":40,"msg":"x","time":20260115131001}`, "- error x"},
	{"UTC", `{"level":"ERROR+2","msg":"\u001b[1mx\u001b[0m"}`, "- error x"},
	{"UTC", `date=2026-01-15 time=16:10:01 tz="+0300" level=error msg=x`, "13:10:01 error x"},

	{"UTC", "\uFEFF2026-01-15T13:10:01Z \x1b[31mERROR\x1b[0m disk \x1b[1mfull\x1b[0m", "13:10:01 error disk full"},
	{"UTC", "2026-01-15 13:10:01 ERROR St\xf6rung", "13:10:01 error St\uFFFDrung"},
	{"Asia/Tokyo", criTime + "stderr F 2026/01/15 13:10:01 [error] 1#1: x", "13:10:01 error x"},
	{"UTC", `{"log":"{\"level\":\"warn\",\"msg\":\"x\"}\n","stream":"stderr","attrs":{"a":"b"},"time":"2026-01-15T13:10:01Z"}`, "13:10:01 warning x"},
}

func summary(e *model.Event) string {
	at := strings.TrimSuffix(strings.TrimPrefix(e.Time.String(), "2026-01-15T"), "Z")
	return fmt.Sprintf("%s %s %s", cmpOr(at, "-"), e.Severity, e.Message)
}

func readWith(t *testing.T, o options, zone, line string) (string, *eventBuilder) {
	t.Helper()
	var err error
	if o.zone, err = time.LoadLocation(zone); err != nil {
		t.Fatal(err)
	}
	m := newEventBuilder(&o)
	m.parser.setModTime(time.Date(2026, 3, 20, 0, 0, 0, 0, time.UTC))
	e := fuzzed(t, m, line)
	return summary(&e), m
}

func TestDialects(t *testing.T) {
	for _, c := range dialectLines {
		got, m := readWith(t, options{format: formatAuto}, c.zone, c.line)
		if got != c.want {
			t.Errorf("%s\n got %s\nwant %s", c.line, got, c.want)
		}
		if dropped := c.want[0] == '-' && strings.Contains(c.line, "2026"); dropped != (m.unknownTime == 1) {
			t.Errorf("%s: unknown_time is %d", c.line, m.unknownTime)
		}
	}
	if got, _ := readWith(t, options{format: formatAuto, order: "dmy"}, "UTC", "01/02/2026 13:10:01 ERROR x"); got != "2026-02-01T13:10:01 error x" {
		t.Errorf("with date_order: %s", got)
	}
}

func TestLayoutZones(t *testing.T) {
	for _, c := range []struct{ layout, zone, text, want string }{
		{"2006-01-02 15:04:05 MST", "UTC", "2026-01-15 05:10:01 PST", "13:10:01"},
		{"2006-01-02 15:04:05 MST", "Asia/Shanghai", "2026-01-15 21:10:01 CST", "13:10:01"},
		{"2006-01-02 15:04:05 MST", "Asia/Tokyo", "2026-01-15 13:10:01 UTC", "13:10:01"},
		{"2006-01-02 15:04:05 MST", "UTC", "2026-01-15 16:10:01 GMT+3", "13:10:01"},
		{"2006-01-02 15:04:05 MST", "UTC", "2026-01-15 16:10:01 +03", "13:10:01"},
		{"2006-01-02 15:04:05 MST", "UTC", "2026-01-15 13:10:01 XYZ", "-"},
		{"2006-01-02 15:04:05 -0700 MST", "UTC", "2026-01-15 21:10:01 +0800 CST", "13:10:01"},
		{"2006-01-02 15:04:05", "Europe/Berlin", "2026-01-15 14:10:01", "13:10:01"},
		{"15:04:05", "UTC", "13:10:01", "-"},
	} {
		o := options{format: formatPattern, pattern: regexp.MustCompile(`(?P<time>.*)\|(?P<message>.*)`), layout: c.layout}
		if got, m := readWith(t, o, c.zone, c.text+"|x"); got != c.want+" notice x" || (c.want == "-") != (m.unknownTime == 1) {
			t.Errorf("%s in %s: %s, unknown_time %d", c.text, c.zone, got, m.unknownTime)
		}
	}
}

func wide(text string, big bool) (encoded string) {
	for _, unit := range utf16.Encode([]rune(text)) {
		pair := []byte{byte(unit), byte(unit >> 8)}
		if big {
			slices.Reverse(pair)
		}
		encoded += string(pair)
	}
	return encoded
}

// TestFraming writes each file in two halves with a restart between them, at every few bytes.
func TestFraming(t *testing.T) {
	const lines = "ERROR 上\u0a0a\u0100 one\r\n\r\nWARN two\r\n" // 上 is 0x4e0a
	wantLines := []string{"- error 上\u0a0a\u0100 one", "- warning two"}
	docker := func(log string) string {
		return `{"log":"` + log + `","stream":"stdout","time":"2026-01-15T13:10:01Z"}` + "\n"
	}
	long := strings.Repeat("x", dockerPiece)
	for name, c := range map[string]struct {
		content  string
		settings []any
		want     []string
	}{
		"UTF-16LE":              {wide("\uFEFF"+lines, false), nil, wantLines},
		"UTF-16BE":              {wide("\uFEFF"+lines, true), nil, wantLines},
		"UTF-16LE without mark": {wide(lines, false), []any{"encoding", "utf-16le"}, wantLines},
		"UTF-16 multiline":      {wide("\uFEFFERROR a\n b\nWARN c\n", false), []any{"multiline", `^[A-Z]`}, []string{"- error a\n b", "- warning c"}},
		"Shift JIS":             {"ERROR \x8f\xe1\x8aQ\n", []any{"encoding", "shift_jis"}, []string{"- error 障害"}},
		"CRI streams taking turns": {
			criTime + "stderr P {\"level\":\"error\",\n" + criTime + "stdout F WARN b\n" + criTime + "stderr F \"msg\":\"a\"}\n",
			nil, []string{"13:10:01 error a", "13:10:01 warning b"},
		},
		"CRI multiline": {
			criTime + "stdout F 2026-01-15 13:10:01 ERROR a\n" + criTime + "stdout F  at b\n" + criTime + "stdout F 2026-01-15 13:10:01 WARN c\n",
			[]any{"multiline", `^\d{4}-`}, []string{"13:10:01 error a\n at b", "13:10:01 warning c"},
		},
		"Docker pieces": {docker(long) + docker(`y\n`), nil, []string{"13:10:01 notice " + long + "y"}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, half := range []int{1, len(c.content) / 2, len(c.content) - 1} {
				if c.settings != nil && c.settings[0] == "multiline" && half > 1 {
					break // an event of several lines is complete after a pause
				}
				path := filepath.Join(t.TempDir(), "a.log")
				s, to := settingsOf(path, append(c.settings, "from_beginning", true)...), newRecorder()
				for _, end := range []int{half, len(c.content)} {
					if err := os.WriteFile(path, []byte(c.content[:end]), 0o600); err != nil {
						t.Fatal(err)
					}
					_, stop := start(t, s, to)
					marked(t, to)
					waittest.Until(t, "the events", func() bool { return end == half || len(to.Events()) >= len(c.want) })
					stop()
				}
				var got []string
				for _, e := range to.Events() {
					got = append(got, summary(&e))
				}
				if !slices.Equal(got, c.want) {
					t.Errorf("split at %d: %.200q", half, got)
				}
			}
		})
	}
}

func TestShipperFormats(t *testing.T) {
	for _, c := range []struct{ line, off, on string }{
		{`{"__REALTIME_TIMESTAMP":"1768482601000000","PRIORITY":"2","MESSAGE":[84,252,114]}`, "13:10:01 critical [84,252,114]", "13:10:01 critical T\uFFFDr"},
		{`{"ISODATE":"2026-01-15T14:10:01+01:00","PRIORITY":"err","MESSAGE":"[1,2]"}`, "- error [1,2]", "13:10:01 error [1,2]"},
		{`{"date":1768482601.5,"pri":"131","ident":"a","log":"x"}`, "- notice x", "13:10:01.5 error x"},
		{`{"date":1768400000,"time":1768482601,"level":"warn","msg":"x","err":{"message":"y"}}`, "13:10:01 warning x", "13:10:01 warning x"},
		{"Jan 15 13:10:01 web1 shop[7]: one#012two", "13:10:01 notice one#012two", "13:10:01 notice one\ntwo"},
	} {
		for on, want := range map[bool]string{false: c.off, true: c.on} {
			if got, _ := readWith(t, options{format: formatAuto, shipperFormats: on}, "UTC", c.line); got != want {
				t.Errorf("%s with %v: got %q, want %q", c.line, on, got, want)
			}
		}
	}
}
