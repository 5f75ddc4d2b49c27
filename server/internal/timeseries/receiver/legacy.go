package receiver

import (
	"banyan/server/internal/timeseries/receiver/wire"
)

// legacySeries returns the series that release 0.2.0 stored for a key that is unknown, or nil.
func (x *index) legacySeries(key wire.Key) *series {
	if old := x.series[key.AsVariable()]; old != nil && old.legacy && key.HasASCIIName() {
		return old
	}
	return nil
}
