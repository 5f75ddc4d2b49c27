package access

import (
	"maps"
	"slices"
	"strings"

	"banyan/model"
)

// Predicate is an SQL WHERE condition that matches every visible row. If Exact is true, it matches
// no others. If not, each row must be checked again before it is counted or a limit is applied.
type Predicate struct {
	SQL   string // "1", "0" or an expression in parentheses, with ? for each argument
	Args  []any
	Exact bool
}

// Columns names the columns that a predicate reads. The names are not escaped, so they must never
// come from user input.
type Columns struct {
	Path string // TEXT NOT NULL with the default BINARY collation, as model.Path.String writes it
	Kind string // TEXT NOT NULL; empty if there is no kind
}

// Predicate returns an SQLite condition for what the principal may see. It does not filter the
// settings and variables that an export hides; the export's derived schema does that. It judges rows
// by path and kind alone, so it does not apply to the kinds that have a Subject.
func (d *Decider) Predicate(who Principal, columns Columns) Predicate {
	if policy := d.policyOf(&who); policy != nil {
		return policy.Predicate(columns, model.RightView)
	}
	var all []Predicate
	if grant := d.grantOf(&who); grant != nil {
		for _, s := range grant.Exports {
			all = append(all, s.Predicate(columns))
		}
	}
	return anyOf(all)
}

// Predicate returns a condition for the paths on which the policy gives at least need.
func (p *Policy) Predicate(columns Columns, need model.Right) Predicate {
	out := Predicate{Exact: true}
	var sql strings.Builder
	last, verdicts := "0", [...]string{"0", "1"}
	for i := range p.rules {
		r := &p.rules[i]
		verdict := verdicts[0]
		if r.right >= need {
			verdict = verdicts[1]
		}
		where := r.predicate(columns.Path)
		if where.SQL == "1" && where.Exact {
			last = verdict
			break // later rules are unreachable
		}
		out.Exact = out.Exact && where.Exact
		if !where.Exact && verdict == "0" {
			continue // an over-broad deny rule would drop visible rows
		}
		sql.WriteString(" WHEN " + where.SQL + " THEN " + verdict)
		out.Args = append(out.Args, where.Args...)
	}
	out.SQL = last
	if sql.Len() > 0 {
		out.SQL = "(CASE" + sql.String() + " ELSE " + last + " END)"
	}
	return out
}

// Predicate returns a condition for the selected contexts.
func (s *Selection) Predicate(columns Columns) Predicate {
	var all []Predicate
	for _, p := range s.parts {
		paths := make([]Predicate, len(p.matchers))
		for i := range p.matchers {
			paths[i] = p.matchers[i].predicate(columns.Path)
		}
		all = append(all, anyOf(paths))
		if len(p.kinds) > 0 {
			all = append(all, oneOf(columns.Kind, " IN ", p.kinds))
		}
		if len(p.except) > 0 {
			all = append(all, oneOf(columns.Kind, " NOT IN ", p.except))
		}
		if p.people != nil {
			all = append(all, p.people.outside(columns)...)
		}
	}
	return joined(all, " AND ", "1", "0")
}

// outside returns conditions for rows outside the area. A pattern that SQL cannot express exactly
// is skipped, so that no visible row is dropped.
func (a *area) outside(columns Columns) []Predicate {
	var all []Predicate
	for i := range a.matchers {
		inside := a.matchers[i].predicate(columns.Path)
		if inside.Exact {
			inside.SQL = "NOT " + inside.SQL
		} else {
			inside = Predicate{SQL: "1"}
		}
		all = append(all, inside)
	}
	if len(a.kinds) > 0 {
		all = append(all, oneOf(columns.Kind, " NOT IN ", a.kinds))
	}
	return all
}

// predicate translates the pattern to SQL. LIKE ignores case and GLOB's * matches slashes, so
// neither works alone. A subtree becomes a text range ('0' is the byte after '/'), and
// single-segment wildcards become a GLOB plus a count of slashes. Other patterns are reduced to
// their prefix, which is inexact. Segments cannot contain GLOB metacharacters.
func (m *matcher) predicate(column string) Predicate {
	switch {
	case len(m.tail) == 0:
		return Predicate{"(" + column + " = ?)", []any{m.pattern.String()}, true}
	case slices.Contains(m.tail, "**"):
		exact := m.isSubtree()
		if m.prefix == "" {
			return Predicate{SQL: "1", Exact: exact}
		}
		sql := "(" + column + " = ? OR (" + column + " > ? AND " + column + " < ?))"
		return Predicate{sql, []any{m.prefix, m.prefix + "/", m.prefix + "0"}, exact}
	}
	glob := m.pattern.String()
	sql := "(" + column + " > ? AND " + column + " < ? AND " + column + " GLOB ? AND length(" + column + ") - length(replace(" + column + ", '/', '')) = ?)"
	return Predicate{sql, []any{m.prefix + "/", m.prefix + "0", glob, strings.Count(glob, "/")}, true}
}

func oneOf(column, in string, names map[string]bool) Predicate {
	var args []any
	for _, name := range slices.Sorted(maps.Keys(names)) {
		args = append(args, name)
	}
	return Predicate{"(" + column + in + "(?" + strings.Repeat(", ?", len(args)-1) + "))", args, true}
}

func anyOf(all []Predicate) Predicate { return joined(all, " OR ", "0", "1") }

// joined combines predicates with operator. neutral is the operator's identity, which is also the
// result for an empty list. decided is the value that determines the result on its own.
func joined(all []Predicate, operator, neutral, decided string) Predicate {
	out := Predicate{Exact: true}
	var parts []string
	for _, p := range all {
		if p.SQL == decided && p.Exact {
			return p
		}
		out.Exact = out.Exact && p.Exact
		if p.SQL != neutral {
			parts = append(parts, p.SQL)
			out.Args = append(out.Args, p.Args...)
		}
	}
	switch len(parts) {
	case 0:
		out.SQL = neutral
	case 1:
		out.SQL = parts[0]
	default:
		out.SQL = "(" + strings.Join(parts, operator) + ")"
	}
	return out
}
