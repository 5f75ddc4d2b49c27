package consumer

import (
	"strings"
	"testing"
	"time"

	"banyan/devices/devicetest"
	"banyan/internal/text/charset"
	"banyan/model"
)

// decodeOne uses parsers that find no message in JSON, and keep a syslog line as Raw.
func decodeOne(value string) (model.Event, error) {
	e := model.Event{Name: "log", Severity: model.SeverityInfo}
	d := &Device{format: formatAuto, formats: Formats{
		JSON: func() func(string) ([]model.Event, error) {
			return func(text string) ([]model.Event, error) {
				e.Fields = []model.Argument{{Name: "a", Value: model.String(text)}}
				return []model.Event{e}, nil
			}
		},
		Syslog: func(line []byte, _ *time.Location, _ time.Time) model.Event {
			e.Message, e.Raw = string(line[4:]), line
			return e
		},
	}}
	events, err := d.NewBatch(nil).decode(&Record{Value: []byte(value)})
	if err != nil {
		return model.Event{}, err
	}
	return events[0], nil
}

func TestMessagesCanBeSearched(t *testing.T) {
	long := strings.Repeat("x", 75_000)
	for _, c := range []struct{ value, start, raw string }{
		{`{"a":"b\tc\u00e9\\n"}`, "{\"a\":\"b\tcé\\n\"}", ""},
		{"{\"a\":\"caf\xe9\"}", "{\"a\":\"caf\uFFFD\"}", "{\"a\":\"caf\xe9\"}"},
		{`{"a":"` + long + `"}`, `{"a":"` + long + `"}`, ""},
		{`{"a":"` + long + long + `"}`, `{"a":"` + long, ""},
		{"<13>" + long + long, long + long, ""},
		{"\x1b[31m" + long + long, long + long, ""},
	} {
		if e, err := decodeOne(c.value); err != nil || !strings.HasPrefix(e.Message, c.start) || string(e.Raw) != c.raw {
			t.Errorf("%.30q: message %.30q, raw %.30q, %v", c.value, e.Message, e.Raw, err)
		}
	}
}

func TestTrueSizesAreReported(t *testing.T) {
	for want, value := range map[string]string{
		"has 900004 bytes":                        "<13>" + strings.Repeat("x", 900_000),
		"has 200000 bytes in an unknown encoding": strings.Repeat("é \xff", 50_000),
	} {
		if _, err := decodeOne(value); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestEncoding(t *testing.T) {
	for _, c := range [][3]string{{"", "B\xfcro\n", "B\uFFFDro"}, {"latin1", "B\xfcro\n", "Büro"}, {"utf-16be", "\x00B\x00\xfc\x00\n", "Bü"}} {
		d := &Device{format: formatAuto, formats: Formats{JSON: func() func(string) ([]model.Event, error) { return nil }}}
		d.encoding, _ = charset.Named(c[0])
		r := devicetest.NewRecorder(&model.Schema{})
		b := d.NewBatch(r)
		if err := b.Add(&Record{Value: []byte(c[1]), Source: "plc"}); err != nil {
			t.Fatal(err)
		}
		if err := b.Store(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		if e, reports := r.Events()[0], r.TakeUndecodable(); e.Message != c[2] || string(e.Raw) != c[1] || (len(reports) == 1) != (c[0] == "") {
			t.Errorf("%q: %q, raw %q, reported for %q", c, e.Message, e.Raw, reports)
		}
	}
}
