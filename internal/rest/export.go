package rest

import (
	"context"
	"encoding/json"
	"net/http"
	"reflect"
	"time"

	"banyan/proto/apiv1"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"google.golang.org/protobuf/types/known/structpb"
)

// jsonLines is the media type of a response with one JSON document per line.
const jsonLines = "application/jsonl"

// ExportPart is one line of an export. Kinds come before the contexts that have them.
type ExportPart struct {
	Kinds    []ExportKind    `json:"kinds,omitempty" nullable:"false" doc:"Kinds of contexts, with their settings."`
	Contexts []ExportContext `json:"contexts,omitempty" nullable:"false" doc:"In no particular order."`
	Node     string          `json:"node,omitempty" example:"berlin" doc:"In the last line: the node that answers."`
	Change   uint64          `json:"change,omitempty" doc:"In the last line: the node's change number at the time of the snapshot."`
	Complete bool            `json:"complete,omitempty" doc:"Marks the last line. If no line has it, the export is incomplete."`
	Problem  *Problem        `json:"problem,omitempty" doc:"Why the export failed, if known."`
}

// ExportKind describes a kind of context and its settings.
type ExportKind struct {
	Key         uint32          `json:"key" doc:"The number by which contexts refer to this kind. Kinds with the same name can differ between owners."`
	Name        string          `json:"name" example:"host" doc:"The name of the kind."`
	Description string          `json:"description,omitempty" doc:"The description of the kind."`
	Settings    []ExportSetting `json:"settings" nullable:"false" doc:"The kind's settings."`
	Creatable   bool            `json:"creatable,omitempty" doc:"Contexts of this kind can be created at this node."`
	Whole       bool            `json:"whole,omitempty" doc:"What lies below such a context is part of it."`
}

// ExportSetting is a setting of a kind.
type ExportSetting struct {
	Name        string    `json:"name" example:"poll_interval" doc:"The name of the setting."`
	Type        TypeName  `json:"type" doc:"The type of its value."`
	Unit        string    `json:"unit,omitempty" doc:"The unit of its value."`
	Description string    `json:"description,omitempty" doc:"What it is for."`
	Default     *Value    `json:"default,omitempty" doc:"The default value, if any."`
	Right       RightName `json:"right" doc:"The right required to set it."`
	Secret      bool      `json:"secret,omitempty" doc:"It can be written, but never read."`
	Local       bool      `json:"local,omitempty" doc:"It can be set at its owner only, not over a link."`
}

// ExportContext is a context with the settings that are set.
type ExportContext struct {
	Path     string            `json:"path" example:"/devices/local" doc:"The path in this node's tree."`
	Kind     uint32            `json:"kind" doc:"The key of its kind."`
	Label    string            `json:"label,omitempty" doc:"A display name."`
	Revision string            `json:"revision" example:"7-0123456789abcdef@42" doc:"The revision of the context."`
	Via      []string          `json:"via,omitempty" nullable:"false" doc:"The nodes between this one and the owner, the owner last."`
	Settings map[string]Value  `json:"settings,omitempty" doc:"Those that are set, by name, each in the JSON form of its type."`
	Secrets  []string          `json:"secrets,omitempty" nullable:"false" doc:"Names of secret settings that are set, where this node owns the context."`
	Fixed    bool              `json:"fixed,omitempty" doc:"Users cannot create or remove it."`
	Found    bool              `json:"found,omitempty" doc:"It was discovered by a device, or is part of its parent."`
	Tags     map[string]string `json:"tags,omitempty" doc:"Its own tags."`
}

// addExport registers the export operation.
func (h *Handler) addExport() {
	part := h.api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[ExportPart](), true, "")
	register(h, operation{
		id: "exportTree", tag: "contexts", method: http.MethodGet, path: "/export/{path}", summary: "Export a subtree with its settings",
		description: "A consistent snapshot of what the caller may see, for keeping settings in files. The response is JSON lines (" + jsonLines + "), each an ExportPart. It is complete only if the last line says so.",
		problems:    []problemCase{badRequest, notFound},
		success:     &huma.Response{Description: "The lines.", Content: map[string]*huma.MediaType{jsonLines: {Schema: part}}},
	}, func(ctx context.Context, in *PathParameter) (*huma.StreamResponse, error) {
		return &huma.StreamResponse{Body: func(humaCtx huma.Context) {
			_, w := humago.Unwrap(humaCtx)
			h.export(ctx, w, in.path())
		}}, nil
	})
}

// export streams the lines. An error before the first line becomes an ordinary problem response.
func (h *Handler) export(ctx context.Context, w http.ResponseWriter, path string) {
	control, begun := http.NewResponseController(w), false
	line := func(p ExportPart) error {
		if !begun {
			w.Header().Set("Content-Type", jsonLines)
			begun = true
		}
		_ = control.SetWriteDeadline(time.Now().Add(writeTimeout)) // writers without deadlines, as in tests, cannot stall
		return json.NewEncoder(w).Encode(p)
	}
	err := streamError(ctx, h.cfg.Core.Export(ctx, &apiv1.ExportRequest{Path: path}, func(m *apiv1.ExportResponse) error { return line(exportPartOf(m)) }))
	switch {
	case err == nil:
	case !begun:
		problemOf(err).write(w)
	default:
		_ = line(ExportPart{Problem: problemOf(err)}) // the client may have disconnected
	}
}

func exportPartOf(m *apiv1.ExportResponse) ExportPart {
	out := ExportPart{Node: m.GetNode(), Change: m.GetChange(), Complete: m.GetComplete()}
	for _, k := range m.GetKinds() {
		kind := ExportKind{
			Key: k.GetKey(), Name: k.GetName(), Description: k.GetDescription(), Creatable: k.GetCreatable(), Whole: k.GetWhole(), Settings: exportSettingsOf(k.GetSettings()),
		}
		out.Kinds = append(out.Kinds, kind)
	}
	for _, c := range m.GetContexts() {
		out.Contexts = append(out.Contexts, ExportContext{
			Path: c.GetPath(), Kind: c.GetKind(), Label: c.GetLabel(), Revision: c.GetRevision(), Via: c.GetVia(), Settings: valuesOf(c.GetSettings()),
			Secrets: c.GetSecrets(), Fixed: c.GetFixed(), Found: c.GetFound(), Tags: c.GetTags(),
		})
	}
	return out
}

func valuesOf(wire map[string]*structpb.Value) map[string]Value {
	if len(wire) == 0 {
		return nil
	}
	out := make(map[string]Value, len(wire))
	for name, v := range wire {
		out[name] = Value{v}
	}
	return out
}

func exportSettingsOf(list []*apiv1.ExportSetting) []ExportSetting {
	out := make([]ExportSetting, len(list))
	for i, s := range list {
		out[i] = ExportSetting{
			Name: s.GetName(), Type: TypeName(s.GetType()), Unit: s.GetUnit(), Description: s.GetDescription(), Right: RightName(s.GetRight()),
			Secret: s.GetSecret(), Local: s.GetLocal(),
		}
		if s.GetDefault() != nil {
			out[i].Default = &Value{s.GetDefault()}
		}
	}
	return out
}
