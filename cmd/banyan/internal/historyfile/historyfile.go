// Package historyfile reads past values from the CSV and .xlsx files that spreadsheets and
// historians write, and divides them into requests. It does not send them. It never guesses: where
// a file is ambiguous, the error names the lines and the flags that resolve all that it can see.
package historyfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/internal/invalid"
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

// None, given as the name of a column, turns off the detection of that column.
const None = "none"

// Options describe the target variable and the format of the file. The fields are named after the
// command's flags. An empty field is detected from the file.
type Options struct {
	Variable, VariableUnit string
	Type                   model.Type

	Sheet, Encoding                              string
	Column, TimeColumn, QualityColumn, TagColumn string // a name, or a number from 1
	Tag, Unit                                    string
	Zone                                         *time.Location // needed for times without one, unless the file says UTC
	DateOrder                                    string         // dmy, mdy or ymd
	DateSystem                                   string         // 1900 or 1904
	RepeatedHour                                 string         // first, second or both
	Decimal                                      string         // point or comma
	QualityCodes                                 string         // da or ua
	Empty                                        string         // gap or skip
	Duplicates                                   string         // first or last
	At                                           string         // start or end, of a row's interval

	Statuses map[string]string      // the qualities of statuses that are not known
	Ignore   []string               // columns to leave out
	Lines    struct{ From, To int } // zero for all
}

// File is the content of a file for one variable.
type File struct {
	Samples []Sample // sorted by time
	Notes   []string // how the file was read

	onChange bool // it has a row only where the value has changed
}

// Sample is one row of a file.
type Sample struct {
	at   time.Time
	line int
	Wire *apiv1.HistorySample
}

// reader holds the state of one Parse call.
type reader struct {
	Options
	File
	table      *model.Sheet
	unitRow    []model.Cell // below the header, if there is one
	fractions  bool         // the times of day are fractions of a day, such as 0.25 for 06:00
	isWorkbook bool
	unfolded   bool           // the file has a row for each day
	titles     [][]model.Cell // the lines above the header
	rows       [][]model.Cell // the rows that belong to the variable

	// The index of the column with each role, or -1. The column time has dates or timestamps; clock
	// (the time of day) and offset (the time zone) complete it.
	time, clock, offset, value, quality, unit, factor, tag int

	start, end moment // of a row's interval
	key        int    // the column by whose times the table was found
	flags      []int  // columns of yes and no, such as "estimated"
	ignored    []int

	contents    map[int]content   // by column
	levels      map[string]string // the quality of each status in words
	firstUnit   string
	unitIsGiven bool // by --unit

	// questions are what only the user can settle. Reading goes on with a guess, to find the others too.
	questions                 []error
	zoneUnknown, orderUnknown bool
}

func (r *reader) ask(question error) { r.questions = append(r.questions, question) }

func invalidRow(row []model.Cell, format string, args ...any) error {
	return invalid.Input("", "line %d: "+format, append([]any{row[0].Line}, args...)...)
}

func (r *reader) note(text string) {
	if !slices.Contains(r.Notes, text) {
		r.Notes = append(r.Notes, text)
	}
}

// Parse reads the samples of one variable.
func Parse(source []byte, o Options) (*File, error) {
	r := &reader{
		Options: o, time: -1, clock: -1, offset: -1, value: -1, quality: -1, unit: -1, factor: -1, tag: -1,
		start: noMoment, end: noMoment, levels: map[string]string{}, contents: map[int]content{},
	}
	maps.Copy(r.levels, o.Statuses)
	for _, step := range []func() error{
		func() error { return r.open(source) }, r.assignFlags, r.findValue, r.findTimes, r.findQuality, r.selectTag, r.findUnit, r.findFactor, r.noteColumns,
		r.dropEmptyRows, r.checkStatuses, r.checkErrorCodes, r.readSamples, r.resolveDuplicates,
	} {
		if err := step(); err != nil {
			r.ask(err)
			break
		}
	}
	if len(r.questions) > 0 {
		return nil, invalid.Input("", "%w", errors.Join(r.questions...))
	}
	r.onChange = r.isNamed(r.time, []string{"lastchanged"})
	return &r.File, nil
}

