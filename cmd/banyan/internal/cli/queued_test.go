package cli

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"

	"connectrpc.com/connect"
)

// cutOff is a node that answers each query about a request with its next scripted answer, and then
// repeats the last.
type cutOff struct {
	apiv1connect.TreeServiceClient
	until   string
	answers []any // an error, or the outcome
	asked   int
}

func (n *cutOff) Requests(_ context.Context, q *apiv1.RequestsRequest) (*apiv1.RequestsResponse, error) {
	answer := n.answers[min(n.asked, len(n.answers)-1)]
	n.asked++
	if err, failed := answer.(error); failed {
		return nil, err
	}
	return &apiv1.RequestsResponse{Requests: []*apiv1.RequestInfo{{Id: q.GetId(), Fate: answer.(string), Until: n.until}}}, nil
}

// loggedIn has a token, and no way to log in again.
type loggedIn struct{}

func (loggedIn) Token() string { return "token" }

func (loggedIn) Renew(context.Context, *Client) (string, error) {
	return "", &model.Error{Kind: model.KindUnauthenticated, Detail: "the session has ended"}
}

// TestAwait checks that an unresponsive node is polled until the request expires, and that the
// request is named whenever the wait ends early.
func TestAwait(t *testing.T) {
	broken := connect.NewError(connect.CodeUnavailable, errors.New("connection reset"))
	ended := connect.NewError(connect.CodeUnauthenticated, errors.New("no valid token was given"))
	for name, test := range map[string]struct {
		answers []any
		kind    model.ErrorKind // of the error, where there is one
		fails   bool
		least   time.Duration // that it waits
	}{
		"done":            {answers: []any{"done"}},
		"after a restart": {answers: []any{broken, broken, "pending", broken, "done"}, least: 3 * retryInterval},
		"never again":     {answers: []any{broken}, kind: model.KindUnavailable, fails: true, least: time.Hour},
		"logged out":      {answers: []any{broken, ended}, kind: model.KindUnauthenticated, fails: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var said bytes.Buffer
			c, node := &Invocation{Errs: &said}, &cutOff{until: model.TimeOf(time.Now().Add(time.Hour)).String(), answers: test.answers}
			at := &Client{Target: &Target{What: "node hq", Logins: loggedIn{}}, Trees: node}
			began := time.Now()
			info, err := c.Await(t.Context(), at, &apiv1.RequestInfo{Id: "4711", Fate: "pending", Until: node.until})
			if (err != nil) != test.fails || test.fails && model.KindOf(err) != test.kind || err == nil && info.GetFate() != "done" {
				t.Errorf("%s: %v, %v", name, info, err)
			}
			if took := time.Since(began); took < test.least {
				t.Errorf("%s: it gave up after %s", name, took)
			}
			if strings.Contains(said.String(), "banyan requests show 4711") != test.fails {
				t.Errorf("%s: it said %q", name, said.String())
			}
		})
	}
}
