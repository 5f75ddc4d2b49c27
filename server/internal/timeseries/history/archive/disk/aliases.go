package disk

import "banyan/server/internal/timeseries/history/archive/codec"

// Aliases for the rows of blocks, and for the periods of rollups.
type (
	Point   = codec.Point
	Bucket  = codec.Bucket
	Periods = codec.Periods
)

// The lengths of stored rollups, in milliseconds.
const (
	Hour = codec.Hour
	Day  = codec.Day
)
