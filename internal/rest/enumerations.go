package rest

import (
	"banyan/model"

	"github.com/danielgtaylor/huma/v2"
)

// Enumerations, each defined once in the OpenAPI document.
type (
	Quality   string
	TypeName  string
	RightName string
	KindName  string

	SeverityName string
)

// enumeration registers a string enum schema once, and returns a reference to it.
func enumeration(r huma.Registry, name, description string, words ...any) *huma.Schema {
	if _, exists := r.Map()[name]; !exists {
		s := &huma.Schema{Type: huma.TypeString, Description: description, Enum: words}
		s.PrecomputeMessages()
		r.Map()[name] = s
	}
	return &huma.Schema{Ref: "#/components/schemas/" + name}
}

// Schema implements huma.SchemaProvider.
func (Quality) Schema(r huma.Registry) *huma.Schema {
	return enumeration(r, "Quality", "How far a value can be trusted. Values behind a link that is down are uncertain.",
		model.Good.String(), model.Uncertain.String(), model.Bad.String())
}

// Schema implements huma.SchemaProvider.
func (TypeName) Schema(r huma.Registry) *huma.Schema {
	return enumeration(r, "Type", "The type of a value; none if there is no value.", typeNames(model.TypeNone, model.TypeTable)...)
}

// Schema implements huma.SchemaProvider.
func (RightName) Schema(r huma.Registry) *huma.Schema {
	var names []any
	for right := model.RightNone; right <= model.RightAdminister; right++ {
		names = append(names, right.String())
	}
	return enumeration(r, "Right", "An access right. Each includes those before it.", names...)
}

// Schema implements huma.SchemaProvider.
func (KindName) Schema(r huma.Registry) *huma.Schema {
	var names []any
	for kind := model.KindInternal; kind <= model.KindUnknownFate; kind++ {
		names = append(names, kind.String())
	}
	return enumeration(r, "ProblemKind", "The stable error kind, the same in all of the node's APIs. Absent and hidden resources give identical not-found errors.", names...)
}

// Schema implements huma.SchemaProvider.
func (SeverityName) Schema(r huma.Registry) *huma.Schema {
	var names []any
	for severity := model.SeverityDebug; severity <= model.SeverityCritical; severity++ {
		names = append(names, severity.String())
	}
	return enumeration(r, "Severity", "The severity of an event, from lowest to highest.", names...)
}
