package receiver

import (
	"cmp"
	"context"
	"slices"

	"banyan/devices"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"
)

// identities is the state with which an index maps each incoming series to exactly one stored series.
type identities struct {
	processes processes
	endings   map[wire.Key]int64        // the end times of replaced series, until those are stored
	namings   map[wire.Key]*wire.Naming // of the new series of the batch that is being stored
	families  map[string]*wire.Metric   // the metadata of remote write, by name
	respelled bool                      // some keys came from changed names, so a series with plain names may clash with them
}

// identity is the per-series part of that state.
type identity struct {
	standard string // its standard name, if it has one
	spelling uint64 // as it was last sent
	process  *process
	starts   *startTracker

	deltaSender uint64 // as in settingDeltas; 0 unless it is a total of deltas
	restored    bool   // since the node started, it has only been repeated by repeatIdleTotals
	isTwin      bool   // a series with a standard name lists it in history.SettingTwins
}

// resolve is like find, but first handles series that clash with others or replace them. It modifies
// the batch.
func (x *index) resolve(ctx context.Context, receiver *tree.Context, batch *wire.Batch, now, hold int64) ([]*series, error) {
	if err := x.learnFamilies(ctx, receiver, batch.Families); err != nil {
		return nil, err
	}
	x.fold(batch)
	if x.isConflictFree(batch) {
		if err := x.expand(ctx, receiver, batch, now, hold); err != nil {
			return nil, err
		}
		return x.find(ctx, receiver, batch, now, hold)
	}

	x.namings = map[wire.Key]*wire.Naming{}
	defer func() { x.namings = nil }()
	x.endReplaced(batch, now, hold)
	x.separateClashes(batch)
	x.rejectDuplicateSenders(batch)
	if err := x.expand(ctx, receiver, batch, now, hold); err != nil {
		return nil, err
	}
	predecessors, err := x.applyNamingSwitch(ctx, receiver, batch)
	if err != nil {
		return nil, err
	}
	sent := len(batch.Series)
	x.addEndings(batch)

	found, err := x.find(ctx, receiver, batch, now, hold)
	if err == nil {
		err = x.linkTwins(ctx, receiver, batch, found, predecessors)
	}
	for i := 0; err == nil && i < sent; i++ {
		if found[i] != nil {
			x.claim(found[i], &batch.Series[i], now)
		}
	}
	return found, err
}

// isConflictFree reports whether a batch can neither clash with stored series nor replace any. That
// is the usual case for remote write, whether or not its names have dots.
func (x *index) isConflictFree(batch *wire.Batch) bool {
	if !batch.Named && !x.respelled {
		return true
	}
	return len(batch.Series) > 0 && !slices.ContainsFunc(batch.Series, func(sent wire.Series) bool {
		s := x.series[sent.Key]
		return sent.Naming.Sender() != nil || !s.isInUse() || s.spelling != spellingOf(&sent)
	})
}

func spellingOf(s *wire.Series) uint64 {
	if s.Naming == nil {
		return 0
	}
	return s.Naming.Spelling
}

// claim records who has sent a series, unless the samples are late.
func (x *index) claim(s *series, sent *wire.Series, now int64) {
	if timeOf(sent) < s.tail.Time {
		return
	}

	if s.restored = sent.Naming == restoredNaming; s.restored {
		return
	}
	s.spelling = spellingOf(sent)
	if sender := sent.Naming.Sender(); sender != nil {
		s.process = x.processes.getOrAdd(sender.Identity, now)
		s.trackStart(sent)
	} else if sent.Naming != nil {
		x.respelled = true
	}
}

func timeOf(sent *wire.Series) int64 {
	if len(sent.Samples) == 0 {
		return 0
	}
	return sent.Samples[0].Time
}

// separateClashes adds labels to the series whose keys already belong to other series. The series
// of one data point are treated alike, so that the buckets of two histograms are never mixed.
func (x *index) separateClashes(batch *wire.Batch) {
	claimed := map[wire.Key]uint64{}
	for point := range dataPoints(batch.Series) {
		clashes := false
		for i := range point {
			clashes = clashes || x.clashes(&point[i], claimed)
		}
		for i := range point {
			if sent := &point[i]; clashes {
				x.disambiguate(batch, sent)
			} else if !x.series[sent.Key].isInUse() {
				claimed[sent.Key] = spellingOf(sent)
			}
		}
	}
	batch.Series = slices.DeleteFunc(batch.Series, func(s wire.Series) bool { return s.Key == "" })
}

// isInUse reports whether a series is being sent, and has been since the node started.
func (s *series) isInUse() bool {
	if s == nil || s.restored {
		return false
	}
	return s.active && s.latest.Source != 0
}

