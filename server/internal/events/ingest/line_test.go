package ingest

import (
	"cmp"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"banyan/model"
)

// shippedLines have what a line becomes without ShipperFormats, and with them if that differs.
var shippedLines = map[string]struct{ line, off, on string }{
	"journald": {
		`{"_HOSTNAME":"db1","PRIORITY":"2","__REALTIME_TIMESTAMP":"1768482601000000","MESSAGE":[27,91,51,49,109,84,252,114]}`,
		"- log info  [27,91,51,49,109,84,252,114]", "13:10:01 log critical db1 T\uFFFDr",
	},
	"journald with a program's fields": {
		`{"HOST":"peer","_HOSTNAME":"db1","_SOURCE_REALTIME_TIMESTAMP":"1768482601000000","__REALTIME_TIMESTAMP":"1768482609000000","MESSAGE":"[1,2]"}`,
		"- log info peer [1,2]", "13:10:01 log info db1 [1,2]",
	},
	"syslog-ng": {
		`{"SOURCE":"s_src","PRIORITY":"crit","MESSAGE":"m","ISODATE":"2026-01-15T14:10:01+01:00","HOST":"web1","DATE":"Jan 15 14:10:01"}`,
		"- log info s_src m", "13:10:01 log critical web1 m",
	},
	"Fluent Bit": {`{"date":1768482601.25,"log":"m\n","kubernetes":{"host":"k1"},"err":{"message":"x"}}`, "- log info  m", "13:10:01 log info k1 m"},
	"Fluent Bit's syslog": {
		`{"date":1768482601.0,"pri":"131","time":"Jan 15 13:10:01","host":"h","ident":"a","message":"m"}`, "- log info h m", "13:10:01 log error h m",
	},
	"Vector": {
		`{"timestamp":"2026-01-15T13:10:01Z","message":"m","PRIORITY":"4","kubernetes":{"pod_node_name":"k1"}}`, "13:10:01 log info  m", "13:10:01 log warning k1 m",
	},
	"ECS": {
		`{"@timestamp":"2026-01-15T13:10:01Z","log":{"level":"warn"},"message":"m","source":{"ip":"192.0.2.7"},"host":{"hostname":"h"}}`,
		"13:10:01 log warning  m", "13:10:01 log warning h m",
	},
	"pino":             {`{"level":50,"time":1768482601000,"pid":7,"hostname":"h","name":"Corner Shop","msg":"m"}`, "13:10:01 log error h m", ""},
	"pino without msg": {`{"level":60,"time":1768482601000,"pid":7,"hostname":"h","cart":3}`, "13:10:01 log info h ", "13:10:01 log critical h "},
	"no log line":      {`{"level":50,"pri":1,"severity":3,"date":20260115,"PRIORITY":50}`, "- log info  ", ""},
	"an absurd time":   {`{"time":1e300,"message":"\u0000` + "\xff" + `"}`, "- log info  \x00\uFFFD", ""},

	"a reserved name":                {`{"name":"incident"}`, "- log info  ", ""},
	"a reserved name in an odd line": {`{"name":"incident","time":"noon"}`, "- log info  ", ""},
}

func summaryOf(t *testing.T, line string, shipperFormats bool) (string, []model.Argument) {
	r, err := decodeRequest(line, new(Config{ShipperFormats: shipperFormats}.validate()))
	if err != nil || len(r.events) != 1 {
		t.Fatalf("%s: %v, %v", line, err, r.unusable.first)
	}
	e, at := r.events[0], "-"
	if e.Time != 0 {
		at = e.Time.Std().UTC().Format(time.TimeOnly)
	}
	return fmt.Sprintf("%s %s %s %s %s", at, e.Name, e.Severity, e.Source, e.Message), e.Fields
}

func TestShipperFormats(t *testing.T) {
	for name, c := range shippedLines {
		off, before := summaryOf(t, c.line, false)
		on, after := summaryOf(t, c.line, true)
		if off != c.off || on != cmp.Or(c.on, c.off) || len(after) < len(before) {
			t.Errorf("%s: %q without the setting, and %q with %v", name, off, on, after)
		}
	}
}

func TestSlog(t *testing.T) {
	var line strings.Builder
	slog.New(slog.NewJSONHandler(&line, &slog.HandlerOptions{AddSource: true})).Log(t.Context(), slog.LevelWarn+1, "m")
	if got, fields := summaryOf(t, line.String(), true); got[len(time.TimeOnly):] != " log warning  m" || index(fields, "source.line") < 0 {
		t.Errorf("%s became %q with %v", &line, got, fields)
	}
}
