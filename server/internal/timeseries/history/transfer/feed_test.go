package transfer

import (
	"slices"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/runs"
)

// The new leader has the former one's samples up to 149, and its own from 900.
func TestGapOfAFailoverCoversNothingThatWasSent(t *testing.T) {
	for name, c := range map[string]struct {
		newest, complete model.Time
		want             int64
	}{
		"the new leader was behind":       {400, 410, 401},
		"it has all that was sent":        {100, 149, 150},
		"later samples of other series":   {950, 960, 150},
		"the position of an older leader": {0, 410, 150},
	} {
		r := newRig(t, 1)
		r.Holes = func() []runs.Hole { return []runs.Hole{{From: 150, Until: 900}} }
		r.pass()
		f := NewFeed(r.Node, r.Options, FeedConfig{Newest: c.newest * 1e6, Complete: c.complete * 1e6})
		points := []archive.Point{{Time: 100}, {Time: 150, Code: archive.GapFailover}, {Time: 900}}
		got := f.runOf(r.contexts[r.context.Path].series[0], points)
		if want := []archive.Point{points[0], {Time: c.want, Code: archive.GapFailover}, points[2]}; !slices.Equal(got.Points, want) || !got.Own || points[1].Time != 150 {
			t.Errorf("%s: got %v, want %v", name, got.Points, want)
		}
	}
}

func TestARepeatIsNotSentAsASample(t *testing.T) {
	mark, repeat := archive.Point{Time: 10, Bits: 5, Code: codec.CodeRepeat}, archive.Point{Time: 11, Bits: 5}
	reading := archive.Point{Time: 20, Bits: 5}
	if got := withoutRepeats([]archive.Point{mark, repeat, reading}); !slices.Equal(got, []archive.Point{mark, reading}) {
		t.Errorf("within a page, %v are sent", got)
	}

	var next page
	next.previous = mark
	next.points = []archive.Point{repeat, reading}
	if got := next.outgoing(); !slices.Equal(got, []archive.Point{reading}) {
		t.Errorf("on the next page, %v are sent", got)
	}
}

// The former leader may have sent samples after the first gap, so a second one must end the last of them.
func TestFailoverHasAGapAfterAllThatMayHaveBeenSent(t *testing.T) {
	for name, c := range map[string]struct {
		newest, complete, reach model.Time
		want                    []int64
	}{
		"a finished round":          {400, 410, 0, []int64{401}},
		"an unfinished round":       {400, 410, 600, []int64{401, 601}},
		"a sink that was behind":    {400, 120, 0, []int64{150, 401}},
		"a round of the new leader": {400, 410, 950, []int64{401}},
		"it has all that was begun": {100, 149, 120, []int64{150}},
	} {
		r := newRig(t, 1)
		r.Holes = func() []runs.Hole { return []runs.Hole{{From: 150, Until: 900}} }
		r.pass()
		f := NewFeed(r.Node, r.Options, FeedConfig{Newest: c.newest * 1e6, Complete: c.complete * 1e6, Reach: c.reach * 1e6})
		var got []int64
		for _, p := range f.runOf(r.contexts[r.context.Path].series[0], []archive.Point{{Time: 100}, {Time: 150, Code: archive.GapFailover}, {Time: 900}}).Points {
			if p.IsGap() {
				got = append(got, p.Time)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: gaps at %v, want %v", name, got, c.want)
		}
	}
}
