package condition

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
)

func trap() *Subject {
	return &Subject{Path: "/devices/traps", KeptEvent: &model.KeptEvent{
		Event: model.Event{
			Source: "core-switch-1", Name: "trap", Severity: model.SeverityError, Message: "linkDown ifIndex=3", Time: model.TimeOf(time.Date(2026, 5, 6, 3, 4, 5, 0, time.UTC)),
			Fields: []model.Argument{
				{Name: "ifIndex", Value: model.Int64(3)}, {Name: "load", Value: model.Float64(0.5)}, {Name: "if.name", Value: model.String("eth3")},
				{Name: "for", Value: model.Duration(90 * time.Second)}, {Name: "up", Value: model.Bool(false)}, {Name: "raw", Value: model.Bytes([]byte{255})}, {Name: "none"},
				{Name: "port", Value: model.Ref(model.Address{Path: model.MustPath("/devices/port")})},
			},
		},
		Committed: 5,
	}}
}

func TestConditions(t *testing.T) {
	for text, want := range map[string]bool{
		`severity >= warning`: true, `severity == error && name == "trap"`: true, `severity >= critical`: false,
		`source.startsWith("core-")`: true, `message.matches("link(Up|Down)")`: true, `message.contains("linkup")`: false,
		`path.below("/devices")`: true, `path.below("/dev")`: false, `path.below("/devices/traps/")`: true, `path.below("/")`: true,
		`fields.ifIndex == 3`: true, `fields.ifIndex > 2.5`: true, `fields["if.name"] in ["eth2", "eth3"]`: true, `fields.load < 1`: true, `!fields.up`: true, `fields.up`: false,
		`fields.for > duration("1m")`: true, `fields.raw == b"\xff"`: true, `fields.none == null`: true, `fields.port == "/devices/port"`: true,
		`fields.unknown == 3`: false, `fields.unknown != 3`: false, `has(fields.unknown)`: false, `has(fields.load) && !has(fields.unknown)`: true,
		`fields.load == "much"`: false, `fields.load.startsWith("0")`: false, `fields.unknown == 3 || severity == error`: true,
		`time.getHours() == 3`: true, `time > timestamp("2026-01-01T00:00:00Z")`: true, `count == 1`: true, `node.size() == 64`: true, `fields.size() == 8`: true,
	} {
		c, err := Parse(text)
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		if c.Holds(trap()) != want || c.interpret(trap()) != want || c.String() != text {
			t.Errorf("%s is %t", text, !want)
		}
	}
}

