package rest

import (
	"context"
	"net/http"

	"banyan/model"
	"banyan/proto/apiv1"
)

// Edits is a batch of changes that are applied atomically.
type Edits struct {
	_      struct{} `additionalProperties:"false"`
	Edits  []Edit   `json:"edits" nullable:"false" minItems:"1" maxItems:"10000" doc:"Checked and applied in order. All must have the same owner. A context may appear only once, except that a removed one may be created again."`
	DryRun bool     `json:"dry_run,omitempty" doc:"Check the edits without applying them."`
}

// Edit is one change in a batch. It has exactly one of create, change and remove.
type Edit struct {
	_        struct{}        `additionalProperties:"false"`
	Path     string          `json:"path" maxLength:"1024" example:"/devices/local" doc:"The path of the context."`
	Expected string          `json:"expected,omitempty" example:"7-0123456789abcdef@42" doc:"The revision that it must have (change and remove)."`
	Create   *CreateEdit     `json:"create,omitempty" doc:"Create it."`
	Change   *SettingsChange `json:"change,omitempty" doc:"Change its settings or its label."`
	Remove   *RemoveEdit     `json:"remove,omitempty" doc:"Remove it."`
}

// CreateEdit is a context to be created.
type CreateEdit struct {
	_        struct{}          `additionalProperties:"false"`
	Kind     string            `json:"kind" maxLength:"255" example:"host" doc:"The kind of context."`
	Label    string            `json:"label,omitempty" doc:"A display name; any text."`
	Settings map[string]Value  `json:"settings,omitempty" doc:"By name, each in the JSON form of its type."`
	Texts    map[string]string `json:"texts,omitempty" doc:"Settings by name as text, as on the command line. An alternative to settings."`
	Tags     map[string]string `json:"tags,omitempty" doc:"Its own tags."`
}

// RemoveEdit is a context to be removed.
type RemoveEdit struct {
	_     struct{} `additionalProperties:"false"`
	Below bool     `json:"below,omitempty" doc:"Also remove its descendants."`
}

type editsRequest struct {
	Once
	Keep
	Body Edits
}

// addEdits registers the batch operation.
func (h *Handler) addEdits() {
	register(h, operation{
		id: "applyEdits", tag: "contexts", method: http.MethodPost, path: "/edits", summary: "Apply several changes atomically",
		description: "All edits are applied in one commit. If any is refused, none is applied, and the problem lists up to 20 refusals. Each edit is checked like a separate request, as if the earlier ones had been applied.",
		problems:    changeProblems(tooLarge, wrongType),
	}, func(ctx context.Context, in *editsRequest) (*doneAnswer, error) {
		request := &apiv1.ApplyRequest{DryRun: in.Body.DryRun, Id: in.id(), Until: in.Until, Async: in.async()}
		for i := range in.Body.Edits {
			edit, err := in.Body.Edits[i].toProto()
			if err != nil {
				return nil, model.Errorf(model.KindInvalid, "edit %d: %w", i+1, err)
			}
			request.Edits = append(request.Edits, edit)
		}
		done, err := h.cfg.Core.Apply(ctx, request)
		if err != nil {
			return nil, err
		}
		answer := doneOf(done.GetRevision(), done.GetMirrored(), done.GetVia(), done.GetRequest())
		answer.Body.Warnings = done.GetWarnings()
		return answer, nil
	})
}

// toProto converts the edit to its protobuf message.
func (e *Edit) toProto() (*apiv1.Edit, error) {
	out := &apiv1.Edit{Path: rooted(e.Path), Expected: e.Expected}
	operations := 0
	if c := e.Create; c != nil {
		operations++
		out.Operation = &apiv1.Edit_Create{Create: &apiv1.CreateEdit{Kind: c.Kind, Label: c.Label, Settings: protoValues(c.Settings), Texts: c.Texts, Tags: c.Tags}}
	}
	if c := e.Change; c != nil {
		operations++
		out.Operation = &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Settings: protoValues(c.Settings), Texts: c.Texts, Label: c.Label, Position: c.Position.toProto(), Tags: c.Tags}}
	}
	if e.Remove != nil {
		operations++
		out.Operation = &apiv1.Edit_Remove{Remove: &apiv1.RemoveEdit{Below: e.Remove.Below}}
	}
	if operations != 1 {
		return nil, model.Errorf(model.KindInvalid, "give exactly one of create, change and remove")
	}
	return out, nil
}
