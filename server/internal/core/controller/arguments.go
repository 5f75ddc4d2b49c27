package controller

import (
	"context"
	"strings"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/internal/invalid"
	"banyan/model"
)

// Arguments holds a call's arguments by name.
type Arguments map[string]model.Value

// Text returns a string argument with white space trimmed, or fallback if that leaves it empty.
func (g Arguments) Text(name, fallback string) string {
	if text := strings.TrimSpace(g[name].Text()); text != "" {
		return text
	}
	return fallback
}

// ArgumentsOf indexes arguments by name.
func ArgumentsOf(arguments []model.Argument) Arguments {
	g := make(Arguments, len(arguments))
	for _, a := range arguments {
		g[a.Name] = a.Value
	}
	return g
}

// SplitList splits text at commas, trims white space and drops empty items.
func SplitList(text string) []string {
	var names []string
	for name := range strings.SplitSeq(text, ",") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// InstantOrNone converts a time to a value. The zero time gives the empty value.
func InstantOrNone(t model.Time) model.Value {
	if t == 0 {
		return model.Value{}
	}
	return model.Instant(t)
}

// FindingsTable encodes the findings of `banyan doctor` as a table.
func FindingsTable(found []doctor.Finding) model.Value {
	t := &model.Table{Columns: []model.Column{
		{Name: "check", Type: model.TypeString}, {Name: "state", Type: model.TypeString}, {Name: "detail", Type: model.TypeString}, {Name: "remedy", Type: model.TypeString},
	}}
	for _, f := range found {
		t.Rows = append(t.Rows, []model.Value{model.String(f.Check), model.String(string(f.State)), model.String(f.Detail), model.String(f.Remedy)})
	}
	return model.TableValue(t)
}

// SystemCall implements a function of /system. Each module declares its functions in a list, which
// the system module adds to the node's schema and maps to these calls by name.
type SystemCall func(ctx context.Context, by access.Principal, given Arguments) ([]model.Argument, error)

// ParsePatterns reads the value of a setting that lists path patterns, separated by commas.
func ParsePatterns(setting, list string) ([]model.Pattern, error) {
	var patterns []model.Pattern
	for _, item := range SplitList(list) {
		pattern, err := model.ParsePattern(item)
		if err != nil {
			return nil, invalid.Setting(setting, "write patterns like /devices/* or /sites/**", "at character %d: %v", strings.Index(list, item)+1, err)
		}
		patterns = append(patterns, pattern)
	}
	return patterns, nil
}
