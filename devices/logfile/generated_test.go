package logfile

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"banyan/devices"
	"banyan/internal/testing/seedtest"
	"banyan/model"
)

// drawn holds the random parts of a line, which parsing must give back.
type drawn struct {
	time     time.Time
	severity model.Severity
	source   string
	message  string
	fields   map[string]any
}

type draw struct{ *rand.Rand }

func (d draw) word(letters string, least int) string {
	var text strings.Builder
	runes := []rune(letters)
	for range least + d.IntN(20) {
		text.WriteRune(runes[d.IntN(len(runes))])
	}
	return text.String()
}

const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

// text is a message: whatever a line may have, though no space where it begins.
func (d draw) text() string {
	return d.word(letters, 1) + d.word(letters+` .,:;[]{}()"'\/<>|=äß€😀`+"\t\x01", 0)
}

func (d draw) when(unit time.Duration) time.Time {
	return time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(d.Int64N(int64(360 * 24 * time.Hour)))).Truncate(unit)
}

// The generators format lines independently of the parsers.
var generators = map[string]func(d draw) (string, drawn){
	formatLine: func(d draw) (string, drawn) {
		text := d.text()
		return text, drawn{severity: model.SeverityNotice, message: text}
	},
	formatAuto: draw.layout,
	formatSyslog: func(d draw) (string, drawn) {
		app, process := d.word(letters+"-_/.()", 1), fmt.Sprint(d.IntN(1<<22))
		r := drawn{severity: model.SeverityNotice, source: d.word(strings.ToLower(letters)+"-.", 1), message: d.text(), fields: map[string]any{"app_name": app, "proc_id": process}}
		layout := "Jan _2 15:04:05"
		r.time = d.when(time.Second)
		if d.IntN(2) == 0 {
			r.time, layout = d.when(time.Microsecond), "2006-01-02T15:04:05.000000Z07:00"
		}
		return fmt.Sprintf("%s %s %s[%s]: %s", r.time.Format(layout), r.source, app, process, r.message), r
	},
	formatApache: func(d draw) (string, drawn) {
		if d.IntN(2) == 0 {
			levels := map[string]model.Severity{"emerg": 6, "crit": 6, "error": 5, "warn": 4, "notice": 3, "info": 2, "debug": 1, "trace3": 1}
			names := []string{"emerg", "crit", "error", "warn", "notice", "info", "debug", "trace3"}
			level, module, client, process := names[d.IntN(len(names))], d.word(letters+"_", 1), fmt.Sprintf("192.0.2.%d:%d", d.IntN(256), d.IntN(65536)), d.IntN(1<<22)
			r := drawn{time: d.when(time.Microsecond), severity: levels[level], message: d.text(), fields: map[string]any{"module": module, "pid": int64(process), "client": client}}
			return fmt.Sprintf("[%s] [%s:%s] [pid %d] [client %s] %s", r.time.Format("Mon Jan 02 15:04:05.000000 2006"), module, level, process, client, r.message), r
		}
		method, path, status, bytes, agent := []string{"GET", "POST"}[d.IntN(2)], "/"+d.word(letters+"/?&=%. ", 0)+"x", 100+d.IntN(500), d.IntN(1<<30), d.word(letters+" ();/.", 2)
		r := drawn{time: d.when(time.Second), severity: []model.Severity{2, 2, 2, 3, 5}[status/100-1], fields: map[string]any{
			"client": "2001:db8::1", "user": "eve", "method": method, "path": path, "protocol": "HTTP/1.1", "status": int64(status), "bytes": int64(bytes), "user_agent": agent,
		}}
		zone := time.FixedZone("", (d.IntN(27)-12)*3600)
		r.message = fmt.Sprintf(`2001:db8::1 - eve [%s] "%s %s HTTP/1.1" %d %d "-" "%s"`, r.time.In(zone).Format("02/Jan/2006:15:04:05 -0700"), method, path, status, bytes, agent)
		return r.message, r
	},
	formatJSON: func(d draw) (string, drawn) {
		levels := []string{"", "debug", "info", "notice", "warning", "error", "critical"}
		r := drawn{time: d.when(time.Nanosecond), severity: model.Severity(1 + d.IntN(6)), message: d.text(), source: d.word(letters, 1), fields: map[string]any{
			"n." + d.word(letters, 3): d.Int64() - d.Int64(), "f." + d.word(letters, 3): d.NormFloat64(), "b." + d.word(letters, 3): d.IntN(2) == 0, "s." + d.word(letters+`" é\`, 3): d.text(),
		}}
		object := map[string]any{"time": r.time.Format(time.RFC3339Nano), "level": levels[r.severity], "msg": r.message, "hostname": r.source, "nothing": nil}
		for name, v := range r.fields {
			if d.IntN(2) == 0 {
				object[name] = v
				continue
			}
			object[name[:1]] = map[string]any{name[2:]: v}
		}
		line, _ := json.Marshal(object)
		return string(line), r
	},
	formatPattern: func(d draw) (string, drawn) {
		r := drawn{time: d.when(time.Millisecond), severity: model.Severity(1 + d.IntN(6)), message: d.text(), source: d.word(letters, 1), fields: map[string]any{"thread": d.word(letters+" ", 1)}}
		return fmt.Sprintf("%s %s %s [%s] %s", r.time.Format("02.01.2006 15:04:05.000"), strings.ToUpper(r.severity.String()), r.source, r.fields["thread"], r.message), r
	},
}

// layout formats a line in the default layout of a well-known logger.
func (d draw) layout() (string, drawn) {
	levels := []string{"", "DEBUG", "INFO", "NOTICE", "WARNING", "ERROR", "CRITICAL"}
	r := drawn{time: d.when(time.Millisecond), severity: model.Severity(1 + d.IntN(6)), message: d.text()}
	level, logger, thread, process := levels[r.severity], "org."+d.word(letters, 1)+"."+d.word(letters, 1), "t"+d.word(letters+"-_ #", 0)+"x", 1+d.IntN(1<<22)
	r.fields = map[string]any{"logger": logger}
	at := func(layout string) string { return r.time.Format(layout) }
	switch d.IntN(10) {
	case 0: // Log4j
		r.fields["thread"] = thread
		return fmt.Sprintf("%s %-5s [%s] %s: %s", at("2006-01-02 15:04:05,000"), level, thread, logger, r.message), r
	case 1: // Logback
		r.fields["thread"] = thread
		return fmt.Sprintf("%s [%s] %-5s %s - %s", at("2006-01-02 15:04:05.000"), thread, level, logger, r.message), r
	case 2: // Spring Boot
		r.fields["thread"], r.fields["pid"] = thread, int64(process)
		return fmt.Sprintf("%s %5s %d --- [%15s] %-40s : %s", at("2006-01-02T15:04:05.000Z07:00"), level, process, thread, logger, r.message), r
	case 3: // Python
		return fmt.Sprintf("%s - %s - %s - %s", at("2006-01-02 15:04:05,000"), logger, level, r.message), r
	case 4: // Elasticsearch
		return fmt.Sprintf("[%s][%-5s][%-25s] %s", at("2006-01-02T15:04:05,000"), level, logger, r.message), r
	case 5: // Spark and Hadoop on the console
		r.time = r.time.Truncate(time.Second)
		return fmt.Sprintf("%s %s %s: %s", at("06/01/02 15:04:05"), level, logger, r.message), r
	case 6: // nginx
		r.time, r.fields = r.time.Truncate(time.Second), map[string]any{"pid": int64(process)}
		return fmt.Sprintf("%s [%s] %d#%d: %s", at("2006/01/02 15:04:05"), strings.ToLower(level), process, process, r.message), r
	case 7: // PostgreSQL on Debian
		r.fields = map[string]any{"pid": int64(process), "user": "shop@till"}
		return fmt.Sprintf("%s UTC [%d] shop@till %s:  %s", at("2006-01-02 15:04:05.000"), process, level, r.message), r
	case 8: // Tomcat, with a zone
		r.fields = map[string]any{}
		return fmt.Sprintf("%s +0000 %s: %s", at("02-Jan-2006 15:04:05.000"), level, r.message), r
	}
	// logfmt
	r.fields = map[string]any{"caller": logger, "port": int64(process), "version": "1.10"}
	return fmt.Sprintf("time=%s level=%s msg=%s caller=%s port=%d version=1.10", at(time.RFC3339Nano), strings.ToLower(level), quoteJSON(r.message), logger, process), r
}

func quoteJSON(text string) string {
	quoted, _ := json.Marshal(text)
	return string(quoted)
}

func makerOf(format string) *eventBuilder {
	o := options{format: format, zone: time.UTC}
	if format == formatPattern {
		o.pattern = regexp.MustCompile(`^(?P<time>\S+ \S+) (?P<severity>\w+) (?P<source>\S+) \[(?P<thread>[^\]]*)\] (?P<message>.*)$`)
		o.layout = "02.01.2006 15:04:05.000"
	}
	m := newEventBuilder(&o)
	m.parser.setModTime(time.Date(2025, 12, 30, 0, 0, 0, 0, time.UTC))
	return m
}

// TestGenerated generates 1000 lines of each format, and checks that all their parts are parsed.
// Formats that need no configuration must also be detected by auto.
func TestGenerated(t *testing.T) {
	seed := seedtest.Seed(t)
	for _, format := range formats {
		d, m, auto := draw{rand.New(rand.NewPCG(seed, 1))}, makerOf(format), makerOf(formatAuto)
		for range 1000 {
			line, want := generators[format](d)
			want.compare(t, m, line)
			if format != formatLine && format != formatPattern {
				want.compare(t, auto, line)
			}
		}
		if m.unparsed+auto.unparsed > 0 {
			t.Errorf("%s: %d lines were not parsed, %d by auto", format, m.unparsed, auto.unparsed)
		}
	}
}

// compare reads a line, and looks whether the event has all that the line was made of, and nothing else.
func (want *drawn) compare(t *testing.T, m *eventBuilder, line string) {
	t.Helper()
	var e model.Event
	m.event(&e, []byte(line), line, textOrigin{})
	if err := e.Validate(); err != nil {
		t.Fatal(err)
	}
	if e.Time != model.TimeOf(want.time) || e.Severity != want.severity || e.Source != want.source || e.Message != want.message || len(e.Fields) != len(want.fields) {
		t.Fatalf("%s\ngives %s\nexpected %+v", line, describe(&e), want)
	}
	if e.Message != line && string(e.Raw) != line {
		t.Fatalf("%s\nis kept as %s", line, e.Raw)
	}
	for _, f := range e.Fields {
		var got any
		switch f.Value.Type() {
		case model.TypeInt64:
			got = f.Value.Int64()
		case model.TypeFloat64:
			got = f.Value.Float64()
		case model.TypeBool:
			got = f.Value.Bool()
		default:
			got = f.Value.Text()
		}
		if got != want.fields[f.Name] {
			t.Fatalf("%s\ngives %s = %v, expected %v", line, f.Name, got, want.fields[f.Name])
		}
	}
}

// BenchmarkFormats reads lines of each format as they come out of a file: cut, parsed, made events.
func BenchmarkFormats(b *testing.B) {
	for _, format := range formats {
		b.Run(format, func(b *testing.B) {
			d := draw{rand.New(rand.NewPCG(1, 1))}
			var data []byte
			lines := 0
			for ; len(data) < chunkBytes; lines++ {
				line, _ := generators[format](d)
				data = append(append(data, line...), '\n')
			}
			f := follower{options: &options{}, builder: makerOf(format)}
			t, p := &trail{}, &file{modTime: time.Date(2025, 12, 31, 0, 0, 0, 0, time.UTC).UnixNano()}
			b.ReportAllocs()
			b.SetBytes(int64(len(data) / lines))
			before := processor(b)
			for done := 0; done < b.N; {
				for used := 0; used < len(data) && done < b.N; {
					used += f.addEvents(t, p, data[used:], flushNothing)
					done += len(f.batch)
					f.batch, f.bytes = f.batch[:0], 0
				}
			}
			b.ReportMetric(float64(processor(b)-before)/float64(b.N), "cpu-ns/op")
		})
	}
}

// counting takes events as a disk would that costs nothing.
type counting struct {
	devices.Publisher
	kept, wanted int
	done         context.CancelFunc
}

func (c *counting) Mark(context.Context) ([]byte, error) { return nil, nil }

func (c *counting) Record(_ context.Context, events []model.Event, _ []byte) error {
	if c.kept += len(events); c.kept >= c.wanted {
		c.done()
	}
	return nil
}

// BenchmarkFollow reads a file of syslog from its beginning to its end, with all that belongs to it but the disk.
func BenchmarkFollow(b *testing.B) {
	d := draw{rand.New(rand.NewPCG(1, 1))}
	var data bytes.Buffer
	for range b.N {
		line, _ := generators[formatSyslog](d)
		fmt.Fprintln(&data, line)
	}
	path := filepath.Join(b.TempDir(), "syslog")
	write(b, path, data.String())
	device := opened(b, settingsOf(path, "format", "syslog", "from_beginning", true))
	ctx, cancel := context.WithCancel(b.Context())
	defer cancel()
	b.ReportAllocs()
	b.ResetTimer()
	before := processor(b)
	_ = device.Stream(ctx, &counting{Publisher: newRecorder(), wanted: b.N, done: cancel}) // it ends by being told to
	b.ReportMetric(float64(processor(b)-before)/float64(b.N), "cpu-ns/op")
}

// processor returns this process's CPU time, which depends less on other load than wall time does.
func processor(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
