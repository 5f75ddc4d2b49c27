package prometheus

import (
	"bytes"
	"cmp"
	"context"
	"hash/maphash"
	"math"
	"slices"
	"strconv"

	"banyan/internal/text/charset"
	"banyan/model"
)

// layout is the digest of a scrape in the text format without its values and timestamps. Scrapes
// with the same layout have the same metadata, and the same series in the same order, so only the
// first needs parsing, grouping and placing. The zero value stands for a scrape that has no layout.
type layout [2]uint64

// layoutSeeds are random, so that a target cannot choose two texts with the same digest.
var layoutSeeds = [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}

// measurement is the part of a sample that changes between scrapes.
type measurement struct {
	value float64
	at    model.Time // 0 where the sample has no timestamp
}

// split separates the body into its layout, which it returns, and b.values. It gives up on anything
// unusual, which is left to the parser to accept or refuse.
func (b *buffers) split() layout {
	b.text = slices.Grow(b.text[:0], b.body.Len()+1)
	b.values = b.values[:0]
	for line := range bytes.Lines(charset.WithoutMark(b.body.Bytes())) {
		if line = trimLine(line); len(line) > 0 && line[0] != '#' {
			end := endOfSeries(line)
			m, valid := parseMeasurement(line[end:])
			if !valid || end == 0 {
				return layout{}
			}
			b.values = append(b.values, m)
			line = line[:end]
		}
		b.text = append(append(b.text, line...), '\n')
	}
	return layout{maphash.Bytes(layoutSeeds[0], b.text), maphash.Bytes(layoutSeeds[1], b.text)}
}

// trimLine removes blanks and line breaks from both ends, faster than bytes.Trim.
func trimLine(line []byte) []byte {
	for len(line) > 0 && isSpace[line[len(line)-1]] {
		line = line[:len(line)-1]
	}
	for len(line) > 0 && isSpace[line[0]] {
		line = line[1:]
	}
	return line
}

var (
	isSpace  = byteSet(" \t\r\n")
	isInName = byteSet("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_:")
	// Go also reads hexadecimal numbers and underscores, which the text format does not have.
	isInValue = byteSet("0123456789.eE+-NaInf")
)

func byteSet(members string) (set [256]bool) {
	for _, c := range []byte(members) {
		set[c] = true
	}
	return set
}

// span returns how many leading bytes of text are in a set.
func span(text []byte, set *[256]bool) (n int) {
	for n < len(text) && set[text[n]] {
		n++
	}
	return n
}

// endOfSeries returns the length of a sample's name and labels.
func endOfSeries(line []byte) int {
	if brace := bytes.LastIndexByte(line, '}'); brace >= 0 {
		return brace + 1
	}
	return span(line, &isInName)
}

// parseMeasurement reads " VALUE" or " VALUE TIMESTAMP".
func parseMeasurement(text []byte) (m measurement, valid bool) {
	if len(text) == 0 || text[0] != ' ' {
		return m, false
	}

	text = bytes.TrimLeft(text, " ")
	end := span(text, &isInValue)
	value, err := strconv.ParseFloat(string(text[:end]), 64)
	if err != nil || end == len(text) {
		return measurement{value: value}, err == nil
	}

	milliseconds, err := strconv.ParseUint(string(text[end+1:]), 10, 63)
	return measurement{value, timestamp(int64(milliseconds))}, err == nil && text[end] == ' '
}

// timestamp converts a sample's timestamp to a time that is not 0.
func timestamp(milliseconds int64) model.Time {
	return model.Time(min(max(milliseconds, 1), math.MaxInt64/1_000_000) * 1_000_000)
}

// position is the index of a sample in its scrape, or absent.
type position int32

const absent position = -1

func (p position) in(values []measurement) float64 {
	if p == absent {
		return math.NaN()
	}
	return values[p].value
}

// positions says which samples of a layout have the numbers of a series.
type positions struct{ at, value, sum position }

// load takes the numbers of a series from a scrape: of a sample that has repeats, the newest.
func (s *series) load(shape metricShape, values []measurement, again repeats) {
	s.at = again.newest(s.from.at, values).at
	s.value = again.newest(s.from.value, values).value
	s.sum = again.newest(s.from.sum, values).value
	for i := range s.steps {
		s.steps[i].value = again.newest(s.steps[i].from, values).value
	}

	if shape == shapeHistogram && len(s.steps) > 0 && math.IsNaN(s.value) {
		s.value = s.steps[len(s.steps)-1].value // the bucket +Inf stands in for a missing count
	}
}

// remember keeps the parts of a published scrape that the next one can reuse if it has the same layout.
func (d *device) remember(all *scraped) {
	unsettled := d.series != nil && d.series.unsettled
	if all.layout != (layout{}) && !unsettled {
		d.last = &scraped{layout: all.layout, repeated: true, found: cmp.Or(all.sent, all).found, series: all.series, kept: all.kept, dropped: all.dropped}
	}
}

// decode turns the body into a scrape, which is valid until the buffers are used again.
func (d *device) decode(ctx context.Context, b *buffers, contentType string) (*scraped, error) {
	var current layout
	if isText(contentType) {
		err := largeScrapes.withReservation(ctx, int64(b.body.Len()), func() error {
			if err := largeScrapes.need(b.body.Len() - cap(b.text)); err != nil {
				return err
			}
			current = b.split()
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	if d.last != nil && d.last.layout == current {
		all := *d.last
		all.values = b.values
		return &all, nil
	}

	var all *scraped
	err := largeScrapes.withReservation(ctx, memoryToParse(b.body.Bytes(), contentType), func() (err error) {
		all, err = d.decodeChanged(b, contentType, current)
		return err
	})
	return all, err
}

// decodeChanged is decode for a body whose layout is not that of the last one.
func (d *device) decodeChanged(b *buffers, contentType string, current layout) (*scraped, error) {
	e, err := parse(b.body.Bytes(), contentType)
	if err != nil {
		return nil, err
	}
	all, err := d.group(e)
	if err != nil {
		return nil, err
	}
	if e.linewise && len(e.values) == len(b.values) { // split and the parser found the same samples
		all.layout = current
	}

	for _, id := range all.identities {
		if _, known := slices.BinarySearch(d.known, id); !known {
			all.added++
		}
	}
	d.known = all.identities
	d.last = nil
	return all, nil
}

// group relabels the samples and sorts them into families. A profile still reads them as they were
// sent, so that dropping a series to save space does not break a check.
func (d *device) group(e *exposition) (*scraped, error) {
	if d.target.honor {
		e.target = d.target
	}
	if len(d.target.rules) == 0 {
		return e.group()
	}

	relabeled, err := d.target.relabel(e)
	if err != nil {
		return nil, err
	}
	all, err := relabeled.group()
	if err != nil {
		return nil, err
	}
	if d.points != nil || d.mayDetect(all) {
		all.sent, err = e.group()
	}
	return all, err
}
