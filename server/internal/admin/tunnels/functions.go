package tunnels

import (
	"context"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// The functions of /system. The exported ones change nothing.
const (
	FunctionList    = "tunnels"
	FunctionRecords = "tunnel_records"
	functionEnd     = "end_tunnel"
)

// SystemFunctions are added to /system.
var SystemFunctions = []model.Function{
	{
		Name: FunctionList, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Lists the open tunnels that begin at this node, pass it or end here.",
		Results:     []model.Field{{Name: "tunnels", Type: model.TypeTable, Description: "id, user, device, port, reason, began, ends, and the bytes sent and received."}},
	},
	{
		Name: functionEnd, Right: model.RightAdminister, Local: true, Idempotent: true, Description: "Ends a tunnel at once.",
		Parameters: []model.Field{{Name: "id", Type: model.TypeString, Description: "As the function tunnels lists it."}},
	},
	recordsFunction,
}

// Calls implements SystemFunctions.
func (s *Service) Calls() map[string]controller.SystemCall {
	return map[string]controller.SystemCall{FunctionList: s.list, functionEnd: s.endByID, FunctionRecords: s.records}
}

// isShown reports whether a session is open, and its device is visible.
func (s *Service) isShown(t *session, to access.Principal) bool {
	_, err := s.Router.Look(to, operation, model.Address{Path: t.path})
	return err == nil && t.ended.Load() == nil
}

func columns(end string) []model.Column {
	return []model.Column{
		{Name: "id", Type: model.TypeString}, {Name: "user", Type: model.TypeString}, {Name: "device", Type: model.TypeString},
		{Name: "port", Type: model.TypeInt64}, {Name: "reason", Type: model.TypeString}, {Name: "began", Type: model.TypeTime},
		{Name: end, Type: model.TypeTime}, {Name: "sent", Type: model.TypeInt64}, {Name: "received", Type: model.TypeInt64},
	}
}

func (s *Service) list(_ context.Context, by access.Principal, _ controller.Arguments) ([]model.Argument, error) {
	table := &model.Table{Columns: columns("ends")}
	for _, t := range s.all() {
		if !s.isShown(t, by) {
			continue
		}
		table.Rows = append(table.Rows, []model.Value{
			model.String(t.id), model.String(t.actor), model.String(t.path.String()),
			model.Int64(int64(t.port)), model.String(t.reason), model.Instant(model.TimeOf(t.began)),
			model.Instant(model.TimeOf(t.began.Add(t.length))), model.Int64(t.sent.Load()), model.Int64(t.received.Load()),
		})
	}
	return []model.Argument{named("tunnels", model.TableValue(table))}, nil
}

func (s *Service) endByID(ctx context.Context, by access.Principal, given controller.Arguments) ([]model.Argument, error) {
	t := s.lookup(given.Text("id", ""))
	if t == nil || !s.isShown(t, by) {
		return nil, invalid.Input("`banyan tunnels` lists them", "no tunnel with that ID is open")
	}
	s.end(ctx, t, &endReason{text: "an administrator of " + s.Name + " ended it"})
	return nil, nil
}
