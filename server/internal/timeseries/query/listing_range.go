package query

import (
	"context"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
)

// endMargin exceeds the time between a series' last sample and the point that marks its end, in
// milliseconds. It also allows for a live value that lags behind its history.
const endMargin = int64(time.Hour / time.Millisecond)

// presence is whether a series has samples in the range of a listing.
type presence int

const (
	undecided presence = iota
	present
	absent
)

// eachInRange is eachLive without the pushed and scraped series that have no sample in the range. Other
// variables are listed while they exist, as are series whose owner does not answer.
func (l *listing) eachInRange(ctx context.Context, s *selector, visit func(*variable) bool) (foundAny bool, err error) {
	var open []*variable
	more := true
	foundAny = l.engine.eachLive(l.who, s, func(v *variable) bool {
		if p := l.byLiveValue(v); p == present {
			more = visit(v)
		} else if p == undecided {
			open = append(open, v)
		}
		return more
	})

	for part := range slices.Chunk(open, history.MaxAddresses) {
		if !more || err != nil {
			break
		}
		if l.addsNothing != nil {
			part = slices.DeleteFunc(part, l.addsNothing)
		}
		err = l.byHistory(ctx, part, func(v *variable) { more = more && visit(v) })
	}
	return foundAny, err
}

// byLiveValue decides the presence of a series from its live value, where that is enough.
func (l *listing) byLiveValue(v *variable) presence {
	pushed := v.kind == archive.KindReceived
	if !l.timed || v.metric == nil && !pushed {
		return present
	}

	reading, _ := l.engine.cfg.Tree.Read(v.address())
	newest := reading.Sample.Source.Std().UnixMilli()
	switch {
	case l.until <= max(l.from, 1):
		return absent
	case reading.Sample.Value.IsNone():
		return undecided
	case newest >= l.from && newest < l.until:
		return present
	case pushed && !v.mounted && newest < l.from-endMargin:
		return absent
	}
	return undecided
}

// byHistory visits the series that have samples in the range. It reads one point of each, and more only of
// those that ended near the start of the range.
func (l *listing) byHistory(ctx context.Context, all []*variable, visit func(*variable)) error {
	until := min(l.until, l.engine.cfg.Now().UnixMilli()+endMargin)
	if l.from >= until {
		return nil
	}

	var ended []*variable
	err := l.fetch(ctx, all, until-1, until, func(v *variable, page *history.Series) {
		if p := l.byLastPoint(v, page); p == present {
			visit(v)
		} else if p == undecided {
			ended = append(ended, v)
		}
	})
	if err != nil {
		return err
	}

	return l.fetch(ctx, ended, max(l.from, 1), until, func(v *variable, page *history.Series) {
		if page.Failure != "" || slices.ContainsFunc(page.Points, func(p archive.Point) bool { return l.includes(v, p) }) {
			visit(v)
		}
	})
}

// byLastPoint decides the presence of a series from its last point before the end of the range.
func (l *listing) byLastPoint(v *variable, page *history.Series) presence {
	onlyRollups := max(l.from, 0) < page.SamplesFrom
	switch {
	case page.Failure != "", !page.Recording, onlyRollups:
		return present
	case len(page.Points) == 0:
		return absent
	}

	switch last := page.Points[len(page.Points)-1]; {
	case l.includes(v, last), last.Time > l.from+endMargin:
		return present
	case last.Time <= l.from:
		return absent
	}
	return undecided
}

// includes reports whether a point is a sample of the range. A scraped value holds until the next point.
func (l *listing) includes(v *variable, p archive.Point) bool {
	return p.Usable() && (p.Time >= l.from || v.kind != archive.KindReceived)
}

// fetch visits the first page of each series.
func (l *listing) fetch(ctx context.Context, all []*variable, from, until int64, visit func(*variable, *history.Series)) error {
	for len(all) > 0 && ctx.Err() == nil {
		q := &history.Request{From: slices.Repeat([]int64{from}, len(all)), Until: until, Limit: history.MaxSamples, Silent: l.silent}
		q.Addresses = make([]model.Address, len(all))
		for i, v := range all {
			q.Addresses[i] = v.address()
		}
		pages, err := l.engine.cfg.History.Fetch(ctx, l.who, q)
		if err != nil {
			return err
		}

		var unread []*variable
		for i, v := range all {
			l.silent = l.silent || pages[i].Failure == history.TimedOut
			if failure := pages[i].Failure; failure != "" && failure != history.NotFound {
				l.unanswered[v.owner.Name] = true
			}
			if pages[i].Next == from && pages[i].Failure == "" {
				unread = append(unread, v)
			} else {
				visit(v, &pages[i])
			}
		}
		all = unread
	}
	return nil
}
