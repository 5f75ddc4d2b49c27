package consumer

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/quarantine"
	"banyan/model"
)

const (
	// MaxRecords is the maximum number of records in a batch, and so the maximum that can be repeated after
	// a node fails.
	MaxRecords = 2000

	// A batch ends with the record that reaches batchBytes. A log takes 8 MiB at once.
	batchBytes     = 2 << 20
	maxRecordBytes = 4 << 20
)

// Batch collects the events that are stored in one write. It is for one goroutine at a time.
type Batch struct {
	device *Device
	to     devices.EventRecorder
	json   func(string) ([]model.Event, error)
	single [1]model.Event

	events  []model.Event
	bytes   int
	counts  counts
	inDoubt bool

	undecodable *string // the source of the last record with text that could not be decoded, or nil
}

// NewBatch returns an empty batch.
func (d *Device) NewBatch(to devices.EventRecorder) *Batch {
	return &Batch{device: d, to: to, json: d.formats.JSON()}
}

// Add adds all events of a record. After an error it has added none, and the caller quarantines it.
func (b *Batch) Add(r *Record) error {
	events, err := b.decode(r)
	if err != nil {
		return err
	}

	b.counts[variableRecords]++
	if len(events) == 0 {
		b.counts[variableEmpty]++
	}
	for i := range events {
		b.append(&events[i])
	}
	return nil
}

// Quarantine adds a placeholder for undecodable records. where says how to find them at the broker.
func (b *Batch) Quarantine(where string, records int64, value []byte, why error) {
	b.counts[variableRecords] += records
	b.counts[variableQuarantined] += records

	e := quarantine.Event(where, value, why)
	e.Time = model.TimeOf(time.Now())
	b.append(&e)
}

// Gap adds a warning about records that the broker no longer has. lost is 0 if their number is unknown.
func (b *Batch) Gap(lost int64, format string, args ...any) {
	e := warning(eventGap, fmt.Sprintf(format, args...))
	if lost > 0 {
		e.Fields = []model.Argument{{Name: "lost", Value: model.Int64(lost)}}
		b.counts[variableLost] += lost
	} else {
		b.counts[variableGaps]++
	}
	b.append(e)
}

func warning(name, message string) *model.Event {
	return &model.Event{Time: model.TimeOf(time.Now()), Name: name, Severity: model.SeverityWarning, Message: strings.ToValidUTF8(message, "?")}
}

func (b *Batch) append(e *model.Event) {
	b.events = append(b.events, *e)
	b.bytes += e.Size()
}

// Full reports whether the batch must be stored before another record is added.
func (b *Batch) Full() bool {
	return b.counts[variableRecords] >= MaxRecords || b.bytes > batchBytes>>b.device.halvings.Load()
}

// Store writes the events, if any, atomically with a mark, and empties the batch. The mark is the driver's
// checkpoint, and is stored as JSON. After an error the stream must end, and resume from the stored mark.
func (b *Batch) Store(ctx context.Context, mark any) error {
	encoded, err := json.Marshal(mark)
	if err != nil {
		return err
	}
	ctx, cancel := Graceful(ctx)
	defer cancel()

	if err := b.to.Record(ctx, b.events, encoded); err != nil {
		kind := model.KindOf(err)
		if kind == model.KindInvalid { // processors have made the batch too large
			b.device.halvings.Add(1)
		}
		b.inDoubt = kind != model.KindInvalid && kind != model.KindExhausted
		return model.Errorf(model.KindExhausted, "events cannot be stored, and stay at the broker: %v", err)
	}

	b.device.count(b.counts)
	if b.undecodable != nil {
		devices.ReportUndecodable(b.to, *b.undecodable)
		b.undecodable = nil
	}
	clear(b.events)
	b.events = b.events[:0]
	b.bytes = 0
	b.counts = counts{}
	return nil
}

// InDoubt reports whether a failed Store may have had an effect, as when a cluster's leader changes.
func (b *Batch) InDoubt() bool { return b.inDoubt }

// LoadMark returns the mark of the last Store. A missing or unreadable one is the zero value, which
// must skip nothing.
func LoadMark[M any](ctx context.Context, from devices.EventRecorder) (M, error) {
	var mark, none M
	encoded, err := from.Mark(ctx)
	if err == nil && json.Unmarshal(encoded, &mark) == nil {
		return mark, nil
	}
	return none, err
}
