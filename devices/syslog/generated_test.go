package syslog

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/seedtest"
	"banyan/model"
)

// record is what a generated message says.
type record struct {
	sent          string
	priority      int       // -1 where none is told
	at            time.Time // zero for none
	host          string    // these are empty where they are not told
	app, proc, id string
	elements      []element
	message       string
	odd           bool // it has what the other parser does not take
}

type element struct {
	id         string
	parameters [][2]string
}

var facilityNames = []string{
	"kern", "user", "mail", "daemon", "auth", "syslog", "lpr", "news", "uucp", "cron", "authpriv", "ftp", "ntp", "audit", "alert", "clock",
	"local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7",
}

// wants is the event that a record has to become, as text. What is no UTF-8 is replaced in it.
func (r *record) wants() string {
	severity, source, fields := notice, r.host, []string{}
	if r.priority >= 0 {
		severity = []model.Severity{critical, critical, critical, fail, warning, notice, info, debug}[r.priority%8]
		fields = append(fields, "facility="+facilityNames[r.priority/8])
	}
	for _, f := range [][2]string{{"app_name", r.app}, {"proc_id", r.proc}, {"msg_id", r.id}} {
		if f[1] != "" {
			fields = append(fields, f[0]+"="+f[1])
		}
	}
	for _, e := range r.elements {
		for _, p := range e.parameters {
			fields = append(fields, e.id+"."+p[0]+"="+p[1])
		}
	}
	if source == "" {
		source = sender
	} else {
		fields = append(fields, "from="+sender)
	}
	at := ""
	if !r.at.IsZero() {
		at = r.at.UTC().Format(time.RFC3339Nano)
	}
	return strings.ToValidUTF8(fmt.Sprintf("%s|%s|%s|%s|%s", at, source, severity, strings.Join(fields, "; "), string([]rune(r.message))), "\uFFFD")
}

// generator draws messages that are seen at a certain time.
type generator struct {
	*rand.Rand
	now time.Time
}

func seeded(t testing.TB, now time.Time) generator {
	return generator{seedtest.Rand(t), now}
}

func (g generator) of(alphabet string, least, most int) string {
	letters := []rune(alphabet)
	text := make([]rune, least+g.IntN(most-least+1))
	for i := range text {
		text[i] = letters[g.IntN(len(letters))]
	}
	return string(text)
}

func (g generator) one(words ...string) string { return words[g.IntN(len(words))] }

// maybe is a word, or the - that stands for none.
func (g generator) maybe(alphabet string, most int) (said, value string) {
	if g.IntN(4) == 0 {
		return "-", ""
	}
	value = "x" + g.of(alphabet, 0, most-1)
	return value, value
}

const (
	lower   = "abcdefghijklmnopqrstuvwxyz0123456789"
	visible = lower + "ABCXYZ!#$%&'()*+,-./:;<>?@[]^_`{|}~"
	text    = visible + "  \"=\\éß漢😀"
)

// say gives a record its message. Some have the oddities of real programs: other encodings, control
// characters, several lines, header-like text, or great length. None starts with a blank or ends with
// a newline, since those count as delimiters.
func (g generator) say(r *record, i int) {
	r.message = fmt.Sprintf("%d%s.", i, g.of(text, 0, 100))
	if g.IntN(3) > 0 {
		return
	}
	r.odd = true
	r.message = g.one("", "(", "<", "%", "{", "=") + r.message + g.one("T\xfcr \xff\xfe auf\xc3", "\xed\xa0\x80\xf4\x90\x80\x80", "\tat Main\n\tat Other\r\n", "\x00\x01\x1b",
		"<13>1 2026-01-10T12:00:00Z h a - - - x", ` [a b="c"]`, " at x 12:00:00: %A-1-B: ", strings.Repeat(g.of(text, 900, 900), 1+g.IntN(7)), "\uFEFF\u2028\u00a0", "%s%n%d") + "."
}

