package changes

import (
	"context"
	"strings"

	"banyan/access"
	"banyan/internal/batchid"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/store"
)

// Replaced returns, for each row of the audit log, what its change has replaced, as far as the log of
// changes has it and the reader may see it.
func (s *Service) Replaced(ctx context.Context, who access.Principal, rows []store.AuditRow) ([]string, error) {
	type target struct {
		time     model.Time
		op, path string
	}
	indexes, times := map[target][]int{}, map[model.Time]bool{}
	for i := range rows {
		if r := &rows[i]; r.Outcome == audit.OutcomeDone && (r.Operation == opSet || r.Operation == opRemove) {
			at := target{r.Time, r.Operation, r.Path}
			indexes[at] = append(indexes[at], i)
			times[r.Time] = true
		}
	}

	texts, v := make([]string, len(rows)), s.viewerFor(who)
	if len(times) == 0 {
		return texts, nil
	}
	err := s.scan(ctx, func(at slot) bool { return times[at.time] }, func(c *change) {
		for _, i := range indexes[target{c.at.time, c.Op, c.Path.String()}] {
			isAnother := c.record.Source == batchid.Single && c.record.Batch != batchOf(access.Person{}, rows[i].Request, c.at.time)
			if r, visible := v.rowOf(c); visible && !isAnother && !c.TooLarge {
				texts[i] = oldText(s.shorten(r, audit.MostShown), rows[i].Name)
			}
		}
	})
	return texts, err
}

// oldText formats old values as the audit log formats new ones. named is the setting that the audit row
// names, if any.
func oldText(r row, named string) string {
	var parts []string
	if r.Op == opRemove {
		parts = append(parts, "kind "+r.Kind)
	}
	for _, it := range r.Items {
		text := it.Old.String()
		switch {
		case it.Old.IsNone() && it.Truncated:
			text = "…"
		case it.Old.IsNone():
			text = "default"
		case it.Secret:
			text = "set"
		}
		if it.field == (field{Name: named}) {
			return audit.Text(text)
		}
		parts = append(parts, it.title()+"="+text)
	}
	return audit.Text(strings.Join(parts, " "))
}

// title names a field for users.
func (f field) title() string {
	switch f.Sort {
	case "", sortVariable, sortFunction:
		return f.Name
	case sortTag:
		return "tag " + f.Name
	}
	return f.Sort
}
