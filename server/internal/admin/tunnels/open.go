package tunnels

import (
	"cmp"
	"context"
	"crypto/rand"
	"math"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/net/tunnel"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

const (
	defaultLength = time.Hour
	maxLength     = 24 * time.Hour
)

// open starts a session, and records it before any byte can pass.
func (s *Service) open(ctx context.Context, who access.Principal, device *tree.Context, given controller.Arguments) (router.Response, error) {
	port := given["port"].Int64()
	length := given["for"].Duration()
	reason := given.Text("reason", "")
	switch {
	case port < 1 || port > math.MaxUint16:
		return router.Response{}, invalid.Input("", "the port must be 1 to 65535")
	case length > maxLength || length <= 0 && !given["for"].IsNone():
		return router.Response{}, invalid.Input("", "a tunnel can last up to 24h")
	case len(reason) > audit.MostShown:
		return router.Response{}, invalid.Input("", "the reason can have up to %d bytes", audit.MostShown)
	}

	t := newSession(ctx, who, device, uint16(port), reason)
	via, err := s.connect(ctx, t, who, cmp.Or(length, defaultLength))
	if err != nil {
		s.Audit.Refused(ctx, t.begunRow(audit.FailedText(err)))
		return router.Response{}, err
	}
	if err := s.begin(ctx, t); err != nil {
		s.release(ctx, t, &endReason{text: err.Error()})
		return router.Response{}, err
	}
	results := []model.Argument{named("session", model.String(t.id)), named("lasts", model.Duration(t.length))}
	return router.Response{Results: results, Via: via}, nil
}

// connect authorizes a session. At the site it sets up the pipe to the device; elsewhere it asks the next
// node to open the tunnel.
func (s *Service) connect(ctx context.Context, t *session, who access.Principal, length time.Duration) (via []string, err error) {
	device, g, err := s.authorize(who, t.path, t.device)
	if err == nil && who.Link == "" {
		err = auth.CheckToken(s.Tree, auth.CallerOf(ctx))
	}
	if err != nil {
		return nil, err
	}
	t.length = min(length, g.lasts)

	if controller.Own(&device) {
		t.target = &target{Service: s, session: t, host: s.hostOf(&device)}
		if _, err := t.target.addresses(ctx); err != nil {
			return nil, err
		}
		t.id = strings.ToLower(rand.Text()[:idLength])
		t.pipe = tunnel.Serve(t.target.dial)
		return nil, nil
	}

	answer, err := s.Router.PassOn(ctx, who, t.path, tunnel.FunctionOpen,
		named("port", model.Int64(int64(t.port))), named("for", model.Duration(t.length)), named("reason", model.String(t.reason)))
	if err != nil {
		return nil, err
	}
	results := controller.ArgumentsOf(answer.Results)
	t.id = results.Text("session", "")
	t.length = min(t.length, results["lasts"].Duration())
	if len(t.id) != idLength || model.CheckSegment(t.id) != nil {
		return nil, model.Errorf(model.KindInvalid, "the site has answered with an invalid session")
	}
	return answer.Via, nil
}
