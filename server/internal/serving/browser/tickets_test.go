package browser

import (
	"testing"
	"time"
)

func TestTicketExpires(t *testing.T) {
	var all tickets
	now := time.Now()
	late, expires := all.issue(grant{token: "a"}, now)
	inTime, _ := all.issue(grant{token: "b"}, now)
	if session, err := all.redeem(inTime, expires.Add(-time.Second)); err != nil || session.token != "b" {
		t.Errorf("a second before it expires: %+v, %v", session, err)
	}
	if _, err := all.redeem(late, expires); err == nil {
		t.Error("an expired ticket works")
	}
}

func TestSessionHasOneTicket(t *testing.T) {
	var all tickets
	first, _ := all.issue(grant{token: "a"}, time.Now())
	all.issue(grant{token: "a"}, time.Now())
	if _, err := all.redeem(first, time.Now()); err == nil {
		t.Error("a replaced ticket works")
	}
}
