package ingest

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"banyan/internal/testing/seedtest"
	"banyan/model"
)

// This file encodes requests by hand, and independently works out the expected events.

// named is a value with a name. Values are string, bool, int64, float64, []byte, []any and []named.
type named struct {
	name  string
	value any
}

type generator struct {
	*rand.Rand
	names int
}

func newGenerator(t *testing.T) *generator {
	return &generator{Rand: seedtest.Rand(t)}
}

func (g *generator) text() string {
	pieces := []string{"port ", "7", "ärger ", "\"", "\\", "\n", "\t", "\x01", "<b>", "日本", "🙂", "/", "link down ", "{}", "\u2028", "%"}
	var text strings.Builder
	for range g.IntN(8) {
		text.WriteString(pieces[g.IntN(len(pieces))])
	}
	return text.String()
}

func (g *generator) name() string {
	g.names++
	return []string{"http.status", "käse", "a", "thread.id", "x y"}[g.IntN(5)] + strconv.Itoa(g.names)
}

func (g *generator) value(depth int) any {
	switch kind := g.IntN(9); {
	case kind == 0:
		return g.IntN(2) == 0
	case kind <= 2:
		return []int64{0, 1, -1, 200, math.MaxInt64, math.MinInt64, 1<<53 + 1}[g.IntN(7)]
	case kind == 3:
		return float64(g.IntN(10000))/8 - 500 + 1.0/16
	case kind == 4 && depth < 4:
		list := make([]any, g.IntN(4))
		for i := range list {
			list[i] = g.value(depth + 1)
		}
		return list
	case kind == 5 && depth < 4:
		return g.list(1+g.IntN(3), depth+1)
	}
	return g.text()
}

func (g *generator) list(length, depth int) []named {
	list := make([]named, length)
	for i := range list {
		list[i] = named{g.name(), g.value(depth)}
	}
	return list
}

// flat are the fields that a value becomes.
func flat(into map[string]model.Value, name string, v any) {
	switch v := v.(type) {
	case string:
		into[name] = model.String(v)
	case bool:
		into[name] = model.Bool(v)
	case int64:
		into[name] = model.Int64(v)
	case float64:
		into[name] = model.Float64(v)
	case []any:
		into[name] = model.String(plainJSON(v))
	case []named:
		for _, in := range v {
			flat(into, name+"."+in.name, in.value)
		}
	}
}

func quote(text string) string {
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(text); err != nil {
		panic(err)
	}
	// encoding/json escapes this one too, which only JavaScript needs.
	return strings.ReplaceAll(strings.TrimSuffix(out.String(), "\n"), `\u2028`, "\u2028")
}

// plainJSON is a value as anybody would write it.
func plainJSON(v any) string {
	switch v := v.(type) {
	case string:
		return quote(v)
	case []any:
		parts := make([]string, len(v))
		for i := range v {
			parts[i] = plainJSON(v[i])
		}
		return "[" + strings.Join(parts, ",") + "]"
	case []named:
		parts := make([]string, len(v))
		for i := range v {
			parts[i] = quote(v[i].name) + ":" + plainJSON(v[i].value)
		}
		return "{" + strings.Join(parts, ",") + "}"
	}
	return fmt.Sprint(v)
}

// anyJSON is an AnyValue in OTLP's JSON.
func anyJSON(v any) string {
	switch v := v.(type) {
	case string:
		return `{"stringValue":` + quote(v) + "}"
	case bool:
		return fmt.Sprintf(`{"boolValue":%v}`, v)
	case int64:
		return fmt.Sprintf(`{"intValue":"%d"}`, v)
	case float64:
		return fmt.Sprintf(`{"doubleValue":%v}`, v)
	case []byte:
		return `{"bytesValue":"` + base64.StdEncoding.EncodeToString(v) + `"}`
	case []any:
		parts := make([]string, len(v))
		for i := range v {
			parts[i] = anyJSON(v[i])
		}
		return `{"arrayValue":{"values":[` + strings.Join(parts, ",") + "]}}"
	case []named:
		return `{"kvlistValue":{"values":` + pairsJSON(v) + "}}"
	}
	return "{}"
}

func pairsJSON(list []named) string {
	parts := make([]string, len(list))
	for i := range list {
		parts[i] = `{"key":` + quote(list[i].name) + `,"value":` + anyJSON(list[i].value) + "}"
	}
	return "[" + strings.Join(parts, ", ") + "]"
}

func lengthField(to []byte, number protowire.Number, content []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(to, number, protowire.BytesType), content)
}

// anyWire is an AnyValue in protobuf.
func anyWire(v any) (wire []byte) {
	switch v := v.(type) {
	case string:
		return lengthField(wire, 1, []byte(v))
	case bool:
		return protowire.AppendVarint(protowire.AppendTag(wire, 2, protowire.VarintType), protowire.EncodeBool(v))
	case int64:
		return protowire.AppendVarint(protowire.AppendTag(wire, 3, protowire.VarintType), uint64(v))
	case float64:
		return protowire.AppendFixed64(protowire.AppendTag(wire, 4, protowire.Fixed64Type), math.Float64bits(v))
	case []any:
		var list []byte
		for i := range v {
			list = lengthField(list, 1, anyWire(v[i]))
		}
		return lengthField(wire, 5, list)
	case []named:
		return lengthField(wire, 6, pairsWire(nil, 1, v))
	case []byte:
		return lengthField(wire, 7, v)
	}
	return nil
}

