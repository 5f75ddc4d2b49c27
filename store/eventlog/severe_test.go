package eventlog

import (
	"context"
	"testing"

	"banyan/model"
)

// TestSevereEventsAmongOthers checks that a reader with a minimum severity gets each matching event,
// also across a restart, and that the file is not queried when none has arrived.
func TestSevereEventsAmongOthers(t *testing.T) {
	l := openEvents(t, Config{})
	over, cancel := context.WithCancel(t.Context())
	cancel() // no statement runs with it
	for _, restart := range []bool{false, true} {
		for came := model.SeverityDebug; came <= model.SeverityCritical; came++ {
			before := l.Last()
			l.mustWrite(model.Event{Name: "message", Severity: came})
			if restart {
				l = l.reopen()
			}
			for least := range model.SeverityCritical + 1 {
				ctx := t.Context()
				if came < least && !restart {
					ctx = over
				}
				page, err := l.Read(ctx, Query{After: before, Least: least})
				if err != nil || (len(page.Events) == 1) != (came >= least) || page.Reached != l.Last() {
					t.Errorf("%s came, restart %t: from %d up there is %+v, %v", came, restart, least, page, err)
				}
			}
		}
	}
}
