package eventrecorder

import (
	"regexp"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/store"
)

// pathArgument finds NAME=/PATH in the summary of an action.
var pathArgument = regexp.MustCompile(`\b\w+=/\S*`)

// splitReferences moves the references in an action's summary into fields named what_NAME. The
// viewers of a context see its actions, and only a typed reference is hidden from those who may not
// see its target.
func splitReferences(schema *model.Schema, row *store.Audit) (what string, references []model.Argument) {
	take := func(name, text string) string {
		if !isReference(schema, row.Name, name) {
			return text
		}
		field := "what_" + name
		repeated := slices.ContainsFunc(references, func(a model.Argument) bool { return a.Name == field }) // inside a text
		if to, err := model.ParseText(model.TypeRef, text); err == nil && !repeated && model.CheckName(field) == nil {
			references = append(references, model.Argument{Name: field, Value: to})
		}
		return "(path)"
	}

	if strings.HasPrefix(row.What, "/") { // the value of a single setting
		what = take(row.Name, row.What)
		return what, references
	}
	what = pathArgument.ReplaceAllStringFunc(row.What, func(pair string) string {
		name, text, _ := strings.Cut(pair, "=")
		return name + "=" + take(name, text)
	})
	return what, references
}

// isReference reports whether a parameter of a function, or else a setting, is a reference.
func isReference(schema *model.Schema, function, name string) bool {
	if i := schema.FunctionIndex(function); i >= 0 {
		for _, p := range schema.Functions[i].Parameters {
			if p.Name == name {
				return p.Type == model.TypeRef
			}
		}
	}
	i := schema.SettingIndex(name)
	return i >= 0 && schema.Settings[i].Type == model.TypeRef
}

// FieldValue returns the value of an event's field for a reader. The events of users' actions that were
// stored before secrets were recognized may quote one.
func FieldValue(e *model.KeptEvent, field *model.Argument) model.Value {
	if e.Name != EventAct || field.Name != "what" || field.Value.Type() != model.TypeString {
		return field.Value
	}
	name := ""
	if at := slices.IndexFunc(e.Fields, func(f model.Argument) bool { return f.Name == "name" }); at >= 0 {
		name = e.Fields[at].Value.Text()
	}
	return model.String(audit.WithoutSecrets(name, field.Value.Text()))
}

// WithoutSecrets returns an event whose fields are as FieldValue gives them. It does not change e.
func WithoutSecrets(e *model.KeptEvent) *model.KeptEvent {
	if e.Name != EventAct {
		return e
	}
	masked := *e
	masked.Fields = slices.Clone(e.Fields)
	for i := range e.Fields {
		masked.Fields[i].Value = FieldValue(e, &e.Fields[i])
	}
	return &masked
}
