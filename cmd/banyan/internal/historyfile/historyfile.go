// Package historyfile reads past values from the CSV and .xlsx files that spreadsheets and historians
// write, and divides them into requests. It does not send them. It returns what a file means or an
// error: where a file is ambiguous, the error names the line and the flag that settles it.
package historyfile

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"
)

// The maximum number of samples in a request, and its approximate maximum size.
const (
	maxSamples = 20_000
	maxBytes   = 2 << 20
)

// None is the name of a column that is not to be looked for.
const None = "none"

// Options has the variable, and what a file may leave open. The fields are named as the flags are,
// and an empty one is found out from the file.
type Options struct {
	Variable, VariableUnit string
	Type                   model.Type

	Sheet, Encoding                              string
	Column, TimeColumn, QualityColumn, TagColumn string // a name, or a number from 1
	Tag, Unit                                    string
	Zone                                         *time.Location // UTC if nil
	DateOrder                                    string         // dmy, mdy or ymd
	DateSystem                                   string         // 1900 or 1904
	RepeatedHour                                 string         // first, second or both
	Decimal                                      string         // point or comma
	QualityCodes                                 string         // da or ua
	Empty                                        string         // gap or skip
	Duplicates                                   string         // first or last
}

// File is the content of a file for one variable.
type File struct {
	Samples []Sample // in the order of time
	Notes   []string // how the file was read
}

// Sample is one row of a file.
type Sample struct {
	at   time.Time
	line int
	Wire *apiv1.HistorySample
}

// reader holds a file while it is read.
type reader struct {
	Options
	File
	table     *model.Sheet
	unitRow   []model.Cell   // below the header, if there is one
	fractions bool           // the times of day are fractions of a day
	titles    []string       // the lines above the header
	rows      [][]model.Cell // those of the variable

	// The indexes of columns, or -1. A clock and an offset complete the column of times.
	time, clock, offset, value, quality, unit, tag int

	flags []int // the columns that stand in for one of qualities
}

func refuse(format string, args ...any) error {
	return model.Errorf(model.KindInvalid, format, args...)
}

func refuseRow(row []model.Cell, format string, args ...any) error {
	return refuse("line %d: "+format, append([]any{row[0].Line}, args...)...)
}

func (r *reader) note(text string) {
	if !slices.Contains(r.Notes, text) {
		r.Notes = append(r.Notes, text)
	}
}

// Parse reads the samples of one variable.
func Parse(source []byte, o Options) (*File, error) {
	r := &reader{Options: o}
	if err := r.open(source); err != nil {
		return nil, err
	}
	for _, step := range []func() error{r.findTimes, r.findValues, r.selectTag, r.leaveOutEmpty, r.readSamples, r.settleDuplicates} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return &r.File, nil
}

func (r *reader) readSamples() error {
	times, err := r.readTimes()
	if err != nil {
		return err
	}
	if err := r.chooseCodes(); err != nil {
		return err
	}
	now := time.Now()
	for i, row := range r.rows {
		if times[i].IsZero() {
			continue
		}
		if times[i].UnixMilli() < 1 || times[i].After(now) {
			return refuseRow(row, "%.40q is %s, which is not between 1970 and now: check --zone and --date-order", r.timeText(row), times[i].UTC().Format(time.RFC3339))
		}
		wire := &apiv1.HistorySample{Time: times[i].UTC().Format(time.RFC3339Nano)}
		if wire.Quality, wire.Reason, err = r.readQuality(row); err != nil {
			return err
		}
		value, err := r.readValue(row, wire)
		if err != nil {
			return err
		}
		var decoded any
		if err = json.Unmarshal(value.JSON(), &decoded); err == nil {
			wire.Value, err = structpb.NewValue(decoded)
		}
		if err != nil {
			return refuseRow(row, "%w", err)
		}
		r.Samples = append(r.Samples, Sample{times[i].Truncate(time.Millisecond), row[0].Line, wire})
	}
	if len(r.Samples) == 0 {
		return refuse("the file has no samples")
	}
	slices.SortStableFunc(r.Samples, func(a, b Sample) int { return a.at.Compare(b.at) })
	return nil
}

// settleDuplicates refuses two different samples of one millisecond, unless it is told which counts.
func (r *reader) settleDuplicates() error {
	kept := r.Samples[:1]
	for _, s := range r.Samples[1:] {
		switch last := &kept[len(kept)-1]; {
		case !s.at.Equal(last.at), proto.Equal(s.Wire, last.Wire): // the node skips a repeat, and counts it
			kept = append(kept, s)
		case r.Duplicates == "":
			return refuse("line %d: it has the time of line %d, and another value or quality. If they are different variables, give --tag-column and --tag; "+
				"otherwise choose with --duplicates first or last", s.line, last.line)
		default:
			r.note("Of rows with the same time, the " + r.Duplicates + " counts.")
			if r.Duplicates == "last" {
				for len(kept) > 0 && kept[len(kept)-1].at.Equal(s.at) {
					kept = kept[:len(kept)-1]
				}
				kept = append(kept, s)
			}
		}
	}
	r.Samples = kept
	return nil
}

// DefaultHold is three times the median interval between samples, so that one or two missing samples
// make no gap.
func DefaultHold(samples []Sample) time.Duration {
	var distances []time.Duration
	for i := 1; i < len(samples); i++ {
		if d := samples[i].at.Sub(samples[i-1].at); d >= time.Millisecond {
			distances = append(distances, d)
		}
	}
	if len(distances) == 0 {
		return 15 * time.Minute
	}
	slices.Sort(distances)
	return 3 * distances[len(distances)/2]
}

// FirstBatch returns how many samples go into the next request. It ends with a full hour where it
// can: the rollup of an hour whose samples have expired is written once.
func FirstBatch(samples []Sample) int {
	hour, size := 0, 0
	for i, s := range samples {
		if i > 0 && !s.at.Truncate(time.Hour).Equal(samples[i-1].at.Truncate(time.Hour)) {
			hour = i
		}
		if size += 64 + len(s.Wire.GetValue().GetStringValue()); i == maxSamples || i > 0 && size > maxBytes {
			return cmp.Or(hour, i)
		}
	}
	return len(samples)
}

// ParseTime reads RFC 3339 and its usual variants. zone applies where the text has none.
func ParseTime(text string, zone *time.Location) (time.Time, bool) {
	if len(text) > len(time.DateOnly) && text[len(time.DateOnly)] == ' ' {
		text = text[:len(time.DateOnly)] + "T" + text[len(time.DateOnly)+1:]
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07"} {
		if t, err := time.ParseInLocation(layout, text, zone); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}
