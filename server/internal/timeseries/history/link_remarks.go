package history

import (
	"slices"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/cadence"
	"banyan/server/internal/timeseries/history/archive/codec"
)

// encodeRemarks adds to an answer the information that the encoding of its samples cannot hold. In a
// series of integers, it moves the fractional values to a field of their own and leaves gaps for them.
func (s *Series) encodeRemarks(wire *linkv1.HistorySeries) {
	wire.Corrected = s.Corrected
	wire.SameTime = s.SameTime
	for _, h := range cadence.Bounded(s.Holes) {
		wire.Holes = append(wire.Holes, h.From, h.Until)
	}

	var fractions []archive.Point
	for i, p := range s.Points {
		if p.Float {
			fractions = append(fractions, p)
			s.Points[i] = archive.Point{Time: p.Time, Code: archive.GapOtherUnit}
		}
	}
	if fractions != nil {
		wire.Fractions = archive.EncodePoints(model.TypeFloat64, fractions)
	}
}

// decodeRemarks is the inverse of encodeRemarks. Call it once the samples are decoded.
func (s *Series) decodeRemarks(wire *linkv1.HistorySeries) error {
	s.Corrected = max(0, wire.GetCorrected())
	s.SameTime = min(max(0, wire.GetSameTime()), maxTime)
	if n := len(wire.GetHoles()); n%2 != 0 || n > 2*cadence.MaxHoles {
		return errBadAnswer
	}
	for pair := range slices.Chunk(wire.GetHoles(), 2) {
		if pair[0] < 0 || pair[1] < pair[0] {
			return errBadAnswer
		}
		s.Holes = append(s.Holes, cadence.Hole{From: min(pair[0], maxTime), Until: min(pair[1], maxTime)})
	}

	if len(wire.GetFractions()) == 0 || s.Type != model.TypeInt64 {
		return nil
	}
	fractions, err := archive.DecodePoints(model.TypeFloat64, wire.GetFractions(), len(s.Points))
	for _, p := range codec.Retype(fractions, model.TypeFloat64, s.Type) {
		if i := codec.FirstFrom(s.Points, p.Time); i < len(s.Points) && s.Points[i].Time == p.Time {
			s.Points[i] = p
		}
	}
	return err
}
