package eventlog

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/binary"

	"banyan/model"
)

// A filtered copy receives only some events of a range. Its numbers are therefore recorded under a
// choice, the hash of the filters, rather than under a severity. If the filters change, so does the
// choice, and the range is fetched again.

// Wish is the filter that selects which events of other nodes are copied here.
type Wish struct {
	Least model.Severity // minimum severity
	Where string         // a condition that the events must also meet; empty for none
}

// choice hashes the filters that select an offer's events under this wish: those already applied to
// the offer, and the wish itself. Events received under one choice say nothing about what another
// would have selected.
func (w Wish) choice(source *model.CountedRange) uint64 {
	if source.Choice == 0 && w.Where == "" {
		return 0
	}
	sum := sha256.Sum256(append(binary.BigEndian.AppendUint64([]byte{byte(max(w.Least, source.Least))}, source.Choice), w.Where...))
	return binary.BigEndian.Uint64(sum[:])>>2 | 1<<61 // large, since it shares a column with the other coverage sets
}

// lost returns the numbers that were lost without anything having arrived.
func (c *coverage) lost() numberSet {
	if len(c.known[numbersLost]) == 0 {
		return nil
	}
	return c.known[numbersLost].without(c.from(model.SeverityCritical)).without(c.anyChosen())
}

// anyChosen returns the numbers that arrived under any choice.
func (c *coverage) anyChosen() (any numberSet) {
	for _, set := range c.chosen {
		any = any.with(set)
	}
	return any
}

// choiceMultiplier is for hashing several set IDs into one choice. It is odd, so different IDs stay
// different, and large, so combinations of small ones rarely collide.
const choiceMultiplier = 0x9e3779b97f4a7c15

// offerChosen returns offers for the ranges that arrived only through filters, leaving out the
// numbers in excluded. A range covered by several choices, or also by a severity, gets a new
// combined choice, so that a consumer holding only the first fetches the rest.
func (c *coverage) offerChosen(source model.EventSource, minSeverity model.Severity, excluded numberSet) (offers []model.EventRange) {
	type part struct {
		choice  uint64
		numbers numberSet
	}
	parts := []part{{0, c.anyChosen().without(excluded)}}
	c.sets(func(setID int64, set numberSet) {
		if setID == numbersLost || setID == numbersDropped {
			return
		}
		var finer []part
		for _, p := range parts {
			out := p.numbers.without(set)
			for _, f := range []part{{p.choice, out}, {p.choice ^ uint64(setID)*choiceMultiplier, p.numbers.without(out)}} {
				if len(f.numbers) > 0 {
					finer = append(finer, f)
				}
			}
		}
		parts = finer
	})
	for _, p := range parts {
		for _, s := range p.numbers {
			offers = append(offers, model.EventRange{EventSource: source, First: s.first, Last: s.last, Least: minSeverity, Choice: p.choice})
		}
	}
	return offers
}

// maxChoices limits the choices tracked per source. A consumer that holds numbers under a merged
// choice fetches them again.
const maxChoices = 64

// numbersMixed is the set of numbers that arrived under choices no longer tracked separately.
const numbersMixed = numbersDropped + 1

// limitChoices merges the oldest choice into numbersMixed if a new one would exceed maxChoices.
func (w *segmentWriter) limitChoices(source model.EventSource, setID int64) error {
	var old int64
	var oldest numberSet
	count, there := 0, false
	w.coveredSets(source, func(other int64, set numberSet) {
		if other == setID {
			there = true
		}
		if other > numbersMixed && len(set) > 0 {
			count++
			if old == 0 || set[0].first < oldest[0].first {
				old, oldest = other, set
			}
		}
	})
	if there || count < maxChoices {
		return nil
	}

	for _, s := range oldest {
		if err := w.cover(source, numbersMixed, s.first, s.last); err != nil {
			return err
		}
	}
	w.changedSets[coverageKey{source, old}] = nil
	return w.session.Exec("DELETE FROM covered WHERE origin = ?1 AND ordinal = ?2 AND random = ?3 AND what = ?4", source.Origin[:], int64(source.Epoch.Ordinal), int64(source.Epoch.Random), old)
}

// coveredSets visits a source's coverage sets as the transaction sees them.
func (w *segmentWriter) coveredSets(source model.EventSource, do func(setID int64, set numberSet)) {
	if c := w.covered[source]; c != nil {
		c.sets(func(setID int64, set numberSet) {
			if _, fresh := w.changedSets[coverageKey{source, setID}]; !fresh {
				do(setID, set)
			}
		})
	}
	for key, set := range w.changedSets {
		if key.EventSource == source {
			do(key.setID, set)
		}
	}
}

