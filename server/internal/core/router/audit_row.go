package router

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"banyan/access"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router/redact"
	"banyan/store"
)

// WhereFrom returns a request's source: its link, or the local caller's address and session.
func WhereFrom(ctx context.Context, who access.Principal) string {
	if who.Link != "" {
		return "link " + who.Link
	}
	return auth.CallerOf(ctx).From
}

// auditRow returns the audit row of a request.
func (r *Router) auditRow(ctx context.Context, who access.Principal, q *Request, outcome string) store.Audit {
	return store.Audit{
		Who: audit.Text(auth.Actor(ctx, who)), From: audit.Text(WhereFrom(ctx, who)), Operation: q.Op.String(), Path: q.Path.String(), Name: audit.Text(q.Name),
		What: audit.Text(r.auditWhat(q)), Decision: audit.Text(r.auditDecision(who, q)), Outcome: audit.Text(secrettext.Masked(outcome)), Request: q.ID,
	}
}

// auditDecision explains the authorizer's decision. It may reveal what is hidden from the caller,
// since only administrators read the log.
func (r *Router) auditDecision(who access.Principal, q *Request) string {
	if q.Op == controller.OpApply {
		return ""
	}
	entity := access.Entity{Path: q.Path, Kind: q.Kind, Name: q.Name}
	need := model.RightConfigure
	c, there := r.tree.Lookup(q.Path)
	if there {
		entity.Kind = c.Schema.Kind
	} else if q.Op != controller.OpCreate {
		return "nothing is there"
	}

	if q.Op == controller.OpSet && q.Name == "" { // an edit of several settings, or of the label
		for _, a := range q.Arguments {
			if i := c.Schema.SettingIndex(a.Name); i >= 0 {
				need = max(need, c.Schema.Settings[i].Right)
			}
		}
		return r.Decide(who, entity, need, true).Explain()
	}

	switch q.Op {
	case controller.OpSet:
		e, known := Settable(c.Schema, q.Name)
		if !known {
			return "nothing is there"
		}
		entity.Sort = e.sort
		entity.Secret = e.Secret
		entity.Local = e.Local
		need = e.Right
	case controller.OpCall:
		at := c.Schema.FunctionIndex(q.Name)
		if at < 0 {
			return "nothing is there"
		}
		entity.Sort = model.EntryFunction
		entity.Local = c.Schema.Functions[at].Local
		need = c.Schema.Functions[at].Right
	}
	return r.Decide(who, entity, need, true).Explain()
}

// auditWhat summarizes the change. It includes a value only if that is known not to be secret.
func (r *Router) auditWhat(q *Request) string {
	var schema *model.Schema
	var program string // a plugin's, which decides what its arguments mean
	if c, there := r.tree.Lookup(q.Path); there {
		schema, program = c.Schema, c.SettingNamed("program").Text()
	}
	program = controller.ArgumentsOf(q.Arguments).Text("program", program)

	switch q.Op {
	case controller.OpApply:
		return strconv.Itoa(len(q.Edits)) + " edits"
	case controller.OpSet:
		if q.Name == "" {
			what := redact.Settings(schema, program, q.Arguments)
			if q.edit != nil && q.edit.Location != nil {
				what += " position=" + cmp.Or(q.edit.Location.String(), "none")
			}
			if q.edit != nil && len(q.edit.Tags) > 0 {
				what += " tags=" + strconv.Quote(q.edit.Tags.String())
			}
			return strings.TrimSpace(what)
		}
		return redact.Setting(schema, program, q.Name, q.Value)
	case controller.OpCall:
		return redact.Arguments(schema, q.Name, q.Arguments)
	case controller.OpCreate:
		what := "kind " + q.Kind
		if q.edit != nil && !q.edit.Restores.IsZero() {
			what = audit.Restored + what
		}
		schema = nil
		if k, known := r.Kinds[q.Kind]; known {
			schema = k.Schema
		}
		return what + redact.Settings(schema, program, q.Arguments)
	case controller.OpMove:
		return audit.MovedTo + q.edit.To.String()
	case controller.OpRemove:
		if q.Below {
			return "with everything below it"
		}
	}
	return ""
}
