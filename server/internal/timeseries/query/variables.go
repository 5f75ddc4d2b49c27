package query

import (
	"path"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// Variables selects variables by a pattern of paths, and a name that may contain *.
type Variables struct {
	Pattern model.Pattern
	Name    string
}

// ParseVariables reads PATTERN:NAME.
func ParseVariables(text string) (Variables, error) {
	at, name, _ := strings.Cut(strings.TrimSpace(text), ":")
	pattern, err := model.ParsePattern(at)
	if err == nil && model.CheckName(strings.ReplaceAll(name, "*", "x")) != nil {
		err = model.Errorf(model.KindInvalid, "%.200q names no variable: write it like /devices/*:power", text)
	}
	return Variables{pattern, name}, err
}

// Matches reports whether a variable is selected.
func (v Variables) Matches(at model.Address) bool {
	named, _ := path.Match(v.Name, at.Name) // names have no special characters but *
	return named && v.Pattern.Matches(at.Path)
}

// Each visits the selected variables that a principal may see. visit must not call the tree.
func (v Variables) Each(t controller.View, d *access.Decider, who access.Principal, visit func(*tree.Context, *model.Variable)) {
	t.Walk(v.Pattern.Prefix(), v.Pattern.MayMatchBelow, func(c *tree.Context) bool {
		if len(c.Schema.Variables) == 0 || !v.Pattern.Matches(c.Path) {
			return true
		}
		for i := range c.Schema.Variables {
			declared := &c.Schema.Variables[i]
			entity := access.Entity{Path: c.Path, Kind: c.Schema.Kind, Sort: model.EntryVariable, Name: declared.Name}
			if named, _ := path.Match(v.Name, declared.Name); named && d.Decide(access.Question{Principal: who, Entity: entity, Need: model.RightView}).Allowed {
				visit(c, declared)
			}
		}
		return true
	})
}