// clashes reports whether a series cannot have its usual key.
func (x *index) clashes(sent *wire.Series, claimed map[wire.Key]uint64) bool {
	s := x.series[sent.Key]
	if spelling, taken := claimed[sent.Key]; taken {
		return spelling != spellingOf(sent)
	}

	switch {
	case s == nil:
		return false
	case s.hasOtherUnit(sent):
		return true
	case s.isInUse() && s.isSwitched(sent): // spellings differ with the setting
		claimed[sent.Key] = spellingOf(sent)
		return false
	case s.isInUse():
		return s.spelling != spellingOf(sent) && !x.processes.hasEnded(sent.Naming.Sender())
	}
	apart, _ := sent.Naming.Apart(sent.Key) // no series has the empty key
	return x.series[apart] != nil && x.series[apart].isSwitched(sent) == s.isSwitched(sent)
}

// isSwitched reports whether a series was stored with standard names and is sent without, or the reverse.
func (s *series) isSwitched(sent *wire.Series) bool {
	return sent.Naming.Sender() != nil && (s.standard != "") != (sent.Naming.Metric() != nil)
}

// hasOtherUnit reports whether samples do not fit the unit in a series' standard name, and are not
// converted to it either, as with the buckets of a histogram.
func (s *series) hasOtherUnit(sent *wire.Series) bool {
	converted := s.unit != "" && sent.Unit != ""
	if s.standard == "" || sent.Naming.Metric() == nil || converted {
		return false
	}
	return s.standard != sent.Naming.Metric().StandardOf(sent.Key)
}

// disambiguate gives a clashing series its alternative key, or the empty key if it is rejected.
func (x *index) disambiguate(batch *wire.Batch, sent *wire.Series) {
	apart, err := sent.Naming.Apart(sent.Key)
	if err != nil {
		batch.Reject(len(sent.Samples), "two series have the same name and labels, and with one more label "+err.Error())
	} else if s := x.series[sent.Key]; s.isInUse() && s.spelling == spellingOf(sent) { // it has changed its unit
		x.endAt(sent.Key, timeOf(sent))
	}
	sent.Key = apart
}

// applyNamingSwitch ends the series under which a batch's series were stored before standard_names
// was switched. A series whose labels are the same either way continues, and only gains or loses
// its standard name. It returns the ended predecessors by their successors' index in the batch.
func (x *index) applyNamingSwitch(ctx context.Context, receiver *tree.Context, batch *wire.Batch) (map[int]*series, error) {
	predecessors := map[int]*series{}
	switched := map[wire.Key]*wire.Metric{}
	for i := range batch.Series {
		sent := &batch.Series[i]
		s := x.series[sent.Key]
		if s == nil {
			x.namings[sent.Key] = cmp.Or(sent.Naming, x.namings[sent.Key]) // a marker has none
		} else if s.isSwitched(sent) && (s.standard != "" || s.unit == sent.Unit) {
			switched[sent.Key] = sent.Naming.Metric()
		}

		if s.isInUse() {
			continue
		}
		for _, key := range sent.Naming.Twins(sent.Key) {
			if twin := x.series[key]; twin != nil && twin != s && twin.isSwitched(sent) {
				x.endAt(key, timeOf(sent))
				predecessors[i] = twin
			}
		}
	}
	return predecessors, x.describe(ctx, receiver, switched)
}

// endAt schedules a series to end with the batch that replaces it, and frees its slot at once.
func (x *index) endAt(key wire.Key, at int64) {
	s := x.series[key]
	if !s.active || s.tail.Through <= at || !isPlausible(at, x.cfg.Now().UnixMilli()) {
		return
	}
	if x.endings == nil {
		x.endings = map[wire.Key]int64{}
	}
	x.endings[key] = max(at, s.tail.Time+1)
	x.setActive(s, false)
}

// addEndings adds an absent marker for each ended series, so that it is not reported as missing,
// unless the batch continues the series.
func (x *index) addEndings(batch *wire.Batch) {
	for i := 0; i < len(batch.Series) && len(x.endings) > 0; i++ {
		if sent := &batch.Series[i]; timeOf(sent) >= x.endings[sent.Key] {
			delete(x.endings, sent.Key)
		}
	}

	for key, at := range x.endings {
		if s := x.series[key]; s == nil || s.tail.Time >= at {
			delete(x.endings, key)
		} else {
			batch.Series = append(batch.Series, wire.Series{Key: key, Quality: devices.QualityAbsent, Samples: []wire.Sample{wire.Ending(at)}})
		}
	}
}
