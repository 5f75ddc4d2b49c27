package archive

import (
	"cmp"
	"hash/maphash"
	"maps"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/server/internal/timeseries/history/archive/disk"
)

const (
	// A reading that arrives within promptSeconds of another with the same timestamp suggests a
	// coarse clock rather than a correction. Arrival times count, so a backlog behaves like live data.
	promptSeconds = 10
	// Bursts lists a series from burstReplacements such replacements on, until there has been none
	// for burstMemory.
	burstReplacements = 3
	burstMemory       = Hour
	// maxBursts is how many series are counted at a time. Others are counted once entries expire.
	maxBursts = 10_000
)

// arrival holds the arrival time and the timestamp of the last reading that may correct another.
// Both are truncated to keep a series small, and share their word with a flag. After a rare false
// match, a correction is stored beside its reading.
type arrival struct {
	second uint16 // its flag is the result of arrives for that reading
	time   uint16 // its flag is set for good once a reading was stamped on arrival
}

const arrivalFlag = 1 << 15

func (a *arrival) noteUntimed()     { a.time |= arrivalFlag }
func (a *arrival) hadUntimed() bool { return a.time&arrivalFlag != 0 }

var textSeed = maphash.MakeSeed()

// arrives notes a reading, and reports whether a stored one with its time can only have arrived seconds
// ago. nth is as in fill.Claim: readings of one message with the same time get the same result.
func (s *series) arrives(p *Point, nth int32, now int64) (prompt bool) {
	const timePrime, valuePrime = 32749, 251 // so that round numbers do not share a remainder
	a, before := &s.arrival, s.arrival
	*a = arrival{second: uint16(now/1000) &^ arrivalFlag, time: uint16(uint64(p.Time)%timePrime) | before.time&arrivalFlag}
	value := uint8((p.Bits + maphash.String(textSeed, p.Text)) % valuePrime)

	follows := a.time == before.time && (a.second-before.second)&^arrivalFlag <= promptSeconds
	if nth > 0 {
		follows = follows && before.second&arrivalFlag != 0
	}
	isRecent := p.Time <= now && now-p.Time <= promptSeconds*1000 // even if others came between
	if a.time == before.time && value == s.arrived {              // a repeat does not make the stored reading recent again
		a.second = before.second &^ arrivalFlag
	}
	s.arrived = value
	if follows || isRecent {
		a.second |= arrivalFlag
	}
	return follows || isRecent
}

// replacements counts the readings of a series that were replaced promptly.
type replacements struct {
	replaced int
	last     int64
}

// noteBurst adds to the count of a series. mu is held.
func (a *Archive) noteBurst(key Key, replaced int) {
	b, known := a.bursts[key]
	if replaced == 0 || !known && len(a.bursts) >= maxBursts {
		return
	}
	if a.bursts == nil {
		a.bursts = map[Key]replacements{}
	}

	now := a.now()
	if now-b.last > burstMemory {
		b.replaced = 0
	}
	a.bursts[key] = replacements{replaced: b.replaced + replaced, last: now}
}

// Bursts returns, sorted by address, the series whose senders keep replacing their own readings
// within seconds. It forgets series that have stopped doing so, or whose rule now covers the case.
func (a *Archive) Bursts() (keys []Key) {
	a.mu.Lock()
	counted := maps.Clone(a.bursts)
	a.mu.Unlock()

	var over []Key
	settings, now := a.settings.Load(), a.now()
	for key, b := range counted {
		switch rule := settings.RuleOf(key); {
		case rule.KeepsSameTime, rule.KeepsPrompt, rule.ExpectsCorrections, !rule.Record, now-b.last > burstMemory:
			over = append(over, key)
		case b.replaced >= burstReplacements:
			keys = append(keys, key)
		}
	}

	a.mu.Lock()
	for _, key := range over {
		delete(a.bursts, key)
	}
	a.mu.Unlock()

	slices.SortFunc(keys, func(a, b Key) int { return cmp.Or(a.Path.Compare(b.Path), strings.Compare(a.Name, b.Name)) })
	return keys
}

// doubtfulSameTime returns Result.SameTime for ordered points. Readings that share a time are stored a
// millisecond apart.
func (a *Archive) doubtfulSameTime(key Key, points []Point) int64 {
	isMetric := key.Via == disk.ViaReceiver || key.Kind == devices.KindScraped || key.Kind == devices.KindScrapeTarget
	if isMetric { // a second value for a time has always been rejected
		return 0
	}

	for i := 1; i < len(points); i++ {
		first, second := &points[i-1], &points[i]
		adjacent := second.Time == first.Time+1 && first.Good() && second.Good()
		if !adjacent || first.SameAs(*second) {
			continue
		}
		if key.IsCopy() { // the owner's policy decides
			return a.notedSameTime(key, first.Time, points[len(points)-1].Time)
		}
		if a.settings.Load().RuleOf(key).DoubtsSameTime {
			return first.Time
		}
		break
	}
	return 0
}

// noteSameTime records that readings which share a time were kept from one time until before another,
// unless that is what the policy asks for.
func (a *Archive) noteSameTime(key Key, from, until int64) {
	if a.cfg.Remarks != nil && from != 0 && a.settings.Load().RuleOf(key).DoubtsSameTime {
		a.cfg.Remarks.NoteSameTime(key, from, until)
	}
}

// notedSameTime returns Result.SameTime for rollups and copies.
func (a *Archive) notedSameTime(key Key, from, until int64) int64 {
	if a.cfg.Remarks == nil || !key.IsCopy() && !a.settings.Load().RuleOf(key).DoubtsSameTime {
		return 0
	}
	return a.cfg.Remarks.SameTime(key, from, until)
}
