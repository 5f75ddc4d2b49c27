package transfer

import (
	"fmt"
	"testing"

	"banyan/server/internal/timeseries/history/archive"
)

// A new leader that catches up from another follower revises a range, which ends with its own gap.
func TestCopyTakesNoGapForATimeThatItHas(t *testing.T) {
	r := newRig(t, 1)
	r.pass()
	s := r.contexts[r.context.Path].series[0]
	key, sink := s.key(), &copier{Job: r.Job}
	had := []archive.Point{{Time: 100}, {Time: 200}, {Time: 300}, {Time: 350, Code: archive.GapNotCopied}, {Time: 900}, {Time: 950, Code: archive.GapNotCopied}}
	if err := r.Archive.Insert(t.Context(), []archive.Addition{{Key: &key, Points: had}}); err != nil {
		t.Fatal(err)
	}
	s.tail.Time = 950
	for _, c := range []struct {
		revised []archive.Point
		want    string
	}{
		{[]archive.Point{{Time: 100}, {Time: 150, Code: archive.GapFailover}, {Time: 900}}, "100 200 300 350:gap 900"},
		{[]archive.Point{{Time: 100}, {Time: 101, Code: archive.GapNotLeader}, {Time: 200}, {Time: 250, Code: archive.GapFailover}, {Time: 900}}, "100 200 300 350:gap 900"},
		{[]archive.Point{{Time: 300}, {Time: 400}, {Time: 450, Code: archive.GapFailover}, {Time: 900}}, "100 200 300 400 450:gap 900"},
	} {
		if err := sink.amend(t.Context(), []page{{trackedSeries: s, key: key, points: c.revised, through: 901}}); err != nil {
			t.Fatal(err)
		}
		stored, err := r.Archive.Read(t.Context(), key, archive.Range{From: 1, Until: 901, Limit: 100})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, p := range stored.Points {
			if got = append(got, fmt.Sprint(p.Time)); p.IsGap() {
				got[len(got)-1] += ":gap"
			}
		}
		r.expect("the copy", got, c.want)
	}
}
