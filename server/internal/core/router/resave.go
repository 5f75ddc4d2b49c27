package router

import (
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// Resave returns the edit that saves a definition again as it is, which makes the caller its author.
func Resave(kinds controller.Kinds, c *tree.Context) Edit {
	edit := Edit{Op: controller.OpSet, Path: c.Path, Expected: c.Version}
	implied := kinds[c.Schema.Kind].Implied
	for i, value := range c.Settings {
		declared := &c.Schema.Settings[i]
		given := !value.IsNone() && !declared.Secret && !declared.Local
		if given && (implied == nil || !implied(c, declared.Name)) {
			edit.Settings = append(edit.Settings, model.Argument{Name: declared.Name, Value: value})
		}
	}
	return edit
}
