package rest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"net/http"

	"banyan/model"
	"banyan/proto/apiv1"
)

// SettingsDocument holds all settings of a context, to be read, edited and written back.
type SettingsDocument struct {
	_        struct{}         `additionalProperties:"false"`
	Kind     string           `json:"kind,omitempty" example:"host" doc:"The context's kind. It cannot be changed, so a request must omit it or repeat it."`
	Label    *string          `json:"label,omitempty" example:"The gateway itself" doc:"A display name; any text."`
	Settings map[string]Value `json:"settings" example:"{\"poll_interval\":\"10s\"}" doc:"Values by name, each in the JSON form of its type (see getContext). Responses never include secret settings."`
}

// SettingsChange is a partial update of a context.
type SettingsChange struct {
	_        struct{}          `additionalProperties:"false"`
	Label    *string           `json:"label,omitempty" example:"The gateway itself" doc:"The new label; what is left out stays."`
	Settings map[string]Value  `json:"settings,omitempty" example:"{\"poll_interval\":\"10s\",\"timeout\":null}" doc:"By name, each in the JSON form of its type; null puts the default back. What is left out stays."`
	Texts    map[string]string `json:"texts,omitempty" doc:"Settings by name as text, as on the command line. An alternative to settings."`
	Position *PositionChange   `json:"position,omitempty" doc:"The new geographic position; {} clears it."`
	Tags     map[string]string `json:"tags,omitempty" doc:"Tags to set; an empty value removes one. What is left out stays."`
}

type settingsAnswer struct {
	ETag string `header:"ETag" example:"\"7-0123456789abcdef@42\"" doc:"The revision of the context: it changes when this document does, and when a secret setting is set."`
	Body SettingsDocument
}

type replaceRequest struct {
	PathParameter
	Precondition
	Once
	Body SettingsDocument
}

type changeRequest struct {
	PathParameter
	Precondition
	Once
	Body SettingsChange
}

var preconditionRequired = problemCase{http.StatusPreconditionRequired, "If-Match is missing. Replacing a document requires the ETag of the version that was read."}

// addSettings registers the operations on a context's settings document.
func (h *Handler) addSettings() {
	register(h, operation{
		id: "getSettings", tag: "contexts", method: http.MethodGet, path: "/settings/{path}", summary: "Read the settings of a context as one document",
		description: "Returns the current value, set or default, of every setting that the caller may see.",
		problems:    []problemCase{badRequest, notFound},
	}, func(ctx context.Context, in *PathParameter) (*settingsAnswer, error) {
		info, err := h.cfg.Core.Describe(ctx, &apiv1.DescribeRequest{Path: in.path()})
		if err != nil {
			return nil, err
		}
		label := info.GetLabel()
		out := SettingsDocument{Kind: info.GetKind(), Label: &label, Settings: map[string]Value{}}
		for _, s := range info.GetSettings() {
			if !s.GetSecret() {
				out.Settings[s.GetReading().GetName()] = Value{s.GetReading().GetValue()}
			}
		}
		return &settingsAnswer{ETag: etag(info.GetRevision()), Body: out}, nil
	})
	register(h, operation{
		id: "replaceSettings", tag: "contexts", method: http.MethodPut, path: "/settings/{path}", summary: "Replace the settings of a context",
		description: "Replaces all settings atomically. Settings that the document omits return to their defaults, except secret ones, which are unchanged. If-Match is required. Each setting that changes requires its declared right.",
		problems:    changeProblems(preconditionFailed, preconditionRequired, tooLarge, wrongType),
	}, h.replace)
	register(h, operation{
		id: "changeSettings", tag: "contexts", method: http.MethodPatch, path: "/settings/{path}", summary: "Change some settings of a context",
		description: "Changes the settings in the body atomically. Each requires its declared right.",
		problems:    changeProblems(preconditionFailed, tooLarge, wrongType),
	}, func(ctx context.Context, in *changeRequest) (*doneAnswer, error) {
		expected, err := in.revision()
		if err != nil {
			return nil, err
		}
		return h.change(ctx, in.path(), expected, in.id(), nil, &apiv1.ChangeEdit{
			Settings: protoValues(in.Body.Settings), Texts: in.Body.Texts, Label: in.Body.Label, Position: in.Body.Position.toProto(), Tags: in.Body.Tags,
		})
	})
}