func (r *reader) readSamples() error {
	times, err := r.readTimes()
	if err != nil {
		return err
	}
	if err := r.detectCodeStandard(); err != nil {
		return err
	}
	now := time.Now()
	for i, row := range r.rows {
		if times[i].IsZero() {
			continue
		}
		isGuess := r.zoneUnknown || r.orderUnknown
		if times[i].UnixMilli() < 1 || times[i].After(now) && !isGuess {
			return invalidRow(row, "%.40q is %s, which is not between 1970 and now: check --zone and --date-order", r.timeText(row), times[i].UTC().Format(time.RFC3339))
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
			return invalidRow(row, "%w", err)
		}
		r.Samples = append(r.Samples, Sample{times[i].Truncate(time.Millisecond), row[0].Line, wire})
	}
	if len(r.Samples) == 0 {
		return invalid.Input("", "the file has no samples")
	}
	slices.SortStableFunc(r.Samples, func(a, b Sample) int { return a.at.Compare(b.at) })
	return nil
}

// resolveDuplicates rejects two different samples with the same millisecond, unless --duplicates
// says which one to keep.
func (r *reader) resolveDuplicates() error {
	unique := r.Samples[:1]
	mayRepeatHour := false
	first := r.timeText(r.rows[0])
	hasOnlyDates := isTime(first) && !strings.Contains(first, ":")
	for _, s := range r.Samples[1:] {
		last := &unique[len(unique)-1]
		oneIsGap := s.Wire.GetQuality() == gap || last.Wire.GetQuality() == gap
		switch {
		case !s.at.Equal(last.at), proto.Equal(s.Wire, last.Wire): // the node skips and counts an exact repeat
			unique = append(unique, s)
		case r.zoneUnknown && s.at.Weekday() == time.Sunday && s.at.Hour() < 4:
			if !mayRepeatHour {
				r.ask(invalid.Input("", "line %d: its time is listed twice, as when the clocks go back: if the order of the rows does not settle that, add --repeated-hour both", s.line))
			}
			mayRepeatHour = true
		case r.Duplicates == "" && oneIsGap && r.Empty == "":
			return invalid.Input("", "line %d: it has the time of line %d, and only one of them has a value: give --empty skip, or --duplicates first or last", s.line, last.line)
		case r.Duplicates == "" && hasOnlyDates:
			return invalid.Input("", "line %d: it has the date of line %d, and no time of day. If a column has the hour, write it like 01:00. If they are different variables, "+
				"give --tag-column and --tag; otherwise choose with --duplicates first or last", s.line, last.line)
		case r.Duplicates == "":
			return invalid.Input("", "line %d: it has the time of line %d, and another value or quality. If they are different variables, give --tag-column and --tag; "+
				"otherwise choose with --duplicates first or last", s.line, last.line)
		default:
			r.note("Of rows with the same time, the " + r.Duplicates + " counts.")
			if r.Duplicates == "last" {
				for len(unique) > 0 && unique[len(unique)-1].at.Equal(s.at) {
					unique = unique[:len(unique)-1]
				}
				unique = append(unique, s)
			}
		}
	}
	r.Samples = unique
	return nil
}

// DefaultHold is three times the median interval between samples, so that one or two missing samples
// make no gap. In a file of changes it is the longest interval.
func (f *File) DefaultHold() time.Duration {
	samples := f.Samples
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
	if f.onChange {
		return distances[len(distances)-1]
	}
	return 3 * distances[len(distances)/2]
}

// FirstBatch returns how many samples go into the next request. The batch ends at an hour boundary
// if possible, because the rollup of an hour whose samples have expired is written only once.
func FirstBatch(samples []Sample) int {
	hour, size := 0, 0
	for i, s := range samples {
		if i > 0 && !s.at.Truncate(time.Hour).Equal(samples[i-1].at.Truncate(time.Hour)) {
			hour = i
		}
		size += 64 + len(s.Wire.GetValue().GetStringValue())
		if i == maxSamples || i > 0 && size > maxBytes {
			return cmp.Or(hour, i)
		}
	}
	return len(samples)
}
