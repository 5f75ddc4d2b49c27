package rules

import (
	"maps"
	"slices"
	"strings"

	"banyan/internal/ruleevent"
	"banyan/model"
)

// expire ends a group whose deadline has passed.
func (e *Engine) expire(r *activeRule, g *group) {
	r.drop(g)
	switch {
	case g.phase == waiting && r.Unless != "":
		g.last = g.due
		e.emit(r, g, ruleevent.Incident)
	case g.phase == found && g.count > g.reported:
		e.emit(r, g, ruleevent.Ended)
	}
}

// emit emits a finding for a group.
func (e *Engine) emit(r *activeRule, g *group, name string) {
	if name == ruleevent.Incident {
		r.Found++
	}
	r.number++
	e.findings = append(e.findings, r.finding(g, name, r.number))
	g.reported = g.count
}

// finding builds the event that reports a group. The group's key becomes fields, and its number of
// events becomes Count.
func (m *matcher) finding(g *group, name string, number uint64) model.Event {
	f := model.Event{
		Time: g.last, Context: m.ID, Name: name, Severity: m.Severity, Message: validUTF8(m.text(g)), Count: g.count, First: g.first, Last: g.last,
	}
	for i, value := range g.key {
		f.Fields = append(f.Fields, model.Argument{Name: m.parts[i].name, Value: model.String(validUTF8(value))})
	}
	f.Fields = append(f.Fields, model.Argument{Name: FieldFinding, Value: model.Int64(int64(number))})
	if g.depth > 0 {
		f.Fields = append(f.Fields, model.Argument{Name: FieldDepth, Value: model.Int64(int64(g.depth + 1))})
	}
	if m.Version != "" {
		f.Fields = append(f.Fields, model.Argument{Name: FieldVersion, Value: model.String(m.Version)})
	}
	if len(g.values) > 0 {
		f.Fields = append(f.Fields, model.Argument{Name: FieldDistinct, Value: model.String(validUTF8(g.distinctText()))})
	}
	if paths := m.pathsIn(g); len(paths) > 0 {
		f.Fields = append(f.Fields, model.Argument{Name: ruleevent.FieldPaths, Value: model.String(validUTF8(strings.Join(paths, ", ")))})
	}
	if name == ruleevent.Ended {
		f.Fields = append(f.Fields, model.Argument{Name: FieldTold, Value: model.Int64(int64(g.reported))})
	}
	if len(g.key) > 0 {
		f.Source = cutSource(validUTF8(g.key[0]))
	}
	return f
}

// pathsIn returns the paths of contexts that a group's finding shows, or shows texts of.
func (m *matcher) pathsIn(g *group) (paths []string) {
	for i, p := range m.parts {
		if p.attribute != "path" && p.attribute != "fields.context" { // a processor adds that field
			continue
		}
		if i < len(g.key) {
			paths = append(paths, g.key[i])
		} else {
			all := slices.Sorted(maps.Keys(g.values))
			paths = append(paths, all[:min(len(all), strings.Count(g.distinctText(), ",")+1)]...)
		}
	}
	for _, source := range g.sources {
		if !slices.Contains(paths, source) {
			paths = append(paths, source)
		}
	}
	return slices.DeleteFunc(paths, func(text string) bool { return !strings.HasPrefix(text, "/") })
}

// FieldFinding holds a finding's sequence number within its rule.
const FieldFinding = "finding"

// FieldVersion holds the revision of the rule that produced a finding.
const FieldVersion = "rule_revision"

// VersionOf returns the revision of the rule that produced a finding.
func VersionOf(finding *model.Event) string {
	for i := range finding.Fields {
		if finding.Fields[i].Name == FieldVersion {
			return finding.Fields[i].Value.Text()
		}
	}
	return ""
}

// FieldDistinct lists the distinct values that a rule counted.
const FieldDistinct = "distinct"

// FieldDepth, in a finding about other findings, is the number of rules between it and the original
// events. The limit maxDepth stops loops between rules.
const (
	FieldDepth = "depth"
	maxDepth   = 8
)

// depthOf returns 0 for an ordinary event, 1 for a finding about such events, and so on.
func depthOf(e *model.Event) int {
	if e.Name != ruleevent.Incident && e.Name != ruleevent.Ended && e.Name != ruleevent.Revoked {
		return 0
	}
	for i := range e.Fields {
		if e.Fields[i].Name == FieldDepth && e.Fields[i].Value.Type() == model.TypeInt64 {
			return int(min(max(e.Fields[i].Value.Int64(), 1), maxDepth))
		}
	}
	return 1
}

// IsAbout reports whether a field is metadata of a finding, rather than part of its group's key.
func IsAbout(field string) bool {
	switch field {
	case FieldFinding, FieldDepth, FieldDistinct, FieldTold, FieldVersion, FieldLate, FieldCorrects, ruleevent.FieldPaths:
		return true
	}
	return false
}

// validUTF8 removes invalid UTF-8, such as a character split by truncation.
func validUTF8(text string) string { return strings.ToValidUTF8(text, "") }

func cutSource(text string) string {
	return validUTF8(text[:min(len(text), model.MaxEventSource)])
}
