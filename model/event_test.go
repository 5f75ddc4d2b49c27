package model

import (
	"strings"
	"testing"
)

func TestEventLimits(t *testing.T) {
	good := func() Event {
		return Event{Name: "message", Severity: SeverityInfo, Message: "link up", Source: "sw-7", Fields: []Argument{{"port", Int64(7)}}}
	}
	for what, spoil := range map[string]func(*Event){
		"":                              func(*Event) {},
		"an event's name":               func(e *Event) { e.Name = "" },
		"no severity":                   func(e *Event) { e.Severity = 0 },
		"has 256 bytes, at most 255":    func(e *Event) { e.Source = strings.Repeat("x", 256) },
		"not valid UTF-8":               func(e *Event) { e.Message = "\xff" },
		"257 fields":                    func(e *Event) { e.Fields = make([]Argument, 257) },
		"at most 262144":                func(e *Event) { e.Raw = make([]byte, MaxEventBytes) },
		"has no value":                  func(e *Event) { e.Fields[0].Value = Value{} },
		"a name has 1 to 255":           func(e *Event) { e.Fields[0].Name = "" },
		`has two fields "port"`:         func(e *Event) { e.Fields = append(e.Fields, e.Fields[0]) },
		"stands for too many others":    func(e *Event) { e.Count = 1 << 63 },
		"source and message of event m": func(e *Event) { e.Source = "\xfe" },
	} {
		e := good()
		spoil(&e)
		err := e.Validate()
		if what == "" && err != nil || what != "" && (err == nil || !strings.Contains(err.Error(), what) || KindOf(err) != KindInvalid) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// TestSeveritiesOfOthers checks that each severity round-trips through syslog and OpenTelemetry, and
// that both mappings agree with OpenTelemetry's own table for syslog.
func TestSeveritiesOfOthers(t *testing.T) {
	for s := SeverityDebug; s <= SeverityCritical; s++ {
		if back := SeverityOfSyslog(s.Syslog()); back != s {
			t.Errorf("%s is %d in syslog, which is %s", s, s.Syslog(), back)
		}
		if back := SeverityOfTelemetry(s.Telemetry()); back != s {
			t.Errorf("%s is %d in OpenTelemetry, which is %s", s, s.Telemetry(), back)
		}
	}
	for syslog, telemetry := range []int{21, 19, 18, 17, 13, 10, 9, 5} {
		if a, b := SeverityOfSyslog(syslog), SeverityOfTelemetry(telemetry); a != b {
			t.Errorf("syslog's %d is %s, OpenTelemetry's %d %s", syslog, a, telemetry, b)
		}
	}
	if SeverityOfSyslog(8) != 0 || SeverityOfSyslog(-1) != 0 || SeverityOfTelemetry(0) != 0 || SeverityOfTelemetry(25) != 0 {
		t.Error("numbers that mean nothing have a severity")
	}
}