// storedByFilter returns the numbers in a piece whose events already arrived through a filter, or nil
// if there are none. Coverage does not record which those are, so it reads the rows.
func (w *segmentWriter) storedByFilter(l *Log, p *Piece) (map[uint64]bool, error) {
	var before numberSet
	w.coveredSets(p.EventSource, func(setID int64, set numberSet) {
		if setID > numbersDropped {
			before = before.with(set.within(p.First, p.Last))
		}
	})
	if len(before) == 0 || len(p.Events) == 0 {
		return nil, nil //nolint:nilnil // as said above
	}
	here := map[uint64]bool{}
	for _, s := range l.runsOfRange(p.EventRange) {
		err := s.numbers(context.Background(), p.First, p.Last, here)
		if s.segment != w.segment && isUnreadable(err) {
			l.log.Warn("a segment of the event log is damaged; its unreadable events are stored again", "file", s.file, "error", err)
			s.numbersAroundDamage(context.Background(), p.First, p.Last, here)
			err = nil
		}
		if err != nil {
			return nil, err
		}
	}
	return here, w.numbersWritten(l, p, here)
}

// numbers collects a run's numbers between first and last.
func (s *segmentRun) numbers(ctx context.Context, first, last uint64, found map[uint64]bool) (err error) {
	from := s.from
	if first > s.first+seekFrom {
		if from, err = s.seek(ctx, first); err != nil {
			return err
		}
	}
	if !s.lockRows() {
		return s.compactedNumbers(ctx, from, false, first, last, found)
	}
	defer s.mu.RUnlock()
	rows, err := s.db.QueryContext(ctx, "SELECT number FROM events WHERE key >= ?1 AND key <= ?2 ORDER BY key LIMIT ?3", int64(from), int64(s.to), last-s.first+1)
	if err != nil {
		return err
	}
	defer rows.Close()
	for number := uint64(0); number < last && rows.Next(); {
		if err := rows.Scan(&number); err != nil {
			return err
		}
		found[number] = true
	}
	return rows.Err()
}

// numbersAroundDamage is numbers for a damaged run: it reads from both ends up to the damage.
func (s *segmentRun) numbersAroundDamage(ctx context.Context, first, last uint64, found map[uint64]bool) {
	if !s.lockRows() {
		_ = s.compactedNumbers(ctx, s.from, false, first, last, found) // expected to fail at the damage
		_ = s.compactedNumbers(ctx, s.from, true, first, last, found)
		return
	}
	defer s.mu.RUnlock()
	for _, order := range []string{"ASC", "DESC"} {
		_ = s.numbersUntilDamage(ctx, order, first, last, found) // expected to fail at the damage
	}
}

// numbersUntilDamage collects the numbers between first and last, reading the run in the SQL order
// ASC or DESC until it has passed them or a read fails.
func (s *segmentRun) numbersUntilDamage(ctx context.Context, order string, first, last uint64, found map[uint64]bool) error {
	rows, err := s.db.QueryContext(ctx, "SELECT number FROM events WHERE key >= ?1 AND key <= ?2 ORDER BY key "+order, int64(s.from), int64(s.to))
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var number uint64
		if err := rows.Scan(&number); err != nil {
			return err
		}
		aboveRange := order == "ASC" && number > last
		belowRange := order == "DESC" && number < first
		if aboveRange || belowRange {
			return nil
		}
		if number >= first && number <= last {
			found[number] = true
		}
	}
	return rows.Err()
}

// numbersWritten collects the numbers that this transaction has written.
func (w *segmentWriter) numbersWritten(l *Log, p *Piece, found map[uint64]bool) error {
	if err := w.insert(); err != nil {
		return err
	}
	w.rows, w.arena = w.rows[:0], w.arena[:0]
	for i := range w.changed {
		r := &w.changed[i]
		if r.source() != p.EventSource {
			continue
		}
		if err := w.session.Query(func(rows *sql.Rows) error {
			var number uint64
			err := rows.Scan(&number)
			found[number] = true
			return err
		}, "SELECT number FROM events WHERE key > ?1 AND key >= ?2 AND key <= ?3", int64(l.Last()), int64(r.from), int64(r.to)); err != nil {
			return err
		}
	}
	return nil
}
