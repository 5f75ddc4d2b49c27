package mapping

import (
	"slices"
	"sync"

	"banyan/devices/profiles"
	"banyan/model"
)

// Completeness says what a device always sends in full. A value that is missing from that is withdrawn,
// which means that it is marked as unsupported.
type Completeness uint8

const (
	completeNone     Completeness = iota // it may report by exception
	completeLists                        // a list has all its entries, and a batch all its series
	completeMessages                     // a message has all its points
)

// CheckComplete reads the key complete of a profile.
func CheckComplete(source *profiles.Source, text string) Completeness {
	switch text {
	case "", "none":
	case "lists":
		return completeLists
	case "messages":
		return completeMessages
	default:
		source.Fault("complete", "write none, lists or messages", "complete cannot be %.80q", text)
	}
	return completeNone
}

// SplitProfiled is Split for the points of a profile. If a batch of series was read completely, its newest
// record also withdraws the points that are missing from the batch. An empty batch gets a placeholder record
// for that purpose.
func (f Format) SplitProfiled(c *Content, stamp *Point, now model.Time) ([]*Content, error) {
	records, err := f.Split(c, stamp)
	if err != nil || !f.hasSeries() {
		return records, err
	}
	if len(records) == 0 {
		records = []*Content{{Series: &Series{}, parsed: true, placeholder: true}}
		relate(records)
	}

	records[0].siblings.newest = sync.OnceValue(func() *Content { return newestOf(records, stamp, now) })
	return records, nil
}

// newestOf returns the record with the latest valid time, or nil.
func newestOf(records []*Content, stamp *Point, now model.Time) (newest *Content) {
	var latest model.Time
	for _, record := range records {
		if w, err := (When{At: now}).In(record, stamp, now); err == nil && w.At >= latest {
			newest = record
			latest = w.At
		}
	}
	return newest
}

// hasLeftBatch reports whether c is the record that withdraws a point which its batch lacks.
func (p *Point) hasLeftBatch(c *Content) bool {
	isWhole := c.siblings != nil && c.siblings.newest != nil
	isExpected := p.series != nil && p.Complete != completeNone
	if !isWhole || !isExpected || c.siblings.newest() != c {
		return false
	}

	return !slices.ContainsFunc(c.siblings.records, func(other *Content) bool {
		return p.series.selects(other.Series) && (p.Complete == completeLists || p.locate(other) != omitted)
	})
}
