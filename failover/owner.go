package failover

import (
	"context"
	"net"
	"sync"

	"banyan/model"
)

// Whoever owns a member's directory holds all of the node's keys, but must not write to its database
// directly, or the member would diverge. Such a change is sent to the leader and replicated.

// AskLeader passes a request to GroupConfig.Answer of the leader. It uses the key in a member's
// directory, whether or not that member runs. An error of kind unavailable, unsupported or unknown
// outcome means that no leader has answered, although one may have received the request.
func AskLeader(ctx context.Context, dir string, dial func(context.Context, string) (net.Conn, error), body []byte) ([]byte, error) {
	n, roster, err := networkOf(dir, dial)
	if err != nil {
		return nil, err
	}
	defer n.close()

	replies := make([]*reply, len(roster.Members))
	problems := make([]error, len(roster.Members))
	var asking sync.WaitGroup
	for i := range roster.Members {
		asking.Go(func() {
			replies[i], problems[i] = n.ask(ctx, &roster.Members[i], &request{Kind: kindOwner, Body: body})
		})
	}
	asking.Wait()

	// Return the leader's answer, or else the most informative error.
	var best error = model.Errorf(model.KindUnavailable, "no leader of the cluster answers")
	for i, err := range problems {
		switch kind := model.KindOf(err); {
		case err == nil:
			return replies[i].Body, nil
		case kind == model.KindUnavailable:
		case kind != model.KindUnsupported:
			best = err
		case model.KindOf(best) == model.KindUnavailable:
			best = model.Errorf(kind, "no leader of the cluster answers, and member %s is too old to", roster.Members[i].Name)
		}
	}
	return nil, best
}

func (g *Group) serveOwner(ctx context.Context, conn *memberConn, q *request) error {
	t := g.term.Load()
	leads := t != nil && t.isServing()
	if !leads || g.cfg.Answer == nil {
		return refuse(conn, errNoLeader)
	}

	body, err := g.cfg.Answer(ctx, q.Body)
	if err != nil {
		return refuse(conn, err)
	}
	return send(conn, &reply{Body: body})
}
