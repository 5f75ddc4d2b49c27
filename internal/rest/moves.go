package rest

import (
	"context"
	"net/http"

	"banyan/proto/apiv1"
)

// Move is a context and its new path.
type Move struct {
	_        struct{} `additionalProperties:"false"`
	Path     string   `json:"path" maxLength:"1024" example:"/devices/a" doc:"The path of the context, or where a site is mounted."`
	To       string   `json:"to" maxLength:"1024" example:"/devices/hall/b" doc:"The full new path, at the same owner."`
	Expected string   `json:"expected,omitempty" example:"7-0123456789abcdef@42" doc:"The revision that the context must have."`
	Rights   *bool    `json:"rights,omitempty" doc:"Whether the access rules and exports that name the old path are rewritten. By default they are."`
	DryRun   bool     `json:"dry_run,omitempty" doc:"Check the move and list its references, but change nothing."`
}

type moveRequest struct {
	Once
	Body Move
}

// MoveReference is a setting or right that a move affects.
type MoveReference struct {
	Node    string `json:"node" example:"hq" doc:"The node that has the setting."`
	Path    string `json:"path,omitempty" example:"/routes/night" doc:"Its context, in this node's tree. Absent if the line is about the whole node."`
	Setting string `json:"setting,omitempty" example:"paths"`
	Outcome string `json:"outcome" example:"rewritten" doc:"rewritten, not-rewritten, needs-rights, deselected, selected, rights, tag or unknown."`
	Before  string `json:"before,omitempty" example:"/devices/a" doc:"A path or pattern as that node has it, or a right."`
	After   string `json:"after,omitempty" example:"/devices/hall/b"`
	Detail  string `json:"detail,omitempty"`
}

// MoveReferencesOf converts the report of a move.
func MoveReferencesOf(report []*apiv1.MoveReference) (out []MoveReference) {
	for _, r := range report {
		out = append(out, MoveReference{r.GetNode(), r.GetPath(), r.GetSetting(), r.GetOutcome(), r.GetBefore(), r.GetAfter(), r.GetDetail()})
	}
	return out
}

func (h *Handler) addMoves() {
	register(h, operation{
		id: "moveContext", tag: "contexts", method: http.MethodPost, path: "/moves", summary: "Rename or move a context or a site",
		description: "With everything below it, keeping IDs, secrets and events. It needs the right configure at both paths, or administer on a site's mount. " +
			"Settings that name the old path are rewritten if the caller may change them.",
		problems: changeProblems(tooLarge, wrongType),
	}, h.move)
}

// isFalse reports whether an option that is on by default was switched off.
func isFalse(option *bool) bool { return option != nil && !*option }

func (h *Handler) move(ctx context.Context, in *moveRequest) (*doneAnswer, error) {
	m := &in.Body
	if m.DryRun {
		preview, err := h.cfg.Catalog.PreviewMove(ctx, &apiv1.PreviewMoveRequest{Path: rooted(m.Path), To: rooted(m.To), Expected: m.Expected, LeaveRights: isFalse(m.Rights)})
		if err != nil {
			return nil, err
		}
		return &doneAnswer{Status: http.StatusOK, Body: Done{Via: preview.GetVia(), References: MoveReferencesOf(preview.GetReferences())}}, nil
	}

	done, err := h.cfg.Catalog.Move(ctx, &apiv1.MoveRequest{Path: rooted(m.Path), To: rooted(m.To), Expected: m.Expected, LeaveRights: isFalse(m.Rights), Id: in.id()})
	if err != nil {
		return nil, err
	}
	answer := doneOf(done.GetRevision(), done.GetMirrored(), done.GetVia(), nil)
	answer.Body.References = MoveReferencesOf(done.GetReferences())
	return answer, nil
}
