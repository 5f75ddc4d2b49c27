package store

import (
	"context"
	"database/sql"
	"slices"

	"banyan/model"
)

// AuditQuery selects rows of the audit log. Empty fields match everything.
type AuditQuery struct {
	After, Before uint64     // row numbers, both exclusive
	Since, Until  model.Time // row times; Until is exclusive
	Who           string     // exact text or user name: "alice" also finds "alice@hq, as told by north"
	Operation     string
	Path          model.Path // only rows for this path and the paths below it
	Outcome       string     // prefix of the outcome: "refused", "failed"
	Limit         int        // 1 to MaxAuditRows
	Oldest        bool       // return the first matching rows instead of the last
}

// MaxAuditRows is the maximum number of rows per query.
const MaxAuditRows = 1_000

const auditColumns = "seq, time, epoch, revision, who, origin, operation, path, name, what, decision, outcome, request, hash"

// Audit returns matching rows, newest last. more reports that older matches exist, or newer ones if
// q.Oldest is set.
func (s *Store) Audit(ctx context.Context, q AuditQuery) (found []AuditRow, more bool, err error) {
	if q.Limit < 1 || q.Limit > MaxAuditRows {
		return nil, false, model.Errorf(model.KindInvalid, "1 to %d rows can be read at once", MaxAuditRows)
	}
	where := "seq > ?1 AND (?2 = 0 OR seq < ?2)"
	arguments := []any{q.After, q.Before}
	and := func(condition string, values ...any) {
		where += " AND " + condition
		arguments = append(arguments, values...)
	}
	if q.Since != 0 {
		and("time >= ?", int64(q.Since))
	}
	if q.Until != 0 {
		and("time < ?", int64(q.Until))
	}
	if q.Who != "" {
		and("(who = ? OR substr(who, 1, ?) = ?)", q.Who, len(q.Who)+1, q.Who+"@")
	}
	if q.Operation != "" {
		and("operation = ?", q.Operation)
	}
	if q.Outcome != "" {
		and("substr(outcome, 1, ?) = ?", len(q.Outcome), q.Outcome)
	}
	if !q.Path.IsRoot() {
		from, to := pathBounds(q.Path)
		and("(path = ? OR path > ? AND path < ?)", q.Path.String(), from, to)
	}

	order := " ORDER BY seq DESC LIMIT ?"
	if q.Oldest {
		order = " ORDER BY seq LIMIT ?"
	}
	arguments = append(arguments, q.Limit+1)
	found, err = s.auditRows(ctx, "SELECT "+auditColumns+" FROM audit WHERE "+where+order, arguments...)
	if more = len(found) > q.Limit; more {
		found = found[:q.Limit]
	}
	if !q.Oldest {
		slices.Reverse(found)
	}
	return found, more, err
}

func (s *Store) auditRows(ctx context.Context, query string, arguments ...any) (found []AuditRow, err error) {
	err = s.eachAuditRow(ctx, func(r *AuditRow) bool {
		found = append(found, *r)
		return true
	}, query, arguments...)
	return found, err
}

// eachAuditRow calls visit for each row of a query until it returns false. The row is reused.
func (s *Store) eachAuditRow(ctx context.Context, visit func(*AuditRow) bool, query string, arguments ...any) error {
	rows, err := s.reader.QueryContext(ctx, query, arguments...)
	if err != nil {
		return err
	}
	defer rows.Close()
	chains := s.published.Load()
	var r AuditRow
	var at, epoch int64
	var request, hash sql.RawBytes
	for rows.Next() {
		r = AuditRow{}
		err := rows.Scan(&r.Seq, &at, &epoch, &r.Revision.Number, &r.Who, &r.From, &r.Operation, &r.Path, &r.Name, &r.What, &r.Decision, &r.Outcome, &request, &hash)
		if err != nil {
			return err
		}
		r.Time = model.Time(at)
		r.Revision.Epoch = chains.epochOf(uint64(epoch))
		if len(request) == len(r.Request) {
			copy(r.Request[:], request)
		}
		if len(hash) == len(r.Hash) { // a damaged hash stays zero, and matches nothing
			copy(r.Hash[:], hash)
		}
		if !visit(&r) {
			break
		}
	}
	return rows.Err()
}

// AuditReport is the result of verifying the audit log.
type AuditReport struct {
	First, Last uint64    // numbers of the first and last rows checked
	Head        AuditHead // the last valid row
	Broken      uint64    // the row where the chain breaks; 0 if it is intact
	Problem     string    // what is wrong with that row
}

// verifyChunk is how many rows one query reads. The WAL can be checkpointed between chunks.
const verifyChunk = 5_000

// VerifyAudit checks the hash chain from its start, or from the last trim, and reports where it
// breaks. remembered is a head stored elsewhere, or zero. Without one, a log that was truncated
// together with its counter, or entirely rewritten, looks intact. An error means that the log could
// not be read; a broken chain is not an error.
func (s *Store) VerifyAudit(ctx context.Context, remembered AuditHead) (AuditReport, error) {
	for {
		report, again, err := s.verifyAudit(ctx, remembered)
		if err != nil || !again {
			return report, err
		}
	}
}