// change changes a context's settings in one commit. If document is not nil, it identifies the
// request for idempotency instead of the edit.
func (h *Handler) change(ctx context.Context, path, expected, id string, document []byte, edit *apiv1.ChangeEdit) (*doneAnswer, error) {
	done, err := h.cfg.Core.Apply(ctx, &apiv1.ApplyRequest{
		Edits: []*apiv1.Edit{{Path: path, Expected: expected, Operation: &apiv1.Edit_Change{Change: edit}}}, Id: id, Document: document,
	})
	if err != nil {
		p := problemOf(h.asPreconditionFailed(ctx, path, expected, err))
		p.Errors = nil // the caller sent no batch
		return nil, p
	}
	return doneOf(done.GetRevision(), done.GetMirrored(), done.GetVia(), done.GetRequest()), nil
}

// maxReplaceAttempts is the maximum number of attempts at an unconditional replace (If-Match: *) that
// races with other changes.
const maxReplaceAttempts = 4

// replace applies the differences between the document and the context, conditional on the revision
// that they were computed from.
func (h *Handler) replace(ctx context.Context, in *replaceRequest) (*doneAnswer, error) {
	expected, err := in.revision()
	if err != nil {
		return nil, err
	}
	if in.IfMatch == "" {
		return nil, newProblem(model.KindInvalid, http.StatusPreconditionRequired, "replacing a document requires If-Match",
			"send the ETag of the document that you read as If-Match, or * to replace any revision")
	}
	for try := 1; ; try++ {
		current, err := h.cfg.Core.Describe(ctx, &apiv1.DescribeRequest{Path: in.path()})
		if err != nil {
			return nil, err
		}
		if in.Body.Kind != "" && in.Body.Kind != current.GetKind() {
			return nil, model.Errorf(model.KindInvalid, "the context is a %s, not a %.64q: a kind cannot be changed", current.GetKind(), in.Body.Kind)
		}
		if expected != "" && expected != current.GetRevision() {
			if done, err := h.earlierSuccess(ctx, in, expected); done != nil || err != nil {
				return done, err
			}
			return nil, h.asPreconditionFailed(ctx, in.path(), expected, model.Errorf(model.KindConflict, "it has another revision"))
		}
		edit := difference(current, &in.Body)
		if len(edit.Settings) == 0 && edit.Label == nil {
			return doneOf(current.GetRevision(), true, nil, nil), nil
		}
		done, err := h.change(ctx, in.path(), current.GetRevision(), in.id(), in.digest(expected), edit)
		lostRace := err != nil && expected == "" && problemOf(err).Status == http.StatusPreconditionFailed
		if lostRace && try < maxReplaceAttempts {
			continue
		}
		return done, err
	}
}

// earlierSuccess returns the original response if this request is a retry of one that succeeded,
// and otherwise nil. A retry's revision is outdated because of that success.
func (h *Handler) earlierSuccess(ctx context.Context, in *replaceRequest, expected string) (*doneAnswer, error) {
	if in.id() == "" {
		return nil, nil //nolint:nilnil // nil means that it is not a retry
	}
	done, err := h.cfg.Core.Apply(ctx, &apiv1.ApplyRequest{
		Edits:  []*apiv1.Edit{{Path: in.path(), Expected: expected, Operation: &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{}}}},
		DryRun: true, Id: in.id(), Document: in.digest(expected),
	})
	switch kind := model.KindOf(err); {
	case err != nil && kind != model.KindConflict && kind != model.KindInvalid: // older owners do not support this query, and answer invalid
		return nil, err
	case err != nil || done.GetRevision() == "":
		return nil, nil //nolint:nilnil // nil means that it is not a retry
	}
	return doneOf(done.GetRevision(), done.GetMirrored(), done.GetVia(), nil), nil
}

// digest returns a hash of the request, or nil if it has no ID. The edit cannot identify the
// request, because it depends on the context's current state.
func (r *replaceRequest) digest(expected string) []byte {
	if r.id() == "" {
		return nil
	}
	whole, _ := json.Marshal([]any{r.path(), expected, r.Body}) // it came as JSON
	sum := sha256.Sum256(whole)
	return sum[:]
}

// difference returns the edit that makes the context match the document.
func difference(current *apiv1.ContextInfo, wanted *SettingsDocument) *apiv1.ChangeEdit {
	edit := &apiv1.ChangeEdit{Settings: protoValues(wanted.Settings)}
	if wanted.Label != nil && *wanted.Label != current.GetLabel() {
		edit.Label = wanted.Label
	}
	for _, s := range current.GetSettings() {
		name := s.GetReading().GetName()
		value, named := wanted.Settings[name]
		switch {
		case !named && !s.GetSecret():
			edit.Settings[name] = Value{}.toProto()
		case named && !s.GetSecret() && sameJSON(value, Value{s.GetReading().GetValue()}):
			delete(edit.Settings, name)
		}
	}
	return edit
}

func sameJSON(a, b Value) bool {
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}
