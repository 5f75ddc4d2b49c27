package tunnels

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// functionPing pings a device for a caller who may open a tunnel to one of its ports.
const functionPing = "tunnel_ping"

// ping records a ping, and runs it or passes it on.
func (s *Service) ping(ctx context.Context, who access.Principal, device *tree.Context) (router.Response, error) {
	t := newSession(ctx, who, device, 0, "") // in a list, the port 0 matches any
	row := t.row("", audit.OutcomeBegun)
	row.Operation, row.Name = controller.OpCall.String(), functionPing

	address, err := s.authorizePing(ctx, t, device)
	if err != nil {
		row.Outcome = audit.Text(audit.FailedText(err))
		s.Audit.Refused(ctx, row)
		return router.Response{}, err
	}
	if err := s.Audit.Write(ctx, row); err != nil {
		return router.Response{}, err
	}

	if !controller.Own(device) {
		return s.Router.PassOn(ctx, who, t.path, functionPing)
	}
	results, err := s.Ping(ctx, address)
	return router.Response{Results: results}, err
}

// authorizePing applies the rules of a tunnel. At the site, it returns the address that it has checked.
func (s *Service) authorizePing(ctx context.Context, t *session, device *tree.Context) (address string, err error) {
	_, _, err = s.authorize(t.who(), t.path, t.device)
	if err == nil && t.who().Link == "" {
		err = auth.CheckToken(s.Tree, auth.CallerOf(ctx))
	}
	if err != nil || !controller.Own(device) {
		return "", err
	}

	allowed, err := (&target{Service: s, session: t, host: s.hostOf(device)}).addresses(ctx)
	if model.KindOf(err) == model.KindDenied {
		return "", model.Errorf(model.KindDenied, "denied by %s: it allows no tunnel to the device's address", s.Name)
	}
	if err != nil {
		return "", err
	}
	return allowed[0].Addr().String(), nil
}
