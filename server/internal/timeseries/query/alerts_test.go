package query

import (
	"fmt"
	"strings"
	"testing"
)

func TestSpansOfAlertsBecomeSeries(t *testing.T) {
	const now = 100_000
	span := func(id string, from, until int64) AlertSpan {
		return AlertSpan{ID: id, Labels: map[string]string{"a": "b"}, From: from, Until: until}
	}
	for name, c := range map[string]struct {
		spans []AlertSpan
		want  string
	}{
		"one after another":      {[]AlertSpan{span("y", 30, 40), span("x", 10, 20)}, " 10-20 30-40"},
		"raised as one ends":     {[]AlertSpan{span("x", 10, 20), span("y", 20, 40)}, " 10-40"},
		"at the same time":       {[]AlertSpan{span("x", 10, 30), span("y", 20, 40)}, " 10-30; y 20-40"},
		"cleared at once":        {[]AlertSpan{span("x", 10, 10)}, " 10-11"},
		"before the time":        {[]AlertSpan{span("x", 1, 5)}, ""},
		"raised by a fast clock": {[]AlertSpan{span("x", now+60_000, 0)}, fmt.Sprint(" 99000-", lastTime)},
		"ended by a fast clock":  {[]AlertSpan{span("x", 10, now+60_000)}, " 10-99000"},
	} {
		var got []string
		for _, s := range seriesOfSpans(spansWithin(c.spans, 5, now, now)) {
			text := s.metric.Get(LabelAlertID)
			for _, one := range s.spans {
				text += fmt.Sprint(" ", one.From, "-", one.Until)
			}
			got = append(got, text)
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
