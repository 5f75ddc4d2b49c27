package archive

import (
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/tree"
)

// Aliases for the types of the subpackages that users of an archive need.
type (
	Coarse     = disk.Coarse
	Tail       = disk.Tail
	Bucket     = codec.Bucket
	Periods    = codec.Periods
	Key        = disk.Key
	Identity   = disk.Identity
	Point      = codec.Point
	Range      = disk.Range
	Result     = disk.Result
	Ended      = disk.Ended
	Revision   = disk.Revision
	UnitChange = disk.UnitChange
	UnitSince  = disk.UnitSince

	Declaration = disk.Declaration
)

// Aliases for the constants of the subpackages.
const (
	KindReceived = disk.KindReceived
	Hour         = codec.Hour
	Day          = codec.Day
	MaxText      = codec.MaxText
	GapStopped   = codec.GapStopped
	GapOverload  = codec.GapOverload
	GapStorage   = codec.GapStorage
	GapDisabled  = codec.GapDisabled
	GapTooLong   = codec.GapTooLong
	GapNoData    = codec.GapNoData
	GapNotCopied = codec.GapNotCopied
	GapNotLeader = codec.GapNotLeader
	GapFailover  = codec.GapFailover
	GapOtherUnit = codec.GapOtherUnit
	GapDeleted   = codec.GapDeleted
	GapLost      = codec.GapLost
	GapClock     = codec.GapClock
)

// EncodeBuckets is codec.EncodeBuckets.
func EncodeBuckets(buckets []Bucket) []byte { return codec.EncodeBuckets(buckets) }

// DecodeBuckets is codec.DecodeBuckets.
func DecodeBuckets(data []byte, limit int) ([]Bucket, error) { return codec.DecodeBuckets(data, limit) }

// EncodeRollups is codec.EncodeRollups.
func EncodeRollups(buckets []Bucket) []byte { return codec.EncodeRollups(buckets) }

// DecodeRollups is codec.DecodeRollups.
func DecodeRollups(data []byte, limit int) ([]Bucket, error) { return codec.DecodeRollups(data, limit) }

// EncodePoints is codec.EncodePoints.
func EncodePoints(t model.Type, points []Point) []byte { return codec.EncodePoints(t, points) }

// DecodePoints is codec.DecodePoints.
func DecodePoints(t model.Type, data []byte, limit int) ([]Point, error) {
	return codec.DecodePoints(t, data, limit)
}

// KeyOf is disk.KeyOf.
func KeyOf(c *tree.Context, v *model.Variable) Key { return disk.KeyOf(c, v) }

// Recordable is codec.Recordable.
func Recordable(t model.Type) bool { return codec.Recordable(t) }

// Numeric is codec.Numeric.
func Numeric(t model.Type) bool { return codec.Numeric(t) }

// PointOf is codec.PointOf.
func PointOf(at int64, value model.Value, quality model.Quality) Point {
	return codec.PointOf(at, value, quality)
}
