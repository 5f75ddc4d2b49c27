package receiver

import (
	"context"
	"maps"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"
)

type target struct{ job, instance string }

func targetOf(key wire.Key) target { return target{key.Label("job"), key.Label("instance")} }

// targets finds the series of targets that their senders have ended.
//
// Prometheus sends stale markers both for a target that is down and for one that was removed, but
// only in the second case for up too. The markers come in any order, in several requests. So they are
// stored as they are, and once up has one, each series gets a point after it that says it is absent.
type targets struct {
	ups   map[target]map[wire.Key]bool // several if other labels tell them apart
	stale map[target]map[wire.Key]bool // some may have samples again
	due   map[wire.Key]bool            // newly stale; true for those that OTLP has marked
}

func put(sets map[target]map[wire.Key]bool, key wire.Key) {
	of := targetOf(key)
	if sets[of] == nil {
		sets[of] = map[wire.Key]bool{}
	}
	sets[of][key] = true
}

func drop(sets map[target]map[wire.Key]bool, key wire.Key) {
	of := targetOf(key)
	delete(sets[of], key)
	if len(sets[of]) == 0 {
		delete(sets, of)
	}
}

// register is called for each series of the index, and unregister when it is removed.
func (x *index) register(key wire.Key) {
	if key.Name() == "up" && key.Label("instance") != "" {
		put(x.ups, key)
	}
	if strings.HasSuffix(key.Name(), buckets.Stored) && key.Bound() == "+Inf" && key.Label(buckets.Label) != "" {
		family := key.Family()
		for _, suffix := range []string{buckets.Stored, buckets.StoredBeside} {
			if count := family.WithSuffix(suffix, "_count"); x.series[count] != nil {
				x.native[count] = true
			}
		}
	}
}

func (x *index) unregister(key wire.Key) {
	drop(x.ups, key)
	drop(x.stale, key)
	delete(x.native, key)
}

// noteStale takes a series that has got a stale marker, or whose last sample has expired.
func (t *targets) noteStale(key wire.Key, s *series, byOTLP bool) {
	if s.listed && !s.isMarked() { // as with each sample of a backlog
		return
	}
	s.listed = true
	t.due[key] = byOTLP
	if key.Label("instance") != "" {
		put(t.stale, key)
	}
}

// endTargets makes the stale series of ended targets absent.
func (x *index) endTargets(ctx context.Context, receiver *tree.Context, now, hold int64) error {
	if len(x.due) == 0 {
		return nil
	}

	for _, up := range slices.Collect(maps.Keys(x.due)) {
		if up.Name() == "up" && x.series[up].isMarked() {
			for key := range x.stale[targetOf(up)] {
				x.due[key] = false
			}
		}
	}

	ends := &wire.Batch{}
	var found []*series
	for key, byOTLP := range x.due {
		if s := x.series[key]; s == nil || s.active || s.isAbsent() {
			x.unlist(key)
		} else if at, ended := x.endOf(key, byOTLP); ended {
			ends.Series = append(ends.Series, marker(key, at+1, devices.QualityAbsent))
			found = append(found, s)
		}
	}
	if found != nil {
		if err := x.appendBatch(ctx, receiver, ends, found, now, hold, lateSamples{}); err != nil {
			return err
		}
	}

	for i := range ends.Series {
		x.unlist(ends.Series[i].Key)
	}
	x.due = map[wire.Key]bool{}
	return nil
}

func (x *index) unlist(key wire.Key) {
	drop(x.stale, key)
	if s := x.series[key]; s != nil {
		s.listed = false
	}
}

// isMarked reports whether a series, which may be nil, was ended by its sender.
func (s *series) isMarked() bool { return s != nil && (s.last.code == codeMarker || s.isAbsent()) }

// endOf returns when the target of a stale series was ended. Without an up, OTLP's flag ends the
// series by itself. With one it means what a stale marker does: a collector has scraped the target.
func (x *index) endOf(key wire.Key, byOTLP bool) (at int64, ended bool) {
	s := x.series[key]
	for name := range x.ups[targetOf(key)] {
		switch up := x.series[name]; {
		case up == nil, !agree(name, key):
		case !up.isMarked():
			return 0, false
		case up.isAbsent():
			at = max(at, up.tail.Time-1)
		default:
			at = max(at, up.tail.Time)
		}
	}

	if s.isMarked() {
		return max(at, s.tail.Time), at != 0 || byOTLP
	}
	// Samples with their own timestamps get no marker, and hold until they expire.
	return max(at, s.tail.Through-1), at != 0 && s.tail.Time <= at
}

// agree reports whether no label of up has another value in a series.
func agree(up, key wire.Key) bool {
	_, labels := up.Split()
	for name, text := range labels {
		if other := key.Label(name); other != "" && other != text {
			return false
		}
	}
	return true
}
