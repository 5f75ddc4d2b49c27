package history

import (
	"context"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/fill"
	"banyan/tree"
)

// Take stores the readings that a sender has handed to a device, and calls publish for their live
// values. See devices.Historian.
func (h *History) Take(c *tree.Context, readings []devices.Reading, publish func() uint64) (devices.Commit, error) {
	taken := make([]archive.Reading, 0, len(readings))
	for i := range readings {
		r := &readings[i]
		if key, p, ok := sampleFor(c, &r.Update); ok {
			taken = append(taken, archive.Reading{
				Key: key, Point: p, Source: r.Source, Timed: r.Timed, Hold: r.Hold.Milliseconds(), Claim: claimOf(c, r, p),
				Published: r.Standing != devices.Superseded, Current: r.Standing == devices.Current, Repeat: h.isRepeat(key, r, p),
			})
		}
	}
	commit, err := h.archive.Take(taken, publish)
	if commit == nil {
		return nil, err
	}
	return commit, err
}

// isRepeat reports whether a broker has only resent the newest reading. A reading with its own
// timestamp needs no such check, since the timestamp identifies it.
func (h *History) isRepeat(key archive.Key, r *devices.Reading, p archive.Point) bool {
	if !r.Retained || r.Timed || !p.Good() {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), askTimeout)
	defer cancel()
	same, _ := h.archive.IsNewest(ctx, key, p) // after an error it is stored as a new reading
	return same
}

// sampleFor converts an update to a key and a point. It returns false if the update cannot be recorded.
func sampleFor(c *tree.Context, u *devices.Update) (key archive.Key, p archive.Point, ok bool) {
	if u.Variable < 0 || u.Variable >= len(c.Schema.Variables) {
		return key, p, false
	}
	v := &c.Schema.Variables[u.Variable]
	if !archive.Recordable(v.Type) || !u.Value.IsNone() && u.Value.Type() != v.Type {
		return key, p, false
	}
	return archive.KeyOf(c, v), archive.PointOf(max(int64(u.Source)/1e6, 1), u.Value, u.Quality), true
}

// claimOf returns how a reading treats a stored sample with the same time.
func claimOf(c *tree.Context, r *devices.Reading, p archive.Point) fill.Claim {
	if !r.Timed || r.Origin == nil {
		return fill.Claim{}
	}
	claim := fill.Claim{Corrects: true, Redelivered: r.Origin.Redelivered, Source: r.Source}
	claim.Yields = !p.HasValue() || p.Silent() || r.Quality.Level == model.Bad
	claim.Nth, claim.Of = r.Origin.Count(c.ID, &r.Update)
	return claim
}

// WasReplaced implements devices.Corrector.
func (h *History) WasReplaced(c *tree.Context, u *devices.Update) bool {
	key, p, ok := sampleFor(c, u)
	if !ok {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), askTimeout)
	defer cancel()
	replaced, _ := h.archive.WasReplaced(ctx, key, p) // storing the reading will fail too, and say why
	return replaced
}
