package api

import (
	"strconv"
	"testing"

	"banyan/model"
	"banyan/store/eventlog"
)

// TestPageCursor: the next page begins behind what was told, or where the time was over, which is not told exactly. It never begins before this one.
func TestPageCursor(t *testing.T) {
	at := func(microseconds int64) model.EventKey { return model.EventKeyAt(model.Time(microseconds * 1000)) }
	told := []model.KeptEvent{{Key: at(1_000_001)}, {Key: at(1_000_002)}}
	for _, c := range []struct {
		query eventlog.Query
		page  eventlog.Page
		want  model.EventKey
	}{
		{page: eventlog.Page{Events: told, Reached: at(5_000_000)}},
		{page: eventlog.Page{Events: told, Reached: at(5_000_000), Full: true}, want: told[1].Key},
		{page: eventlog.Page{Reached: at(5_000_007), Full: true}, want: at(5_000_000) - 1},
		{query: eventlog.Query{After: at(5_000_003)}, page: eventlog.Page{Reached: at(5_000_007), Full: true}, want: at(5_000_007)},
		{query: eventlog.Query{Newest: true}, page: eventlog.Page{Reached: at(5_000_007), Full: true}, want: at(5_001_000)},
		{query: eventlog.Query{Newest: true, Before: at(5_000_009)}, page: eventlog.Page{Reached: at(5_000_007), Full: true}, want: at(5_000_007)},
	} {
		want := ""
		if c.want != 0 {
			want = strconv.FormatInt(int64(c.want), 10)
		}
		if got := pageCursor(&c.query, &c.page); got != want {
			t.Errorf("%+v of %+v: the next one begins at %s, not %s", c.page, c.query, got, want)
		}
	}
}
