package logfile

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"banyan/model"
)

var update = flag.Bool("update", false, "write what the lines below testdata/lines mean into their files, to be looked at")

// describe is an event in a line for people.
func describe(e *model.Event) string {
	text := fmt.Sprintf("%s %s %s %q", cmpOr(e.Time.String(), "-"), e.Severity, cmpOr(e.Source, "-"), e.Message)
	for _, f := range e.Fields {
		value := string(f.Value.JSON())
		if f.Value.Type() == model.TypeInt64 {
			value = f.Value.String() // without the quotes that texts have
		}
		text += " " + f.Name + "=" + value
	}
	return text
}

func cmpOr(text, other string) string {
	if text == "" {
		return other
	}
	return text
}

// TestLines reads lines of real programs. In the files, each line is followed by what it means, behind a tab; a line that begins with "# " is the pattern for
// those below it.
func TestLines(t *testing.T) {
	for _, format := range []string{formatAuto, formatSyslog, formatApache, formatJSON, formatPattern} {
		t.Run(format, func(t *testing.T) {
			file := filepath.Join("testdata", "lines", format+".txt")
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			o := options{format: format, zone: time.FixedZone("", 3600)}
			var m *eventBuilder
			var out strings.Builder
			lines, number := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n"), 0
			for i, line := range lines {
				if expression, ok := strings.CutPrefix(line, "# "); ok {
					o.pattern, m = regexp.MustCompile(expression), nil
					if o.layout = ""; strings.Contains(expression, `\w{3} \d{4}`) {
						o.layout = "02 Jan 2006 15:04:05.000"
					}
				}
				if m == nil {
					m = newEventBuilder(&o)
					m.parser.setModTime(time.Date(2026, 12, 31, 0, 0, 0, 0, time.UTC))
				}
				if strings.HasPrefix(line, "# ") {
					fmt.Fprintln(&out, line)
					continue
				}
				if strings.HasPrefix(line, "\t") {
					continue
				}
				number++
				var e model.Event
				m.event(&e, []byte(line), line, textOrigin{})
				if err := e.Validate(); err != nil {
					t.Error(err)
				}
				if e.Message != line && string(e.Raw) != line {
					t.Errorf("the line is lost: %s", line)
				}
				got := describe(&e)
				fmt.Fprintf(&out, "%s\n\t%s\n", line, got)
				if !*update && (i+1 == len(lines) || lines[i+1] != "\t"+got) {
					t.Errorf("%s\nmeans\n\t%s", line, got)
				}
			}
			if number < 30 {
				t.Errorf("there are %d lines", number)
			}
			if *update {
				if err := os.WriteFile(file, []byte(out.String()), 0o644); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// TestNoLineIsRefused checks that a line that gives no valid event is stored verbatim, since reading
// never advances past an unstored line.
func TestNoLineIsRefused(t *testing.T) {
	m := makerOf(formatLine)
	m.parse = func(_ string, e *model.Event, add *fields) bool {
		add.add("id", model.Int64(1))
		add.add("id", model.Int64(2))
		e.Message = "rest"
		return true
	}
	e := fuzzed(t, m, "1 2 rest")
	if got := describe(&e); got != `- notice - "1 2 rest" log.file.path="/var/log/x"` || m.unparsed != 1 {
		t.Errorf("%s, with %d unparsed", got, m.unparsed)
	}
}