func pairsWire(to []byte, number protowire.Number, list []named) []byte {
	for i := range list {
		to = lengthField(to, number, lengthField(lengthField(nil, 1, []byte(list[i].name)), 2, anyWire(list[i].value)))
	}
	return to
}

// wanted is what an event shall be.
type wanted struct {
	time                       int64
	source, name, message, raw string
	severity                   model.Severity
	fields                     map[string]model.Value
}

func (w *wanted) check(t *testing.T, e *model.Event) {
	t.Helper()
	if int64(e.Time) != w.time || e.Source != w.source || e.Name != w.name || e.Message != w.message || string(e.Raw) != w.raw || e.Severity != w.severity {
		t.Fatalf("the event is %+v,\nwanted is %+v", e, w)
	}
	if len(e.Fields) != len(w.fields) {
		t.Errorf("%d fields, not %d", len(e.Fields), len(w.fields))
	}
	for _, f := range e.Fields {
		if want := w.fields[f.Name]; !want.Equal(f.Value) {
			t.Fatalf("field %q is %s %s, wanted is %s %s", f.Name, f.Value.Type(), f.Value, want.Type(), want)
		}
	}
}

// levels are some of OpenTelemetry's severities with what they are here, by the table in its data model that maps those of syslog.
var levels = []struct {
	number int
	text   string
	means  model.Severity
	extra  bool // the text says more
}{
	{1, "TRACE", model.SeverityDebug, true}, {5, "DEBUG", model.SeverityDebug, false}, {9, "INFO", model.SeverityInfo, false}, {10, "Notice", model.SeverityNotice, false},
	{13, "warn", model.SeverityWarning, false}, {17, "Error", model.SeverityError, false}, {18, "critical", model.SeverityCritical, false},
	{21, "FATAL", model.SeverityCritical, true}, {0, "WARNING", model.SeverityWarning, false}, {0, "", model.SeverityInfo, false}, {9, "odd", model.SeverityInfo, true},
}

// otlpRecord makes a record, in both encodings.
func (g *generator) otlpRecord(shared map[string]model.Value, source string) (wire []byte, text string, w wanted) {
	w = wanted{source: source, name: "log", fields: map[string]model.Value{}}
	maps.Copy(w.fields, shared)
	var members []string
	put := func(format string, args ...any) { members = append(members, fmt.Sprintf(format, args...)) }
	w.time = 1700000000000000000 + g.Int64N(1e17)
	if g.IntN(4) > 0 {
		wire = protowire.AppendFixed64(protowire.AppendTag(wire, 1, protowire.Fixed64Type), uint64(w.time))
		put(`"timeUnixNano":"%d"`, w.time)
		wire = protowire.AppendFixed64(protowire.AppendTag(wire, 11, protowire.Fixed64Type), 5)
		put(`"observedTimeUnixNano":5`)
	} else {
		wire = protowire.AppendFixed64(protowire.AppendTag(wire, 11, protowire.Fixed64Type), uint64(w.time))
		put(`"observedTimeUnixNano":%d`, w.time)
	}
	level := levels[g.IntN(len(levels))]
	w.severity = level.means
	wire = protowire.AppendVarint(protowire.AppendTag(wire, 2, protowire.VarintType), uint64(level.number))
	wire = lengthField(wire, 3, []byte(level.text))
	put(`"severityNumber":%d,"severityText":%q`, level.number, level.text)
	if level.extra {
		w.fields["severity_text"] = model.String(level.text)
	}
	body := g.value(0)
	wire = lengthField(wire, 5, anyWire(body))
	put(`"body":%s`, anyJSON(body))
	if text, is := body.(string); is {
		w.message = text
	} else {
		w.message = plainJSON(body)
	}
	attributes := g.list(g.IntN(8), 0)
	wire = pairsWire(wire, 6, attributes)
	put(`"attributes":%s`, pairsJSON(attributes))
	for _, a := range attributes {
		flat(w.fields, a.name, a.value)
	}
	if g.IntN(2) == 0 {
		id := []byte(fmt.Sprintf("%016d", g.IntN(1e9)))
		wire = lengthField(lengthField(wire, 9, id), 10, id[8:])
		put(`"traceId":"%X","spanId":"%x"`, id, id[8:])
		w.fields["trace_id"], w.fields["span_id"] = model.String(hex.EncodeToString(id)), model.String(hex.EncodeToString(id[8:]))
	}
	if g.IntN(3) == 0 {
		w.name = "user.login"
		wire = lengthField(wire, 12, []byte(w.name))
		put(`"eventName":%q`, w.name)
	}
	wire = protowire.AppendVarint(protowire.AppendTag(wire, 100, protowire.VarintType), 7) // of a later version
	put(`"later":{"a":[1,null]}`)
	g.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	return wire, "{" + strings.Join(members, ",") + "}", w
}