// TestNamesPath checks that only the identifier path counts, not the same word elsewhere in a
// condition.
func TestNamesPath(t *testing.T) {
	for text, want := range map[string]bool{`path.below("/a")`: true, `count > 1 || !(path == "/a")`: true, `message == "path"`: false, `fields.path == 1 && fields["path"] != 2`: false} {
		if c, err := Parse(text); err != nil || c.NamesPath() != want {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// TestWhoAsksSeesNoMore checks that a condition is evaluated only on what the user may see.
func TestWhoAsksSeesNoMore(t *testing.T) {
	s := trap()
	s.Shown = func(v model.Value) model.Value {
		if v.Type() == model.TypeRef {
			return model.RefOutside()
		}
		return v
	}
	c, err := Parse(`fields.port == "/devices/port"`)
	if err != nil || c.Holds(s) {
		t.Errorf("a reference to what is hidden can be guessed: %v", err)
	}
}

func TestWrongConditions(t *testing.T) {
	for text, want := range map[string]string{
		``: "character", `severity`: "has to be true or false", `severty == 3`: "undeclared reference to 'severty'", `severity == "error"`: "no matching overload",
		`a b`: "character 3", `message.matches(source)`: "a quoted string", `message.matches("[^Aa].{990}|b")`: "too long", `message.matches("(")`: "missing closing )", strings.Repeat("(", 400) + "true" + strings.Repeat(")", 400): "",
		`message == "` + strings.Repeat("x", MaxBytes) + `"`: "at most 4096", "true\x00": "", `unknown()`: "undeclared reference to 'unknown'",
	} {
		c, err := Parse(text)
		if model.KindOf(err) != model.KindInvalid || !strings.Contains(err.Error(), want) || c != nil {
			t.Errorf("%.40q: %v", text, err)
		}
	}
}

// TestConditionsThatCostTooMuch checks that no expression can keep a node busy: an expensive one ends
// quickly and is false.
func TestConditionsThatCostTooMuch(t *testing.T) {
	s := trap()
	s.Message = strings.Repeat("ab", 1<<20)
	for i := range 60 {
		s.Fields = append(s.Fields, model.Argument{Name: strings.Repeat("x", i+1), Value: model.String(strings.Repeat("a", 1000))})
	}
	for _, text := range []string{
		`fields.all(a, fields.all(b, fields.all(c, fields.all(d, fields.all(e, true)))))`,
		`fields.all(a, message.matches("(a|b|ab){40}c|.{200}d") || true) && fields.all(a, fields.all(b, fields.all(c, a != b + c)))`,
	} {
		c, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		began := cpuTime(t)
		if c.Holds(s) {
			t.Errorf("%s holds", text)
		}
		if took := cpuTime(t) - began; took > 5*time.Second { // some hundred milliseconds, and several times that with the race detector
			t.Errorf("%s took %s", text, took)
		}
	}
}

// cpuTime is what the process has used. Unlike elapsed time, it does not depend on other programs.
func cpuTime(t *testing.T) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		t.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// FuzzParse checks that any text is either refused with a reason or can be evaluated.
func FuzzParse(f *testing.F) {
	for _, text := range []string{`severity >= warning`, `fields.a.b["c"][0] == 3u`, `[1, 2].exists(x, x > count)`, `message.matches(source)`, `timestamp(message) < time`, `1/0 == 1`, `""`, `{`,
		`!(fields.load >= 1) || fields["if.name"] in ["eth3", 2] && source != "x"`, `has(fields.up) && fields.up == true`, `fields.none != null`, `severity < 2.5`,
		`fields.for == fields.for`, `name in ["trap"] && message.endsWith("3") && node.size() > 3`, `!(path.below("/x") || fields.nothing == 1)`} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := Parse(text)
		if err != nil {
			if kind := model.KindOf(err); kind != model.KindInvalid {
				t.Fatalf("%s: %v", kind, err)
			}
			return
		}
		s := trap()
		s.Fields = slices.DeleteFunc(s.Fields, func(f model.Argument) bool { return f.Value.Type() == model.TypeBytes }) // CEL's interpreter fails on bytes in a list
		if got := c.Holds(s); got != c.interpret(s) {
			t.Fatalf("%s is %t, and CEL says otherwise", text, got)
		}
	})
}

func BenchmarkHolds(b *testing.B) {
	c, err := Parse(`severity >= warning && source.startsWith("core-") && fields.ifIndex == 3`)
	if err != nil {
		b.Fatal(err)
	}
	s := trap()
	b.ReportAllocs()
	for b.Loop() {
		s.fields = nil
		if !c.Holds(s) {
			b.Fatal("it does not hold")
		}
	}
}

// TestQuickIsWhatCELSays checks that the fast path agrees with CEL's interpreter, for random
// supported expressions and values of all types.
func TestQuickIsWhatCELSays(t *testing.T) {
	needs.Time(t)
	draw := seedtest.Rand(t)
	one := func(of ...string) string { return of[draw.IntN(len(of))] }
	var expression func(depth int) string
	expression = func(depth int) string {
		value := one("message", "source", "name", "path", "fields.ifIndex", "fields.load", `fields["if.name"]`, "fields.for", "fields.up", "fields.raw", "fields.none", "fields.port", "fields.unknown")
		number := one("severity", "count", "fields.ifIndex", "fields.load", "fields.unknown", "fields.none", "fields.port")
		switch kind := draw.IntN(10); {
		case depth > 0 && kind < 3:
			return "(" + expression(depth-1) + one(" && ", " || ") + expression(depth-1) + ")"
		case depth > 0 && kind < 4:
			return "!" + "(" + expression(depth-1) + ")"
		case kind < 6:
			return value + "." + one("contains", "startsWith", "endsWith", "matches", "below") + "(" + one(`"trap"`, `"eth3"`, `"/devices"`, `""`, `"i[fF]"`) + ")"
		case kind < 8:
			return number + one(" == ", " != ", " < ", " <= ", " > ", " >= ") + one("3", "0.5", "-1", "1.0", "error", "4")
		case kind < 9:
			return value + one(" == ", " != ", " < ", " >= ") + one(`"trap"`, `"eth3"`, `"core-switch-1"`, `"/devices/port"`)
		}
		return one(`has(fields.load)`, `has(fields.unknown)`, `has(fields.ifIndex) == true`, `has(fields.unknown) == false`, `has(fields.load) in [true]`, `fields.up == false`, `fields.none == null`, `fields.ifIndex in [1, 3]`, `fields.load in [0.5, 3]`, value+` in ["trap", "eth3"]`)
	}
	quick, holds := 0, 0
	for range 3000 {
		text := expression(3)
		c, err := Parse(text)
		if err != nil {
			continue // the checker knows that it can never hold
		}
		if c.fast != nil {
			quick++
		}
		got := c.Holds(trap())
		if got != c.interpret(trap()) && !strings.Contains(text, "fields.raw in") { // CEL's interpreter fails there
			t.Errorf("%s is %t, and CEL says otherwise", text, got)
		}
		if got {
			holds++
		}
		if got && !c.MayHold(trap().Severity) {
			t.Errorf("%s holds, and cannot for this severity", text)
		}
		if term := c.Term(); got && term != nil && !slices.Contains(term.Values, trap().Part(term.Part)) {
			t.Errorf("%s holds, and its term %+v does not", text, term)
		}
	}
	if quick < 1500 || holds < 300 {
		t.Errorf("%d were quick, %d held: too few to say anything", quick, holds)
	}
}

func TestSeveritiesThatAreExcluded(t *testing.T) {
	for text, want := range map[string]string{
		`severity >= error`: "error critical", `severity == info || severity > error`: "info critical", `source == "a"`: "debug info notice warning error critical",
		`source == "a" && severity < info`: "debug", `source == "a" || severity < info`: "debug info notice warning error critical", `severity != debug && severity <= notice`: "info notice",
	} {
		c, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for severity := model.SeverityDebug; severity <= model.SeverityCritical; severity++ {
			if c.MayHold(severity) {
				got = append(got, severity.String())
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s may hold for %v", text, got)
		}
	}
}

func TestTerms(t *testing.T) {
	for text, want := range map[string]string{
		`severity >= warning`: "", `source == "a" || name == "b"`: "", `!(source == "a")`: "", `message.contains("x")`: "",
		`name == "trap" && source == "core"`: "source 1", `source == "a" || source in ["b", "c"]`: "source 3", `fields.ifIndex == 3 && source == "a"`: "fields.ifIndex 1",
		`severity >= error && (name == "trap" || name == "flow") && has(fields.x)`: "name 2", `fields["a.b"] in [1, 2.0]`: "fields.a.b 2",
	} {
		c, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if term := c.Term(); term != nil {
			got = fmt.Sprint(term.Part, " ", len(term.Values))
		}
		if got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}
