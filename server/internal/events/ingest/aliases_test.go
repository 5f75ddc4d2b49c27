package ingest

import (
	"fmt"
	"strings"
	"testing"
)

func TestKeysInOtherSpellings(t *testing.T) {
	cfg := Config{}.validate()
	for text, want := range map[string]string{
		`{"Severity":"Critical","Message":"disk failed","Source":"db1","Name":"disk","Fields":{"a":1}}`: "|critical|db1|disk|disk failed|5",
		`{"level":"ERROR","msg":"x","hostname":"h","@timestamp":"2026-01-15T13:10:01Z"}`:                "2026-01-15T13:10:01Z|error|h|log|x|4",
		`{"msg":"other","Message":"own","level":"error","severity":"notice","ts":1768482601000}`:        "2026-01-15T13:10:01Z|notice||log|own|4",
		`{"severity":" Error ","message":"\u001b[31mred\u001b[0m"}`:                                     "|error||log|red|0",
		`{"level":"WRN"}`:         "|warning||log||1",
		`{"level":"ERROR+2"}`:     "|error||log||1",
		`{"level":"dpanic"}`:      "|critical||log||1",
		`{"level":50,"msg":"x"}`:  "|error||log|x|2",
		`{"level":50,"tank":"x"}`: "|info||log||2",
		`{"level":0.2,"Severity":"high","ts":15,"Time":"2026-01-15 13:10:01","Name":"incident"}`: "|info||log||5",
	} {
		events, err := decodePlain(text, &cfg)
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		e := events[0]
		if got := fmt.Sprintf("%s|%s|%s|%s|%s|%d", e.Time, e.Severity, e.Source, e.Name, e.Message, len(e.Fields)); got != want {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
}

var spelledTimes = []string{
	"2026-01-15 13:10:01Z", "2026-01-15t13:10:01z", "2026-01-15T14:10:01+0100", "2026-01-15 08:10:01-05", "2026-01-15 13:10:01,000 UTC",
	"2026-01-15 21:10:01 +0800 CST", "2026-01-15 05:10:01 PST", "2026-01-15T14:10:01+01:00[Europe/Berlin]", "20260115T131001Z",
	"Thu, 15 Jan 2026 13:10:01 GMT", "15/Jan/2026:14:10:01 +0100", "/Date(1768482601000+0100)/",
}

func TestTimesInOtherSpellings(t *testing.T) {
	cfg := Config{}.validate()
	for _, text := range spelledTimes {
		if events, err := decodePlain(`{"time":"`+text+`"}`, &cfg); err != nil || events[0].Time.String() != "2026-01-15T13:10:01Z" {
			t.Errorf("%s: %v, %v", text, events, err)
		}
	}
	for _, text := range []string{"2026-01-15 13:10:01", "2026-01-15 13:10:01 CST", "01/02/2026 13:10:01 UTC", "2026-01-15"} {
		if events, err := decodePlain(`{"time":"`+text+`"}`, &cfg); err != nil || events[0].Time != 0 || len(events[0].Fields) != 1 {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestLongTextIsTheMessage(t *testing.T) {
	for _, key := range []string{"msg", "log"} {
		for size, fields := range map[int]int{75_000: 2, 150_000: 1} {
			text := strings.Repeat("x", size)
			events, err := Events(fmt.Sprintf(`{%q:%q,"a":1}`, key, text))
			if err != nil || events[0].Message != text || len(events[0].Fields) != fields {
				t.Errorf("%s of %d bytes is not the message beside %d fields: %v", key, size, fields, err)
			}
		}
	}
}

func TestKeysOfShippers(t *testing.T) {
	for text, want := range map[string]string{
		`{"log":"a\nb\tc\n","kubernetes":{"host":"k1"}}`:                     "info|k1|a\nb\tc",
		`{"host":{"hostname":"web3"},"severity":3,"severity_label":"Error"}`: "error|web3|",
		`{"log":"x","msg":"m","host":{"hostname":"x","name":"h"}}`:           "info|h|m",
	} {
		events, err := NewDecoder().Decode(text)
		if err != nil || fmt.Sprintf("%s|%s|%s", events[0].Severity, events[0].Source, events[0].Message) != want {
			t.Errorf("%s: %v, %v", text, events, err)
		}
	}
}