// otlpRequest makes a request of about so many records, in both encodings.
func (g *generator) otlpRequest(records int) (wire []byte, text string, all []wanted) {
	var resources []string
	for len(all) < records {
		source := fmt.Sprint("host-", len(all))
		attributes := append(g.list(g.IntN(4), 0), named{"host.name", source}, named{"service.name", "shop"})
		shared := map[string]model.Value{"scope.name": model.String("lib")}
		for _, a := range attributes {
			flat(shared, "resource."+a.name, a.value)
		}
		scope := lengthField(nil, 1, lengthField(lengthField(nil, 1, []byte("lib")), 2, []byte("1.0")))
		var texts []string
		for range 1 + g.IntN(20) {
			record, text, w := g.otlpRecord(shared, source)
			scope = lengthField(scope, 2, record)
			texts, all = append(texts, text), append(all, w)
		}
		resource := lengthField(nil, 1, pairsWire(nil, 1, attributes))
		scopeText := fmt.Sprintf(`"scope":{"name":"lib","version":"1.0"},"logRecords":[%s]`, strings.Join(texts, ",\n"))
		resourceText := fmt.Sprintf(`"resource":{"attributes":%s},"scopeLogs":[{%s}]`, pairsJSON(attributes), scopeText)
		if g.IntN(4) == 0 { // what holds for all may come last
			resource = append(lengthField(nil, 2, scope), resource...)
			resourceText = fmt.Sprintf(`"scopeLogs":[{"logRecords":[%s],"scope":{"name":"lib"}}],"resource":{"attributes":%s}`, strings.Join(texts, ","), pairsJSON(attributes))
		} else {
			resource = lengthField(resource, 2, scope)
		}
		wire = lengthField(wire, 1, resource)
		resources = append(resources, "{"+resourceText+"}")
	}
	return wire, `{"resourceLogs":[` + strings.Join(resources, ",") + "]}", all
}

func TestGeneratedOTLP(t *testing.T) {
	wire, text, all := newGenerator(t).otlpRequest(1000)
	cfg := Config{}.validate()
	for name, decode := range map[string]func(*batch) error{
		"protobuf": func(b *batch) error { return decodeProtobuf(string(wire), b) },
		"JSON":     func(b *batch) error { return decodeOTLPJSON(text, b) },
	} {
		t.Run(name, func(t *testing.T) {
			b := batch{bytesLeft: cfg.memoryLimit()}
			if err := decode(&b); err != nil || b.rejected > 0 || len(b.events) != len(all) {
				t.Fatalf("%d of %d events, %v, %v", len(b.events), len(all), err, b.firstErr)
			}
			for i := range all {
				all[i].check(t, &b.events[i])
			}
		})
	}
}

func TestGeneratedPlain(t *testing.T) {
	g := newGenerator(t)
	var texts []string
	var all []wanted
	for range 1000 {
		w := wanted{name: "log", severity: model.SeverityInfo, fields: map[string]model.Value{}}
		var members []string
		put := func(format string, args ...any) { members = append(members, fmt.Sprintf(format, args...)) }
		if at := 1700000000000000000 + g.Int64N(1e17); g.IntN(4) > 0 {
			w.time = at
			inSeconds := fmt.Sprintf("%d.%09d", at/1e9, at%1e9)
			put(`"time":%s`, []string{fmt.Sprint(at), fmt.Sprintf(`"%d"`, at), quote(model.Time(at).String()), inSeconds}[g.IntN(4)])
		}
		if g.IntN(2) == 0 {
			w.severity = model.Severity(1 + g.IntN(6))
			put(`"severity":%q`, w.severity)
		}
		if g.IntN(2) == 0 {
			w.source, w.name = "plc-7", "door"
			put(`"source":"plc-7","name":"door"`)
		}
		w.message = g.text()
		put(`"message":%s`, quote(w.message))
		own := g.list(g.IntN(5), 0)
		for i, f := range append(own, g.list(g.IntN(5), 0)...) {
			flat(w.fields, f.name, f.value)
			if i < len(own) {
				put("%s: %s", quote(f.name), plainJSON(f.value))
			} else {
				put(`"fields":{%s:%s}`, quote(f.name), plainJSON(f.value))
			}
		}
		g.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
		texts, all = append(texts, "{"+strings.Join(members, ", ")+"}"), append(all, w)
	}
	cfg := Config{}.validate()
	for _, text := range []string{strings.Join(texts, "\n"), strings.Join(texts, ""), "[" + strings.Join(texts, " ,\n") + "]"} {
		events, err := decodePlain(text, &cfg)
		if err != nil || len(events) != len(all) {
			t.Fatal(len(events), err)
		}
		for i := range all {
			all[i].check(t, &events[i])
		}
	}
}
