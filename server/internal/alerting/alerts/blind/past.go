package blind

import (
	"context"
	"time"

	"banyan/access"
	"banyan/internal/liveness"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/tree"
)

const (
	// historyLength is how much history a value learns from: two weekends.
	historyLength = 15 * 24 * time.Hour
	// historyChunk is how much of it is in memory at a time.
	historyChunk   = 24 * time.Hour
	historyTimeout = time.Minute
)

// historyReplay learns the normal behaviour of one value from its history.
type historyReplay struct {
	value, outage liveness.Value
	pushes        bool
	received      bool // it is a series, which its sender can end

	at                 int64 // of the latest point, in milliseconds
	state, outageState liveness.State
	last               archive.Point // the latest report
}

// passUntil counts the time up to at, in milliseconds, in the current states.
func (p *historyReplay) passUntil(at int64) {
	if p.at != 0 {
		d := time.Duration(at-p.at) * time.Millisecond
		p.value.Pass(d, p.state)
		p.outage.Pass(d, p.outageState)
	}
	p.at = at
}

// add applies the next point of the history.
func (p *historyReplay) add(point archive.Point, valueType model.Type) {
	if point.Time <= p.at { // each slice begins with the point before it
		return
	}
	p.passUntil(point.Time)

	quality := model.QualityFromCode(point.Code &^ tree.NoValue)
	awaitsReport := point.Code == archive.GapNoData || quality == model.QualityStale || quality == model.QualityNotRead
	p.state = liveness.Unobserved
	p.outageState = liveness.Alive
	switch {
	case point.Good() && isNaN(valueType, point.Bits):
		p.state = liveness.Broken
	case point.Good():
		p.state = liveness.Alive
		if p.pushes {
			p.value.Report(point.Bits == p.last.Bits && point.Text == p.last.Text)
			p.last = point
		}
	case p.received && !point.IsGap():
		p.value.Accept()
	case p.pushes && awaitsReport:
		p.state = liveness.Waiting
	case point.IsGap(), awaitsReport, point.Code == codec.CodeRepeat:
		p.outageState = liveness.Unobserved
	case quality == model.QualityNoReply, quality.Reason == model.ReasonParent:
		p.outageState = liveness.Broken
	case quality == model.Quality{Level: model.Uncertain, Reason: model.ReasonDisabled}: // a user has disabled its device
		p.value.Accept()
	default:
		p.state = liveness.Broken
	}
}

// replayHistory replays the history of a value until now.
func (m *Monitor) replayHistory(ctx context.Context, who access.Principal, at model.Address, pushes bool) (*historyReplay, error) {
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	p, now := &historyReplay{pushes: pushes}, m.Now()
	if c, there := m.Tree.Lookup(at.Path); there {
		p.received = c.Schema.Kind == archive.KindReceived
	}
	if pushes {
		p.value.Rhythm = &liveness.Rhythm{}
	}

	for from := now.Add(-historyLength); from.Before(now); from = from.Add(historyChunk) {
		slice, err := m.History.Read(ctx, who, at, from, from.Add(historyChunk), 0)
		if err != nil {
			return nil, err
		}
		if slice.Missing != nil {
			return nil, model.Errorf(model.KindUnavailable, "its owner does not answer")
		}
		if pushes {
			p.value.Rhythm.Numeric = liveness.IsNumber(slice.Type)
		}
		for _, point := range slice.Points {
			if p.at == 0 && point.Time < from.UnixMilli() { // what held then is no reading of this time
				point.Time = from.UnixMilli()
			}
			p.add(point, slice.Type)
		}
	}
	p.passUntil(max(now.UnixMilli(), p.at))
	return p, nil
}

// RunSeeding lets trackers learn from history, one at a time, until ctx ends.
func (m *Monitor) RunSeeding(ctx context.Context) error {
	m.History.OnImport(func(at model.Address) {
		m.lock.Lock()
		defer m.lock.Unlock()
		m.imported[at] = true
	})

	for {
		select {
		case <-m.seed:
		case <-ctx.Done():
			return nil
		}

		m.lock.Lock()
		waiting := m.unseeded
		m.unseeded = nil
		m.lock.Unlock()
		for i := 0; i < len(waiting) && ctx.Err() == nil; i++ {
			m.seedOne(ctx, waiting[i])
		}
	}
}

// followImports lets a tracker learn again after an import. An import does not bring back a value
// whose loss was accepted.
func (m *Monitor) followImports(t *tracker) {
	t.outdated = t.outdated || m.imported[t.at]
	if t.outdated && !t.seeding {
		t.outdated = false
		t.Seeded = t.Seeded && !t.WasGood
	}
}

// seedOne replaces what a tracker has learned if the history covers a longer time. Without history,
// the tracker continues to learn from live samples.
func (m *Monitor) seedOne(ctx context.Context, t *tracker) {
	m.lock.Lock()
	author := t.group.Author
	at := t.at
	pushes := t.group.equipment.pushes
	m.lock.Unlock()

	var p *historyReplay
	if author != nil {
		p, _ = m.replayHistory(ctx, *author, at, pushes) // a variable need not be recorded
	}

	m.lock.Lock()
	defer m.lock.Unlock()
	t.seeding = false
	accepted := t.Seeded
	t.Seeded = ctx.Err() == nil
	if p == nil || accepted {
		return
	}

	learned := p.value
	if t.isOutage() {
		learned = p.outage
	}
	if !learned.WasGood || learned.Age <= t.Age {
		return
	}
	learned.Bad.Length = max(learned.Bad.Length, t.Bad.Length)
	if t.Rhythm != nil && t.WasGood && t.Silence.Length < t.Age { // history may lack its latest report
		learned.Silence.Length = min(learned.Silence.Length, t.Silence.Length)
	}
	t.Value = learned
}

// SilenceIsUnnoticed reports whether a new limit on a variable would not learn that it has stopped.
// It takes no lock.
func (m *Monitor) SilenceIsUnnoticed(ctx context.Context, who access.Principal, at model.Address) bool {
	source, there := sourceOf(m.Tree, at.Path)
	if !there || !m.isPushed(&source, at) || chosenExpiry(&source) > 0 {
		return false
	}
	p, err := m.replayHistory(ctx, who, at, true)
	return err != nil || !p.value.KnowsRhythm()
}
