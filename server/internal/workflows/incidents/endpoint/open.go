package endpoint

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/keeper"
	"banyan/server/internal/workflows/incidents/timeline"
)

// OpenIncident opens an incident at this node or at one below.
func (s *Server) OpenIncident(ctx context.Context, q *apiv1.OpenIncidentRequest) (*apiv1.OpenIncidentResponse, error) {
	if err := timeline.CheckTitle(strings.TrimSpace(q.GetTitle())); err != nil {
		return nil, err
	}
	if len(q.GetAlerts()) > timeline.MaxAlerts {
		return nil, invalid.Input("", "an incident has at most %d alerts", timeline.MaxAlerts)
	}
	root, err := model.ParsePath(cmp.Or(q.GetAt(), "/"))
	if err != nil {
		return nil, err
	}
	named := make([]*alerts.Alert, len(q.GetAlerts()))
	for i, id := range q.GetAlerts() {
		if named[i], err = s.Alerts.Find(ctx, id); err != nil {
			return nil, err
		}
	}

	v := s.viewOf(auth.CallerOf(ctx).Principal)
	id, err := v.openAt(ctx, root, q, named)
	for _, place := range []model.Path{commonRoot(named), v.onlyTenant(named)} {
		if model.KindOf(err) == model.KindDenied && q.GetAt() == "" && !place.IsRoot() {
			id, err = v.openAt(ctx, place, q, named)
		}
	}
	if err != nil {
		return nil, err
	}

	v.await(ctx, id, func(*index.Stored) bool { return true })
	if in := v.incident(id); in != nil {
		return &apiv1.OpenIncidentResponse{Incident: v.summary(in)}, nil
	}
	return &apiv1.OpenIncidentResponse{Incident: &apiv1.Incident{
		Id: id, Title: q.GetTitle(), State: timeline.Open, Unknown: true, UnknownReason: "it has not reached " + s.Name + " yet",
	}}, nil
}

// commonRoot returns the tree of the node that owns all these alerts, or the root.
func commonRoot(list []*alerts.Alert) model.Path {
	if len(list) == 0 || slices.ContainsFunc(list, func(a *alerts.Alert) bool { return a.Root != list[0].Root }) {
		return model.Root
	}
	return list[0].Root
}

// onlyTenant returns the home of the one tenant in which the user may open an incident with these
// alerts. It returns the root if there is none, or more than one.
func (v *view) onlyTenant(named []*alerts.Alert) (home model.Path) {
	for _, folder := range v.all.Folders {
		tenant, found := isolation.Owning(v.Tree, folder)
		outside := func(a *alerts.Alert) bool { return !folder.Parent().Contains(a.Context) }
		fits := found && folder.Parent() == isolation.HomeOf(&tenant) && !slices.ContainsFunc(named, outside)
		if !fits || !v.may(access.Entity{Path: folder, Kind: access.KindIncidents}, model.RightOperate) {
			continue
		}
		if !home.IsRoot() {
			return model.Root
		}
		home = folder.Parent()
	}
	return home
}

func (v *view) openAt(ctx context.Context, asked model.Path, q *apiv1.OpenIncidentRequest, named []*alerts.Alert) (string, error) {
	root := asked
	if tenant, found := isolation.At(v.Tree, root); found && tenant.Path == root {
		root = isolation.HomeOf(&tenant)
	}
	folder, exists := keeper.FolderBelow(v.Tree, root)
	if !exists || !controller.Sees(v.authorizer, v.who, &folder) {
		return "", &model.Error{
			Kind: model.KindDenied, Detail: "you cannot open an incident at " + asked.String(),
			Remedy: "a node must be there, and you need operate on its /incidents/**, or operate+related on the first alert's device",
		}
	}

	ids := make([]string, len(named))
	for i, a := range named {
		if _, inside := index.AlertBelow(v.Tree, root, a); !inside {
			return "", invalid.Input("open the incident here", "%s does not have the alert %s of %s", root, a.ID, a.Node)
		}
		ids[i] = a.ID
	}

	done, err := v.Router.Execute(ctx, v.who, router.Request{Op: controller.OpCall, Path: folder.Path, Name: keeper.FunctionOpen, Arguments: lifecycle.TextFields(
		"title", q.GetTitle(), "severity", q.GetSeverity(), "alerts", strings.Join(ids, ","), "note", q.GetNote(),
		"procedure", atOwner(root, q.GetProcedure()), "nonce", q.GetNonce(),
	)})
	return controller.ArgumentsOf(done.Results)["id"].Text(), err
}
