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

// target identifies a scrape target by its labels.
type target struct{ job, instance string }

func targetOf(key wire.Key) target { return target{key.Label("job"), key.Label("instance")} }

// targets finds the series of scrape targets that the sender has removed.
//
// Prometheus sends stale markers both for a target that is down and for one that was removed, but
// it marks the series up as stale only in the second case. The markers arrive in any order, in
// several requests. So they are stored as they are, and once up has a marker, each series of the
// target gets a further point that marks it as absent.
type targets struct {
	ups   map[target]map[wire.Key]bool // the up series of each target; several if other labels differ
	stale map[target]map[wire.Key]bool // the stale series of each target; some may have samples again
	due   map[wire.Key]bool            // newly stale series; true for those that OTLP has marked
}

func addToSet(sets map[target]map[wire.Key]bool, key wire.Key) {
	t := targetOf(key)
	if sets[t] == nil {
		sets[t] = map[wire.Key]bool{}
	}
	sets[t][key] = true
}

func removeFromSet(sets map[target]map[wire.Key]bool, key wire.Key) {
	t := targetOf(key)
	delete(sets[t], key)
	if len(sets[t]) == 0 {
		delete(sets, t)
	}
}

// register records whether a series is a target's up or a native histogram's bucket. It is called
// for each series of the index, and unregister when the series is removed.
func (x *index) register(key wire.Key) {
	if key.Name() == "up" && key.Label("instance") != "" {
		addToSet(x.ups, key)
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
	removeFromSet(x.ups, key)
	removeFromSet(x.stale, key)
	delete(x.native, key)
}

// noteStale records that a series has got a stale marker, or that its last sample has expired.
func (t *targets) noteStale(key wire.Key, s *series, byOTLP bool) {
	if s.listed && !s.isMarked() { // this happens for each sample of a backlog
		return
	}
	s.listed = true
	t.due[key] = byOTLP
	if key.Label("instance") != "" {
		addToSet(t.stale, key)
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
	removeFromSet(x.stale, key)
	if s := x.series[key]; s != nil {
		s.listed = false
	}
}

// isMarked reports whether the sender has ended the series with a stale marker. s may be nil.
func (s *series) isMarked() bool { return s != nil && (s.last.code == codeMarker || s.isAbsent()) }

// endOf returns when the target of a stale series was removed. If the target has no up series, the
// no-value flag of OTLP is enough to end the series. If it has one, a collector has scraped the
// target, and the flag means the same as a stale marker.
func (x *index) endOf(key wire.Key, byOTLP bool) (at int64, ended bool) {
	s := x.series[key]
	for name := range x.ups[targetOf(key)] {
		switch up := x.series[name]; {
		case up == nil, !labelsAgree(name, key):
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

// labelsAgree reports whether a series has the same value for each label that it shares with up.
func labelsAgree(up, key wire.Key) bool {
	_, labels := up.Split()
	for name, text := range labels {
		if other := key.Label(name); other != "" && other != text {
			return false
		}
	}
	return true
}