// verifyAudit makes one pass; again means that rows were trimmed meanwhile.
func (s *Store) verifyAudit(ctx context.Context, remembered AuditHead) (report AuditReport, again bool, err error) {
	before, err := s.auditEnds(ctx)
	if err != nil {
		return report, false, err
	}
	v := auditVerifier{report: AuditReport{First: before.trimmed.Seq + 1}, last: before.trimmed, remembered: remembered}
	if v.last.Seq == 0 {
		v.last.Hash = beginAudit(s.cfg.Node)
	}

	for full := true; full && v.report.Broken == 0; {
		read := 0
		err := s.eachAuditRow(ctx, func(r *AuditRow) bool {
			read++
			v.verifyRow(r)
			return v.report.Broken == 0
		}, "SELECT "+auditColumns+" FROM audit WHERE seq > ?1 ORDER BY seq LIMIT ?2", v.last.Seq, verifyChunk)
		if err != nil {
			return v.report, false, err
		}
		full = read == verifyChunk
	}

	// A row and its counter are written in one commit, so the counters now cover every row read
	// above.
	after, err := s.auditEnds(ctx)
	if err != nil {
		return report, false, err
	}
	v.verifyEnds(before, after)
	if v.report.Broken != 0 && after.trimmed.Seq > before.trimmed.Seq {
		return v.report, true, nil
	}
	v.report.Head, v.report.Last = v.last, v.last.Seq
	return v.report, false, nil
}

// auditEnds reads the ends of the chain from the file.
func (s *Store) auditEnds(ctx context.Context) (auditEnds, error) {
	var ends auditEnds
	var head, trimmed []byte
	row := s.reader.QueryRowContext(ctx, "SELECT audit, audit_hash, audit_trimmed, audit_trimmed_hash FROM counters WHERE key = 1")
	err := row.Scan(&ends.head.Seq, &head, &ends.trimmed.Seq, &trimmed)
	copy(ends.head.Hash[:], head)
	copy(ends.trimmed.Hash[:], trimmed)
	return ends, err
}

// auditVerifier follows the chain row by row.
type auditVerifier struct {
	report     AuditReport
	last       AuditHead // the last valid row
	trim       string    // text of the last trim row
	remembered AuditHead
}

func (v *auditVerifier) broken(seq uint64, problem string) {
	if v.report.Broken == 0 {
		v.report.Broken, v.report.Problem = seq, problem
	}
}

func (v *auditVerifier) verifyRow(r *AuditRow) {
	want := r.hashAfter(v.last.Hash)
	switch {
	case r.Seq != v.last.Seq+1:
		v.broken(v.last.Seq+1, "the row is missing")
	case want != r.Hash:
		v.broken(r.Seq, "the row, or one before it, was changed after it was written")
	case v.remembered.Seq == r.Seq && v.remembered.Hash != r.Hash:
		v.broken(r.Seq, "the row does not match the given head: the log was rewritten, or restored from a copy")
	default:
		v.last = AuditHead{r.Seq, r.Hash}
		if r.Operation == OperationTrim {
			v.trim = r.What
		}
	}
}

// verifyEnds checks what the rows alone cannot show: that the first and last rows match the counters read
// before and after the pass.
func (v *auditVerifier) verifyEnds(before, after auditEnds) {
	trimmed := v.trim == trimText(before.trimmed) || v.trim == trimText(after.trimmed)
	for _, ends := range []auditEnds{before, after} {
		if v.last.Seq == ends.head.Seq && v.last.Seq > 0 && v.last.Hash != ends.head.Hash {
			v.broken(v.last.Seq, "the last row is not the one that was written last")
		}
	}
	switch {
	case v.last.Seq < before.head.Seq:
		v.broken(v.last.Seq+1, "the rows from here to the end are missing")
	case v.last.Seq > after.head.Seq:
		v.broken(after.head.Seq+1, "the row was not written by the node")
	case before.trimmed.Seq > 0 && !trimmed:
		v.broken(v.report.First, "rows before this one are missing, and no row says that they were trimmed")
	case v.remembered.Seq > v.last.Seq:
		v.broken(v.last.Seq+1, "the given head is beyond the last row: the log was truncated, or restored from a copy")
	}
}

// AuditBefore returns the number of the last row in the initial run of rows older than before,
// looking at no more than limit rows. It returns 0 if the first row is not that old.
func (s *Store) AuditBefore(ctx context.Context, before model.Time, limit int) (uint64, error) {
	var last uint64
	// The range of old rows ends before the first newer row or, if there is none, at the last row
	// examined.
	err := s.reader.QueryRowContext(ctx, `WITH first AS (SELECT seq, time FROM audit ORDER BY seq LIMIT ?2)
		SELECT coalesce((SELECT min(seq) - 1 FROM first WHERE time >= ?1), (SELECT max(seq) FROM first), 0)`, int64(before), limit).Scan(&last)
	if err != nil || last <= s.AuditTrimmed().Seq {
		return 0, err
	}
	return last, nil
}
