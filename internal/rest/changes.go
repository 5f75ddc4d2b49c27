package rest

import (
	"context"
	"net/http"

	"banyan/proto/apiv1"
)

// Error responses of operations that make changes.
var (
	conflict       = problemCase{http.StatusConflict, "The name is already taken, or the change conflicts with the current state."}
	unsupported    = problemCase{http.StatusUnprocessableEntity, "This kind of context, or the owner's version, does not support the operation."}
	unreachable    = problemCase{http.StatusServiceUnavailable, "The owner is unreachable. A later retry may succeed."}
	ownerTimeout   = problemCase{http.StatusGatewayTimeout, "The owner did not answer in time."}
	unknownOutcome = problemCase{http.StatusBadGateway, "The outcome is unknown, because the connection to the owner ended. It is safe to retry with the same Idempotency-Key."}
	tooLarge       = problemCase{http.StatusRequestEntityTooLarge, "The body is too large."}
	wrongType      = problemCase{http.StatusUnsupportedMediaType, "The body is not JSON, or is compressed."}
)

// changeProblems returns the error responses common to all changes, plus more.
func changeProblems(more ...problemCase) []problemCase {
	return append([]problemCase{badRequest, denied, notFound, conflict, unsupported, unreachable, ownerTimeout, unknownOutcome}, more...)
}

// Done is the result of a change.
type Done struct {
	Revision string   `json:"revision,omitempty" example:"7-0123456789abcdef@43" doc:"The context's new revision at its owner, if a setting was changed."`
	Mirrored bool     `json:"mirrored" doc:"This node's tree already shows the change. If false, the owner has still applied it."`
	Via      []string `json:"via,omitempty" nullable:"false" doc:"The nodes that the request went through, the owner last."`
	// Request is nil unless the request was queued.
	Request *KeptRequest `json:"request,omitempty" doc:"With until: the state of the queued request."`

	References []MoveReference `json:"references,omitempty" nullable:"false" doc:"Of a move: what was rewritten, what was not, and whose rights change."`
	Warnings   []string        `json:"warnings,omitempty" nullable:"false" doc:"Of a dry run of edits: what the nodes above would lose through changed exports and links."`
	Command    *CommandReport  `json:"command,omitempty" doc:"Of a command to equipment: whether the device has followed it."`
}

type doneAnswer struct {
	Status   int
	ETag     string `header:"ETag" example:"\"7-0123456789abcdef@43\"" doc:"The context's new revision, if a setting was changed."`
	Location string `header:"Location" doc:"With status 202: the URL of the pending request."`
	Body     Done
}

// doneOf builds the response to a change.
func doneOf(revision string, mirrored bool, via []string, info *apiv1.RequestInfo) *doneAnswer {
	queued := queuedRequestOf(info)
	status, location := statusAndLocation(queued, http.StatusOK)
	return &doneAnswer{Status: status, ETag: etag(revision), Location: location, Body: Done{Revision: revision, Mirrored: mirrored, Via: via, Request: queued}}
}

// NewContext is a context to be created.
type NewContext struct {
	_        struct{}          `additionalProperties:"false"`
	Path     string            `json:"path" maxLength:"1024" example:"/devices/local" doc:"The new path: below a folder of this node, or at or below a mount point to create it on the mounted node."`
	Kind     string            `json:"kind" maxLength:"255" example:"host" doc:"The kind of context."`
	Label    string            `json:"label,omitempty" example:"The gateway itself" doc:"A display name; any text."`
	Settings map[string]Value  `json:"settings,omitempty" example:"{\"poll_interval\":\"10s\"}" doc:"Values by name, each in the JSON form of its type. Omitted settings get their defaults."`
	Texts    map[string]string `json:"texts,omitempty" doc:"Settings by name as text, as on the command line. An alternative to settings."`
}

type createRequest struct {
	Once
	Keep
	Body NewContext
}

// Created is a context that was created.
type Created struct {
	ID       string   `json:"id,omitempty" doc:"The context's permanent ID. Absent while the request is pending (202), or if the owner runs an older version; getContext returns it."`
	Revision string   `json:"revision" example:"7-0123456789abcdef@43" doc:"The new context's revision."`
	Mirrored bool     `json:"mirrored" doc:"This node's tree already shows the change."`
	Via      []string `json:"via,omitempty" nullable:"false" doc:"The nodes that the request went through, the owner last."`
	// Request is nil unless the request was queued.
	Request *KeptRequest `json:"request,omitempty" doc:"With until: the state of the queued request."`
}

type createdAnswer struct {
	Status   int
	ETag     string `header:"ETag" example:"\"7-0123456789abcdef@43\"" doc:"The new context's revision."`
	Location string `header:"Location" example:"/api/v1/contexts/devices/local" doc:"The URL of the context or, with status 202, of the pending request."`
	Body     Created
}

type removeRequest struct {
	PathParameter
	Precondition
	Once
	Keep
	Below bool `query:"below" doc:"Also remove its descendants. Without this, a context that has any is not removed."`
}

// addChanges registers the operations that create and remove contexts.
func (h *Handler) addChanges() {
	register(h, operation{
		id: "createContext", tag: "contexts", method: http.MethodPost, path: "/contexts", summary: "Create a context", status: http.StatusCreated,
		description: "The node that owns the path creates it. Requires the configure right there, and each setting's declared right.",
		problems:    changeProblems(tooLarge, wrongType),
	}, h.create)
	register(h, operation{
		id: "removeContext", tag: "contexts", method: http.MethodDelete, path: "/contexts/{path}", summary: "Remove a context",
		description: "The node that owns the context removes it. Requires the configure right.", problems: changeProblems(preconditionFailed),
	}, h.remove)
}

func (h *Handler) create(ctx context.Context, in *createRequest) (*createdAnswer, error) {
	path := rooted(in.Body.Path)
	done, err := h.cfg.Core.Create(ctx, &apiv1.CreateRequest{
		Path: path, Kind: in.Body.Kind, Label: in.Body.Label, Settings: protoValues(in.Body.Settings), Texts: in.Body.Texts, Id: in.id(), Until: in.Until, Async: in.async(),
	})
	if err != nil {
		return nil, err
	}
	queued := queuedRequestOf(done.GetRequest())
	status, location := statusAndLocation(queued, http.StatusCreated)
	if location == "" {
		location = Prefix + "/contexts" + path
	}
	return &createdAnswer{
		Status: status, ETag: etag(done.GetRevision()), Location: location,
		Body: Created{ID: done.GetId(), Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia(), Request: queued},
	}, nil
}

func (h *Handler) remove(ctx context.Context, in *removeRequest) (*doneAnswer, error) {
	expected, err := in.revision()
	if err != nil {
		return nil, err
	}
	done, err := h.cfg.Core.Remove(ctx, &apiv1.RemoveRequest{Path: in.path(), Expected: expected, Below: in.Below, Id: in.id(), Until: in.Until, Async: in.async()})
	if err != nil {
		return nil, h.asPreconditionFailed(ctx, in.path(), expected, err)
	}
	return doneOf("", done.GetMirrored(), done.GetVia(), done.GetRequest()), nil
}
