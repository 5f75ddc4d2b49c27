package archive

import (
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// retyped returns the in-memory series that the same variable has under the other numeric type
// (integer or float), or nil. Each type has its own buffer, and both go into the same blocks.
// mu is held.
func (a *Archive) retyped(key Key) *series {
	if other, ok := key.Retyped(); ok {
		return a.inMemory(other)
	}
	return nil
}

// storedWith returns the series whose buffers must be stored together with that of s, so that their
// units stay in order. The series of the current type comes last, and its key is the one that is
// stored in the row. mu is held.
func (a *Archive) storedWith(s *series) []*series {
	other := a.retyped(s.key.unpack())
	if other == nil || s.displaced {
		return []*series{s}
	}
	if v := disk.VariableOf(a.cfg.Tree, s.key.unpack()); v != nil && v.Type != s.key.Type {
		return []*series{s, other}
	}
	return []*series{other, s}
}

// widened returns the addition as floats if it has fractions that its type cannot encode.
func (add *Addition) widened() *Addition {
	t, points := codec.Widen(add.Key.Type, add.Points)
	if t == add.Key.Type {
		return add
	}
	wide := *add
	wide.Key, wide.Points = new(*add.Key), points
	wide.Key.Type = t
	return &wide
}
