package simulated

import (
	"slices"
	"time"

	"banyan/internal/bacnet/wire"
)

// LogSize is the number of records in a full trend log, which then overwrites its oldest.
const LogSize = 10_000

// The result flags of ReadRange.
const (
	firstItem = 1 << iota
	lastItem
	moreItems
)

// datumTags has the choice of a record's datum for each application tag (clause 12.25.14).
var datumTags = map[byte]byte{
	wire.TagBool: 1, wire.TagReal: 2, wire.TagEnum: 3, wire.TagUnsigned: 4, wire.TagSigned: 5, wire.TagBits: 6, wire.TagNull: 7,
}

type record struct {
	at     time.Time // by the device's clock
	fields wire.List
}

// Logs says whose present value a trend log records, and how often. Device.Log makes the records.
func Logs(source wire.Object, interval time.Duration) Properties {
	return Properties{
		wire.LogDeviceObjectProperty: {wire.ID(source).In(0), wire.Enum(uint64(wire.PresentValue)).In(1)},
		wire.LogInterval:             {wire.Unsigned(uint64(interval.Milliseconds() / 10))},
	}
}

// Log appends a record with the device's time to a trend log. The datum is an application value with
// its status flags, or has the context tag of another choice, like wire.Real(3600).In(9) for a time change.
func (d *Device) Log(log wire.Object, datum wire.Element, statusFlags uint64) {
	var flags wire.Element
	if datum.Class == wire.Application {
		datum = datum.In(datumTags[datum.Tag])
		flags = wire.Bits(4, statusFlags).In(2)
	}

	d.withObject(log, func(o *object) {
		at := d.now().Truncate(10 * time.Millisecond)
		o.records = append(o.records, record{at, wire.List{wire.Group(0, wire.DateTime(at)...), wire.Group(1, datum), flags}})
		o.records = o.records[max(0, len(o.records)-LogSize):]
		o.set(recordCount, wire.Unsigned(uint64(len(o.records))))
		o.increment(totalRecordCount)
	})
}

// serveRange is ReadRange (clause 15.8), by time or sequence number. It answers in one APDU.
func (d *Device) serveRange(r Request) *wire.APDU {
	const overhead = ackHeader + 20

	o := d.objectAt(r.Args.Field(0))
	if o == nil {
		return r.Refuse(wire.ErrUnknownObject)
	}
	if wire.Property(number(r.Args.Field(1))) != wire.LogBuffer || !o.has(wire.LogBuffer) {
		return r.Refuse(errNotList)
	}

	oldest := int(number(o.first(totalRecordCount))) - len(o.records) + 1
	start, count := o.rangeOf(r.Args, oldest)
	if count == 0 {
		return r.Refuse(errParameter)
	}

	var items wire.List
	var sequence wire.Element
	taken, flags := o.take(start, count, d.answerSize(r)-overhead)
	for _, i := range taken {
		items = append(items, o.records[i].fields...)
		sequence = wire.Unsigned(uint64(oldest + taken[0])).In(6)
	}
	return r.Ack(r.Args.Field(0), r.Args.Field(1), wire.Bits(3, flags).In(3),
		wire.Unsigned(uint64(len(taken))).In(4), wire.Group(5, items...), sequence)
}

// rangeOf returns the index at which a range starts, and its count: negative to go back, 0 if invalid.
func (o *object) rangeOf(args wire.List, oldest int) (start int, count int64) {
	if bySequence := args.Field(6); present(bySequence) {
		count, _ = bySequence.List.At(1).Signed()
		return int(number(bySequence.List.At(0))) - oldest, count
	}

	byTime := args.Field(7).List
	reference, ok := byTime.DateTime()
	if !ok {
		return 0, 0
	}
	if count, _ = byTime.At(2).Signed(); count > 0 {
		return slices.IndexFunc(o.records, func(r record) bool { return r.at.After(reference) }), count
	}

	start = len(o.records) - 1
	for start >= 0 && !o.records[start].at.Before(reference) {
		start--
	}
	return start, count
}

// take returns the indexes of as much of a range as fits into space bytes, and the result flags.
func (o *object) take(start int, count int64, space int) (taken []int, flags uint64) {
	step := min(1, max(-1, count))
	for i := start; count != 0 && i >= 0 && i < len(o.records); i += int(step) {
		space -= len(wire.Encode(o.records[i].fields...))
		if space < 0 {
			flags |= moreItems
			break
		}

		taken = append(taken, i)
		count -= step
		if i == 0 {
			flags |= firstItem
		}
		if i == len(o.records)-1 {
			flags |= lastItem
		}
	}
	slices.Sort(taken)
	return taken, flags
}