// current writes RFC 5424 by its grammar.
func (g generator) current(i int) record {
	r := record{priority: g.IntN(192)}
	digits := g.IntN(7)
	unit := time.Second
	for range digits {
		unit /= 10
	}
	r.at = time.Date(1990+g.IntN(60), time.Month(1+g.IntN(12)), 1+g.IntN(28), g.IntN(24), g.IntN(60), g.IntN(60), g.IntN(1e9), time.FixedZone("", 900*(g.IntN(96)-48))).Truncate(unit)
	when := r.at.Format("2006-01-02T15:04:05" + strings.TrimSuffix("."+strings.Repeat("0", digits), ".") + "Z07:00")
	if g.IntN(10) == 0 {
		when, r.at = "-", time.Time{}
	}
	var host, app, proc, id string
	host, r.host = g.maybe(lower+".-:", 255)
	app, r.app = g.maybe(visible, 48)
	proc, r.proc = g.maybe(visible, 128)
	id, r.id = g.maybe(visible, 32)
	structured := g.structured(&r)
	r.sent = fmt.Sprintf("<%d>1 %s %s %s %s %s %s", r.priority, when, host, app, proc, id, structured)
	switch g.IntN(8) {
	case 0:
		r.sent += " " // an empty message
	case 1:
	default:
		g.say(&r, i)
		r.sent += " " + g.one("", "\uFEFF") + r.message
	}
	return r
}

// structured writes some structured data, the three characters that have to be escaped in it.
func (g generator) structured(r *record) string {
	text := "-"
	for e := range g.IntN(4) {
		element := element{id: fmt.Sprintf("%s%d@%d", g.of(lower, 1, 10), e, g.IntN(99999))}
		text = strings.TrimPrefix(text, "-") + "[" + element.id
		for p := range g.IntN(5) {
			name, value := fmt.Sprintf("%s%d", g.of(lower+"-_", 1, 10), p), g.of(visible+"  \"\"]]\\\\\n=éß漢😀", 0, 20)
			element.parameters = append(element.parameters, [2]string{name, value})
			text += " " + name + `="` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, `]`, `\]`).Replace(value) + `"`
		}
		text += "]"
		r.elements = append(r.elements, element)
	}
	return text
}

// legacy writes RFC 3164 as Unix does, with times around the one at which they are seen.
func (g generator) legacy(i int) record {
	r := record{priority: g.IntN(192), host: "h" + g.of(lower+"-.", 0, 30), app: "p" + g.of(lower+"/._-()", 0, 30)}
	r.at = g.around()
	when := r.at.Format(time.Stamp)
	if g.IntN(3) == 0 {
		r.at = r.at.Add(time.Duration(1+g.IntN(1e6-1)) * time.Microsecond)
		when = r.at.In(time.FixedZone("", 3600)).Format("2006-01-02T15:04:05.000000Z07:00")
	}
	tag := r.app
	if g.IntN(2) == 0 {
		r.proc = fmt.Sprint(1 + g.IntN(99999))
		tag += "[" + r.proc + "]"
	}
	g.say(&r, i)
	r.sent = fmt.Sprintf("<%d>%s %s %s: %s", r.priority, when, r.host, tag, r.message)
	return r
}

// around returns a random second within half a year of the time of receipt.
func (g generator) around() time.Time {
	return g.now.Add(time.Duration(g.IntN(360*24*3600)-180*24*3600) * time.Second).UTC().Truncate(time.Second)
}

func compareGenerated(t *testing.T, make func(generator, int) record, other func(*record) string) {
	t.Helper()
	g := seeded(t, seen)
	for i := range 1000 {
		r := make(g, i)
		e, understood := Parser{Zone: time.UTC}.Parse([]byte(r.sent), sender, seen)
		if got, want := said(&e), r.wants(); got != want || !understood {
			t.Fatalf("%q\n says     %q\n expected %q", r.sent, got, want)
		}
		if string(e.Raw) != r.sent {
			t.Fatalf("%q is kept as %q", r.sent, e.Raw)
		}
		if r.odd || other == nil {
			continue
		}
		if problem := other(&r); problem != "" {
			t.Fatalf("%q: the other parser: %s", r.sent, problem)
		}
	}
}

// said renders an event in the same form as wants.
func said(e *model.Event) string {
	return fmt.Sprintf("%s|%s|%s|%s|%s", e.Time, e.Source, e.Severity, fieldsOf(*e), e.Message)
}

// TestGenerated generates records from the grammars, and compares the parsed events with them. An
// independent parser reads them too, which shows that the generator follows the formats and does not
// merely agree with this package.
func TestGenerated(t *testing.T) {
	t.Run("rfc5424", func(t *testing.T) { compareGenerated(t, generator.current, oracleOfCurrent()) })
	t.Run("rfc3164", func(t *testing.T) { compareGenerated(t, generator.legacy, oracleOfLegacy()) })
}
