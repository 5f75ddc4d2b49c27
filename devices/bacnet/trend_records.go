package bacnet

import (
	"context"
	"errors"
	"fmt"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// record is an entry of a trend log, with its time converted to the node's clock.
type record struct {
	at    time.Time
	value wire.Element // Absent if the entry says that logging has stopped or failed
	flags uint64
}

// datumTags maps the choices of a log record that are values to their data types.
var datumTags = map[byte]byte{1: wire.TagBool, 2: wire.TagReal, 3: wire.TagEnum, 4: wire.TagUnsigned, 5: wire.TagSigned}

// The other choices of a log record that the driver handles.
const (
	datumTimeChange = 9
	datumAny        = 10
)

var (
	errTooMany     = fmt.Errorf("it has more than %d records in that time", maxRecords)
	errClockWasSet = errors.New("the device's clock was changed in that time")
)

// records returns a log's records within a gap, in order. With an error, it returns those read so far.
func (s *session) records(ctx context.Context, log wire.Object, g gap, until time.Time) (all []record, err error) {
	const header, recordSize, moreItems = 30, 24, 1 << 2
	count := max((s.APDU()-header)/recordSize, 1)

	for after := g.From.Std(); len(all) < maxRecords; after = all[len(all)-1].at {
		byTime := append(wire.DateTime(after.UTC().Add(g.Clock.Offset)), wire.Signed(int64(count)))
		page := s.Request(ctx, wire.ReadRange, client.Ref{Object: log, Property: wire.LogBuffer}.With(wire.Group(7, byTime...))...)
		if page.Err != nil {
			return all, page.Err
		}

		before := len(all)
		entries := page.Value.Field(5).List.Split(0)
		for _, entry := range entries {
			r, err := recordOf(entry, g.Clock)
			switch {
			case err != nil:
				return all, err
			case !r.at.Before(until):
				return all, nil
			case r.at.After(after):
				all = append(all, r)
				after = r.at
			}
		}

		flags, _ := page.Value.Field(3).Bits()
		if len(all) == before || len(entries) < count && flags&moreItems == 0 {
			return all, nil
		}
	}
	return all, errTooMany
}

func recordOf(entry wire.List, c clock) (record, error) {
	local, ok := entry.Field(0).List.DateTime()
	if !ok {
		return record{}, wire.ErrMalformed
	}
	r := record{at: local.Add(-c.Offset)}
	r.flags, _ = entry.Field(2).Bits()

	datum := entry.Field(1).List.At(0)
	switch tag, isValue := datumTags[datum.Tag]; {
	case isValue:
		r.value = datum.As(tag)
	case datum.IsField(datumAny):
		r.value = datum.List.At(0)
	case datum.IsField(datumTimeChange):
		if seconds, _ := datum.Float(); max(seconds, -seconds) > maxClockChange.Seconds() {
			return r, errClockWasSet
		}
	}
	return r, nil
}

// readings converts records for history, and counts those that have a value. Each holds until the next
// record, but not across a time in which records are missing.
func (l *logSource) readings(records []record) (readings []devices.Reading, count int64) {
	for i, r := range records {
		value, wrong := l.desc.valueOf(r.value)
		if value.IsNone() {
			continue
		}

		// The device may have been without power after its last record.
		hold := time.Second
		if i+1 < len(records) && records[i+1].value.Class != wire.Absent {
			hold += records[i+1].at.Sub(r.at)
		}
		if l.interval > 0 {
			hold = l.interval * 3 / 2
		}

		b := batch{layout: l.layout, now: model.TimeOf(r.at)}
		quality := health{flags: r.flags}.quality(l.desc.role).Worse(wrong.quality)
		b.add(objectValue, value, quality)
		b.add(objectText, model.String(l.desc.format(value)), quality)
		for _, u := range b.updates {
			readings = append(readings, devices.Reading{Update: u, Standing: devices.Superseded, Timed: true, Hold: hold})
		}
		count++
	}
	return readings, count
}
