package eventlog

import (
	"context"
	"database/sql"
	"slices"

	"banyan/model"
)

// openCounted loads the stored cumulative counts and brings the local ones up to date.
func (l *Log) openCounted(ctx context.Context) (err error) {
	l.counted = map[model.EventSource]*countIndex{}
	w := l.active
	for _, s := range l.segments {
		if s.unreadable {
			continue
		}
		err := l.loadCounted(ctx, s)
		if s != w.segment && isUnreadable(err) {
			l.log.Warn("event counts are damaged; some lost events may be reported without severities", "file", s.file, "error", err)
			continue
		}
		if err != nil {
			return err
		}
	}
	w.counted = l.counted
	w.own, err = l.countUpTo(ctx, model.EventSource{Origin: l.node}, w.now.Number)
	return err
}

// publishCounted makes a committed transaction's counts visible. The caller holds covering.
func (l *Log) publishCounted(w *segmentWriter) {
	for _, source := range w.newCounts {
		l.countsOf(source.EventSource).put(source.cumulativeCount)
	}
	w.newCounts = w.newCounts[:0]
}

// loadCounted reads one segment's cumulative counts.
func (l *Log) loadCounted(ctx context.Context, s *segment) error {
	rows, err := s.db.QueryContext(ctx, "SELECT origin, ordinal, random, number, key, debug, info, notice, warning, error, critical FROM counted ORDER BY number")
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var origin sql.RawBytes
		var ordinal, random int64
		source := sourceCount{cumulativeCount: cumulativeCount{segment: s.ordinal}}
		c := &source.counts
		if err := rows.Scan(&origin, &ordinal, &random, &source.number, &source.key, &c[1], &c[2], &c[3], &c[4], &c[5], &c[6]); err != nil {
			return err
		}
		copy(source.Origin[:], origin)
		source.Epoch = model.Epoch{Ordinal: uint64(ordinal), Random: uint64(random)}
		l.countsOf(source.EventSource).put(source.cumulativeCount)
	}
	return rows.Err()
}

// noteCounted stores an entry within a transaction, or deletes it if its counts are unknown.
func (w *segmentWriter) noteCounted(source model.EventSource, to cumulativeCount) error {
	to.segment = w.ordinal
	w.newCounts = append(w.newCounts, sourceCount{source, to})
	if !to.known() {
		return w.session.Exec("DELETE FROM counted WHERE origin = ?1 AND ordinal = ?2 AND random = ?3 AND number = ?4",
			source.Origin[:], int64(source.Epoch.Ordinal), int64(source.Epoch.Random), to.number)
	}
	c := &to.counts
	return w.session.Exec(`INSERT OR REPLACE INTO counted (origin, ordinal, random, number, key, debug, info, notice, warning, error, critical)
		VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11)`,
		source.Origin[:], int64(source.Epoch.Ordinal), int64(source.Epoch.Random), to.number, int64(to.key), c[1], c[2], c[3], c[4], c[5], c[6])
}

// noteCountedOwn stores the cumulative counts of this node's own events.
func (w *segmentWriter) noteCountedOwn(own model.NodeID) error {
	now := cumulativeCount{number: w.now.Number, key: w.now.Key, counts: w.own}
	if !now.known() {
		return nil
	}
	return w.noteCounted(model.EventSource{Origin: own}, now)
}

// noteCountedPiece stores the counts that a peer gave for both ends of a new piece. began is the
// newest key before the piece. An entry between two adjacent pieces is deleted, except at multiples
// of CountedEvery.
func (w *segmentWriter) noteCountedPiece(p *Piece, began model.EventKey) error {
	for _, end := range []cumulativeCount{{number: p.First - 1, key: began, counts: p.Before}, {number: p.Last, key: w.now.Key, counts: p.Through}} {
		between := end.number%CountedEvery != 0 && !w.isEdge(p.EventSource, end.number)
		if between {
			end.counts = model.SeverityCounts{}
		}
		if between || end.known() {
			if err := w.noteCounted(p.EventSource, end); err != nil {
				return err
			}
		}
	}
	return nil
}

// isEdge reports whether a coverage range of another node, or an epoch of this one, starts or ends
// right after number, as the transaction sees it.
func (w *segmentWriter) isEdge(source model.EventSource, number uint64) bool {
	if source.Epoch.IsZero() {
		return slices.ContainsFunc(w.epochs, func(b model.Begin) bool { return b.First == number+1 })
	}
	edge := false
	w.coveredSets(source, func(_ int64, set numberSet) { edge = edge || set.has(number) != set.has(number+1) })
	return edge
}

// carryOverCounts carries over the entries of a dropped segment that are still at an edge.
func (w *segmentWriter) carryOverCounts(dropped uint64) error {
	for source, all := range w.counted {
		for _, c := range all.stored {
			if c.segment == dropped && w.isEdge(source, c.number) {
				if err := w.noteCounted(source, c); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// forgetCounted forgets the entries of a dropped segment.
func (l *Log) forgetCounted(dropped uint64) {
	for source, all := range l.counted {
		all.stored = slices.DeleteFunc(all.stored, func(c cumulativeCount) bool { return c.segment == dropped })
		if len(all.stored) == 0 {
			delete(l.counted, source)
		}
	}
}
