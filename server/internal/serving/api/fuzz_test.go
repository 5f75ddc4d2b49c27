package api

import (
	"encoding/hex"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/core/router"
)

// FuzzSearchCursor: a cursor is what a page said, or is refused.
func FuzzSearchCursor(f *testing.F) {
	place := model.EventPlace{Committed: 1_760_000_000_123_456_000, EventSource: model.EventSource{Origin: model.NodeID{1}, Epoch: model.Epoch{Ordinal: 2, Random: 3}}, Number: 4}
	for _, c := range []searchCursor{{place, 0, 0}, {place, 4, 5}, {model.EventPlace{Committed: 1}, 0, 0}} {
		f.Add(c.String())
		if back, err := ParseSearchCursor(c.String()); err != nil || back != c {
			f.Errorf("%s is read as %v, %v", c, back, err)
		}
	}
	f.Add("1__2_3_4")
	f.Fuzz(func(t *testing.T, text string) {
		c, err := ParseSearchCursor(text)
		if err != nil {
			return
		}
		if back, err := ParseSearchCursor(c.String()); err != nil || back != c {
			t.Fatalf("%q is read as %v, which is written %s and read as %v, %v", text, c, c, back, err)
		}
	})
}

func FuzzRequestID(f *testing.F) {
	f.Add("000102030405060708090a0b0c0d0E0F")
	f.Add(strings.Repeat("0", 32))
	f.Fuzz(func(t *testing.T, text string) {
		id, err := ParseID(text)
		if err == nil && text != "" && (id == [16]byte{} || !strings.EqualFold(hex.EncodeToString(id[:]), text)) {
			t.Errorf("%q was read as %x", text, id)
		}
	})
}

// FuzzDeadline checks that a duration leads to a deadline in the future and within the limit, and
// that only a request with a deadline may return early.
func FuzzDeadline(f *testing.F) {
	for _, text := range []string{"", "10m", "0s", "-1h", "9999d", "2026-01-02T15:04:05Z", "soon"} {
		f.Add(text, true)
	}
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	api := &API{Router: &router.Router{Now: func() time.Time { return now }}}
	f.Fuzz(func(t *testing.T, text string, async bool) {
		deadline, returnsEarly, err := api.parseDeadline(text, async)
		if err != nil {
			if model.KindOf(err) != model.KindInvalid {
				t.Errorf("%q is refused with %v", text, err)
			}
			return
		}
		if text == "" && async {
			t.Error("a request without a deadline may return early")
		}
		if returnsEarly != async {
			t.Errorf("%q with async=%t returns early: %t", text, async, returnsEarly)
		}
		if _, err := model.ParseDuration(text); err != nil {
			return
		}
		if deadline < model.TimeOf(now) || deadline > model.TimeOf(now.Add(router.MostUntil)) {
			t.Errorf("%q gives the deadline %v", text, deadline)
		}
	})
}
