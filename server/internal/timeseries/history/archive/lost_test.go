package archive

import (
	"slices"
	"testing"

	"banyan/server/internal/timeseries/history/archive/ship"
)

func TestLossIsAGapUnlessAMemberHasTheHistory(t *testing.T) {
	for _, othersHaveIt := range []bool{true, false} {
		c := newMembers(t)
		since, other := c.now, c.add(ship.Follower)
		want := []Point{{Time: since, Code: GapLost}}
		if othersHaveIt {
			c.become(other, ship.Leader)
			old := c.record(other, 1000, 1)
			want = append(old, Point{Time: old[0].Time + 1, Code: GapFailover})
			c.become(other, ship.Follower)
		}
		c.now += 5000
		leader := c.add(ship.Leader)
		leader.Replica().SetMembers([]string{other.file})
		leader.SetLosses([]Loss{{From: since, Until: c.now, Epoch: 2, Member: true}})
		fresh := c.record(leader, 1000, 2)
		c.expect("before the other has answered", leader, []Point{{Time: 1, Code: GapNotLeader}}, fresh)
		c.pull(leader, other, true)
		c.expect("afterwards", leader, want, fresh)
	}
}

// The time from 100 until 500 was lost.
func TestImportsFillALoss(t *testing.T) {
	lost := func(at int64) Point { return Point{Time: at, Code: GapLost} }
	end := func(at int64) Point { return Point{Time: at, Code: GapNoData} }
	for name, c := range map[string]struct {
		asked        int64
		stored, want []Point
	}{
		"none":             {1, []Point{{Time: 510}}, []Point{lost(100), {Time: 510}}},
		"a part":           {1, []Point{{Time: 200}, end(300), {Time: 510}, end(600)}, []Point{lost(100), {Time: 200}, lost(300), {Time: 510}, end(600)}},
		"all":              {1, []Point{{Time: 50}, {Time: 510}}, []Point{{Time: 50}, {Time: 510}}},
		"an earlier time":  {1, []Point{{Time: 50}, end(60)}, []Point{{Time: 50}, end(60), lost(100)}},
		"asked after that": {200, []Point{end(60)}, []Point{lost(100)}},
		"asked within one": {250, []Point{{Time: 200}, end(300)}, []Point{{Time: 200}, lost(300)}},
	} {
		if got := lostPoints(c.stored, 100, 500, c.asked); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestACopyClosesALostGapOnlyFromAWholeRecord(t *testing.T) {
	type offsets = []int64
	const lost = 15
	for name, c := range map[string]struct{ stored, copied, want offsets }{
		"the file is back":         {offsets{10, lost, 40}, offsets{10, 20, 30, 40}, offsets{10, 20, 30, 40}},
		"it is still away":         {offsets{10, lost, 40}, offsets{10, lost, 40}, offsets{10, lost, 40}},
		"a late reading":           {offsets{10, lost, 40}, offsets{30}, offsets{10, lost, 30, 40}},
		"the copy has that time":   {offsets{10, 20, 30, 40}, offsets{10, lost, 40}, offsets{10, 20, 30, 40}},
		"it has only a later part": {offsets{30, 40}, offsets{10, lost, 40}, offsets{10, lost, 30, 40}},
	} {
		f := newFleet(newRig(t), 1)
		pointsAt := func(list offsets) (points []Point) {
			for _, at := range list {
				p := number(f.began-Hour+at, 1)
				if at == lost {
					p = Point{Time: p.Time, Code: GapLost}
				}
				points = append(points, p)
			}
			return points
		}

		for _, list := range []offsets{c.stored, c.copied} {
			f.must(f.InsertCopied(t.Context(), []Addition{{Key: &f.keys[0], Points: pointsAt(list)}}))
		}
		if _, got := f.stored(0, f.began-Hour, f.began-Hour+41); !slices.Equal(got, pointsAt(c.want)) {
			t.Errorf("%s: got %v, want %v", name, got, pointsAt(c.want))
		}
	}
}
