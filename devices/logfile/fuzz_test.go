package logfile

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"banyan/internal/text/charset"
	"banyan/internal/text/dialect"
	"banyan/model"
)

// seeds adds the lines of real programs.
func seeds(f *testing.F, format string) {
	text, err := os.ReadFile(filepath.Join("testdata", "lines", format+".txt"))
	if err != nil {
		f.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "\t") {
			f.Add(strings.TrimSuffix(line, "\n"))
		}
	}
	f.Add("")
	f.Add("\xff\r")
}

// fuzzed makes an event of any text, which has to be valid and to have all of its bytes.
func fuzzed(t *testing.T, m *eventBuilder, line string) model.Event {
	var e model.Event
	size := m.event(&e, []byte(line), line, textOrigin{path: "/var/log/x"})
	if err := e.Validate(); err != nil {
		t.Fatal(err)
	}
	if e.Message != line && string(e.Raw) != line || size != e.Size() {
		t.Fatalf("%q became %q, %q", line, e.Message, e.Raw)
	}
	return e
}

func FuzzAuto(f *testing.F) {
	seeds(f, formatAuto)
	seeds(f, formatJSON)
	for _, c := range dialectLines {
		f.Add(c.line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		if len(line) <= maxText {
			fuzzed(t, makerOf(formatAuto), line)
		}
	})
}

func FuzzSyslog(f *testing.F) {
	seeds(f, formatSyslog)
	f.Fuzz(func(t *testing.T, line string) { fuzzed(t, makerOf(formatSyslog), line) })
}

func FuzzApache(f *testing.F) {
	seeds(f, formatApache)
	f.Fuzz(func(t *testing.T, line string) { fuzzed(t, makerOf(formatApache), line) })
}

// FuzzJSON compares with the standard library's reader: whether a line is an object, and the values of an object without others in it.
func FuzzJSON(f *testing.F) {
	seeds(f, formatJSON)
	f.Add(`{"a":"\ud83e\udd55\ud83e","a":1,"":2,"b":-0.0e+1,"c":[{"x":[]},"\n"]}`)
	f.Fuzz(func(t *testing.T, line string) {
		m := makerOf(formatJSON)
		e := fuzzed(t, m, line)
		text, _ := charset.Decode(line, charset.UTF8)
		text = dialect.Plain(strings.TrimSuffix(text, "\r"))
		var want map[string]any
		valid := json.Unmarshal([]byte(text), &want) == nil && want != nil
		if !valid && json.Valid([]byte(text)) && strings.HasPrefix(strings.TrimLeft(text, " \t\r\n"), "{") {
			return // a number that no float64 holds
		}
		if parsed := m.unparsed == 0; parsed != valid && strings.Count(text, "{")+strings.Count(text, "[") <= maxDepth && len(text) < 1000 {
			t.Fatalf("%q: parsed is %v, valid is %v", line, parsed, valid)
		}
		if m.unparsed > 0 {
			return
		}
		for _, field := range e.Fields {
			v, ok := want[field.Name]
			if !ok {
				continue // of an object within
			}
			switch v := v.(type) {
			case string:
				if field.Value.Text() != v && !strings.Contains(text, field.Name+`.`) {
					t.Fatalf("%q: %s is %s", line, field.Name, field.Value)
				}
			case bool:
				if field.Value.Type() == model.TypeBool && field.Value.Bool() != v {
					t.Fatalf("%q: %s is %s", line, field.Name, field.Value)
				}
			}
		}
	})
}

func FuzzPattern(f *testing.F) {
	seeds(f, formatPattern)
	f.Fuzz(func(t *testing.T, line string) {
		for _, layout := range []string{"", "Jan 2 15:04", "2006/01/02 MST"} {
			o := options{format: formatPattern, pattern: regexp.MustCompile(`(?s)(?P<time>[\d. :,/TZ+-]+)(?P<severity>\w*)(?P<a>(?P<b>(?P<source>\S*)(?P<message>.*)))`), layout: layout, zone: makerOf(formatLine).parser.zone}
			fuzzed(t, newEventBuilder(&o), line)
		}
	})
}

// FuzzUnits cuts any text into events, in which every byte has to be.
func FuzzUnits(f *testing.F) {
	f.Add([]byte("1\n at\n2\nhalf"), 0, uint8(0))
	f.Add([]byte("1\n\n"), maxText, uint8(2))
	f.Add([]byte("\xff\xfe1\x00\n\x00\n\x01"), 0, uint8(2))
	f.Add([]byte(criTime+"stdout P a\n"+criTime+"stderr F b\n"+criTime+"stdout F c\n"), 0, uint8(1))
	f.Fuzz(func(t *testing.T, data []byte, more int, how uint8) {
		data = append(bytes.Repeat([]byte("x"), min(max(more, 0), 2*maxText)), data...)
		for _, begins := range []*regexp.Regexp{nil, regexp.MustCompile(`^\d`)} {
			frame := (&options{format: formatAuto, eventStart: begins}).framing(&file{}, data)
			for rest := data; ; {
				size, whole := frame.next(rest, flushMode(how%3))
				if size == 0 {
					if how%3 == uint8(flushAll) && len(rest) > 0 {
						t.Fatalf("%d bytes are left of a finished file", len(rest))
					}
					break
				}
				if size > maxText+2 || !whole && size < maxText-3 && rest[size-1] != '\n' {
					t.Fatalf("a unit has %d bytes", size)
				}
				if units := frame.separate(rest[:size]); units != nil && len(bytes.Join(units, nil)) != size {
					t.Fatalf("%q was separated into %q", rest[:size], units)
				}
				rest = rest[size:]
			}
		}
	})
}

func FuzzMark(f *testing.F) {
	m := mark{path: "/var/log/a*", scanned: 5, trails: []markedTrail{{name: "a", since: 1, hasCurrent: true, files: []markedFile{{id: identity{1, 2}, fingerprint: fingerprint{3, 4, 5}, part: 1, modTime: 7}}}}}
	f.Add(m.encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := decodeMark(data)
		if err != nil {
			return
		}
		again, err := decodeMark(m.encode())
		if err != nil || !bytes.Equal(again.encode(), m.encode()) {
			t.Fatalf("%+v became %+v, %v", m, again, err)
		}
	})
}
