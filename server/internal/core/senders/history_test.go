package senders

import (
	"strings"
	"testing"
	"time"
)

// Each character is one turn: + is stored, x is refused, p is stored in part, c is a refused command, and . is silence.
func TestWhenASenderKeepsLosingData(t *testing.T) {
	n := strings.Repeat
	for name, c := range map[string]struct {
		every       time.Duration
		turns, want string
	}{
		"a burst of retries":            {time.Second, n("x", 50), ""},
		"refused for a minute":          {time.Second, n("x", 61), "total"},
		"twice":                         {time.Minute, "+x+x", ""},
		"a daily job":                   {24 * time.Hour, "+xxx..", "total"},
		"an odd line each day":          {24 * time.Hour, "pppp", ""},
		"one refusal every two hours":   {time.Hour, "x+x+x+x", ""},
		"an odd line each minute":       {time.Minute, "ppp", "partial"},
		"one of two senders":            {15 * time.Second, "x+x+x+++++++++", "partial"},
		"odd lines, then all":           {15 * time.Second, "pppppxxxx", "total"},
		"just corrected":                {15 * time.Second, "xxxxx++", "total"},
		"corrected for a minute":        {15 * time.Second, "xxxxx+++++", ""},
		"backing off":                   {time.Minute, "xxx" + n(".", 14), "total"},
		"switched off":                  {time.Minute, "xxx" + n(".", 15), ""},
		"switched off, then corrected":  {time.Minute, "xxx" + n(".", 20) + "+", ""},
		"one refused command":           {time.Minute, "+c" + n("+", 14), "partial"},
		"no more commands":              {time.Minute, "+c" + n("+", 15), ""},
		"a command, then a refusal":     {time.Minute, "cx" + n("+", 13), "partial"},
		"a command, then an odd line":   {time.Minute, "cp" + n(".", 13), "partial"},
		"a refusal prolongs no command": {time.Minute, "cx" + n("+", 14), ""},
		"a command hides no total loss": {time.Minute, "xxxc", "total"},
		"no more odd lines":             {time.Minute, "ppp" + n("+", 15), ""},
	} {
		var h History
		now := time.Unix(1e9, 0)
		for _, turn := range c.turns {
			now = now.Add(c.every)
			switch turn {
			case '+':
				h.note(now, Outcome{})
			case 'c':
				h.note(now, Outcome{Cause: "denied", Partial: true, Command: true})
			case 'x', 'p':
				h.note(now, Outcome{Cause: "bad", Partial: turn == 'p'})
			}
		}
		got := ""
		if worst := h.Worst(now, false); worst != nil {
			got = map[bool]string{true: "total", false: "partial"}[worst.Total()]
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAnotherAlertHidesNoRefusedCommand(t *testing.T) {
	var h History
	now := time.Unix(1e9, 0)
	h.note(now, Outcome{Cause: "denied", Partial: true, Command: true})
	for range 5 {
		now = now.Add(time.Minute)
		h.note(now, Outcome{Cause: "bad"})
	}
	if worst := h.Worst(now, true); worst == nil || worst.Cause != "denied" {
		t.Errorf("the worst losses are %+v, want the command", worst)
	}
}

func TestASlowSenderStaysInUse(t *testing.T) {
	const day = 24 * time.Hour
	var h History
	start := time.Unix(1e9, 0)
	h.note(start, Outcome{})
	if h.InUse(start.Add(2*time.Hour), time.Hour) {
		t.Error("a token that was tried once is in use")
	}
	h.note(start.Add(day), Outcome{})
	if !h.InUse(start.Add(3*day), time.Hour) || h.InUse(start.Add(5*day), time.Hour) {
		t.Error("a daily sender must be in use until it has missed three days")
	}
}
