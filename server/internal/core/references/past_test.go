package references

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"banyan/internal/testing/seedtest"
	"banyan/model"
)

// TestPastFindsEachDeviceWhereItWas moves devices and folders at random, and rewrites patterns as a move does.
func TestPastFindsEachDeviceWhereItWas(t *testing.T) {
	rng := seedtest.Rand(t)
	var devices []model.Path
	var patterns []model.Pattern
	for i := range 6 {
		devices = append(devices, model.MustPath(fmt.Sprintf("/f%d/d%d", i%3, i)))
		patterns = append(patterns, model.MustPattern(devices[i].String()), model.MustPattern(devices[i].Parent().String()+"/**"))
	}
	var moves []Done
	wasAt, were := [][]model.Path{slices.Clone(devices)}, [][]model.Pattern{slices.Clone(patterns)}
	for step := range 200 {
		device := devices[rng.IntN(len(devices))]
		move := Move{From: device, To: model.MustPath(fmt.Sprint(devices[rng.IntN(len(devices))].Parent(), "/n", step))}
		if rng.IntN(3) == 0 {
			move = Move{From: device.Parent(), To: model.MustPath(fmt.Sprint("/g", step))}
		}
		for i := range devices {
			devices[i], _ = move.NewPath(devices[i])
		}
		for i := range patterns {
			patterns[i] = model.MustPattern(move.Rewrite(patterns[i].String()))
		}
		moves = append(moves, Done{move.From, move.To, model.Time(10 * (step + 1)), "folder"})
		wasAt, were = append(wasAt, slices.Clone(devices)), append(were, slices.Clone(patterns))
	}

	rng.Shuffle(len(moves), func(i, j int) { moves[i], moves[j] = moves[j], moves[i] })
	past := NewPast(moves)
	later, outcomes := past.Forward(), map[bool]int{}
	for i, device := range devices {
		stays := past.Stays(device, 0)
		for step := range wasAt {
			at := model.Time(10*step + 5)
			stay, want := stays.At(at), wasAt[step][i]
			if stay.Path != want || later(want, step) != device {
				t.Fatalf("%s at %d: got %s, which leads to %s; want %s", device, at, stay.Path, later(want, step), want)
			}
			for j, pattern := range patterns {
				_, matches := stay.Match(pattern, func(p model.Pattern) bool { return p.Matches(stay.Path) })
				if outcomes[matches]++; matches != were[step][j].Matches(want) {
					t.Fatalf("%s and %s at %d: got %v", want, were[step][j], at, matches)
				}
			}
		}
	}
	if len(outcomes) != 2 {
		t.Errorf("only %v occurred", slices.Collect(maps.Keys(outcomes)))
	}
}

func TestRemovedDeviceFollowsOnlyItsSite(t *testing.T) {
	path := model.MustPath
	past := NewPast([]Done{
		{path("/a/m-new"), path("/a/m"), 20, "snmp"},
		{path("/a"), path("/b"), 30, ""},
	})
	stays := past.Stays(path("/b/m"), 10)
	if got := stays.At(5).Path; got != path("/a/m") {
		t.Errorf("it was at %s", got)
	}
}
