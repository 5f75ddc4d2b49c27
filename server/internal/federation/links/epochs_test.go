package links

import (
	"testing"
	"time"

	"banyan/model"
	"banyan/peering"
)

func TestJudgeLife(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	epoch := func(ordinal, random uint64) model.Begin {
		return model.Begin{Epoch: model.Epoch{Ordinal: ordinal, Random: random}, First: ordinal}
	}
	a, b, b2, c2 := epoch(1, 1), epoch(2, 1), epoch(2, 2), epoch(3, 2)
	r, r2 := peering.RestoreID{1}, peering.RestoreID{2}
	list := func(ids ...peering.RestoreID) []peering.RestoreID { return ids }
	tests := []struct {
		name            string
		known, told     model.Chain
		restores, tells []peering.RestoreID
		left            []model.Epoch
		live            bool
		silent          time.Duration
		refused         bool
		leaves          bool
		notes           bool
	}{
		{name: "the first", told: model.Chain{a}},
		{name: "the same again", known: model.Chain{a}, told: model.Chain{a}, live: true},
		{name: "a start after it", known: model.Chain{a}, told: model.Chain{a, b}, live: true},
		{name: "restored, the old one silent", known: model.Chain{a}, told: model.Chain{a, b2}, tells: list(r), notes: true},
		{name: "restored, the old one still linked", known: model.Chain{a}, told: model.Chain{a, b2}, tells: list(r), live: true, refused: true},
		{name: "restored from before the last start", known: model.Chain{a, b}, told: model.Chain{a, b2}, tells: list(r), notes: true, leaves: true},
		{name: "the replaced one, still in its life", known: model.Chain{a, b2}, told: model.Chain{a}, restores: list(r), refused: true},
		{name: "the replaced one, started again", known: model.Chain{a, b2}, told: model.Chain{a, b}, restores: list(r), silent: time.Hour, refused: true},
		{name: "restored on a second machine", known: model.Chain{a, b}, told: model.Chain{a, b2}, restores: list(r), tells: list(r2), silent: time.Hour, refused: true},
		{name: "restored again from the restored one", known: model.Chain{a, b2}, told: model.Chain{a, b2, c2}, restores: list(r), tells: list(r, r2), notes: true},
		{name: "a copy beside it", known: model.Chain{a, b}, told: model.Chain{a, b2}, live: true, refused: true},
		{name: "a copy a moment after it", known: model.Chain{a, b}, told: model.Chain{a, b2}, silent: time.Second, refused: true},
		{name: "a snapshot that was put back", known: model.Chain{a, b}, told: model.Chain{a, b2}, silent: time.Hour, leaves: true},
		{name: "what was given up", known: model.Chain{a, b2}, told: model.Chain{a, b, epoch(3, 1)}, left: []model.Epoch{b.Epoch}, silent: time.Hour, refused: true},
		{name: "the cache is lost", told: model.Chain{a, b2}, restores: list(r), tells: list(r)},
		{name: "the cache is lost, and the replaced one comes", told: model.Chain{a, b}, restores: list(r), refused: true},
	}
	for _, test := range tests {
		heard := model.TimeOf(now.Add(-test.silent))
		m := &peering.Meeting{Told: peering.Life{Chain: test.told, Restores: test.tells}, Known: test.known, Heard: heard, Live: test.live}
		v := judgeEpoch(m, test.restores, test.left, now)
		if (v.refused != "") != test.refused || (len(v.supersedes) > 0) != test.leaves || v.storeRestores != test.notes {
			t.Errorf("%s: %+v", test.name, v)
		}
	}
}
