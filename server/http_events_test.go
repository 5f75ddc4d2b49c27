package server

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/correlation"
	"banyan/server/internal/serving/api"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/structpb"
)

// TestNobodySpeaksForARule checks that clients cannot append events as a rule. An event with the
// maximum sequence number would silence the rule, since its numbering continues from the last one.
func TestNobodySpeaksForARule(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/rules/x"), Kind: correlation.KindRule, Arguments: []model.Argument{textArgument("when", "true")}})
	n.user("bob", rule("/rules/**", model.RightOperate))
	bob := n.login("bob", "correct horse")
	finding := &apiv1.Event{Name: "incident", Fields: []*apiv1.EventField{{Name: "finding", Type: "int64", Value: structpb.NewStringValue("9000000000000000000")}}}
	if _, err := n.eventsAPI(bob).Append(t.Context(), &apiv1.AppendRequest{Path: "/rules/x", Events: []*apiv1.Event{finding}}); connect.CodeOf(err) != connect.CodeUnimplemented {
		t.Error(err)
	}
}

// stuck is a request body that blocks until it is released.
type stuck struct{ asked, free chan struct{} }

func (s stuck) Read([]byte) (int, error) {
	s.asked <- struct{}{}
	<-s.free
	return 0, os.ErrDeadlineExceeded
}

// TestSlowSendersHoldUpNobody stalls as many senders as there are concurrency slots, and checks that
// another sender is still served.
func TestSlowSendersHoldUpNobody(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	in := api.NewRoutes(n.Node.api, api.Routes)
	n.Node.api.AddEventRoutes(in)
	send := func(ctx context.Context, body io.Reader) *httptest.ResponseRecorder {
		q := httptest.NewRequestWithContext(ctx, http.MethodPost, "/v1/events", body)
		q.Header.Set("Content-Type", "application/json")
		q.Header.Set("Authorization", "Bearer "+n.token)
		w := httptest.NewRecorder()
		in.ServeHTTP(w, q)
		return w
	}
	slow := stuck{make(chan struct{}), make(chan struct{})}
	var sending sync.WaitGroup
	for range api.MostIngests {
		sending.Go(func() {
			if w := send(t.Context(), slow); w.Code != http.StatusServiceUnavailable || w.Header().Get("Retry-After") == "" {
				t.Errorf("to a slow one: %d %s", w.Code, w.Body)
			}
		})
		<-slow.asked
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if w := send(ctx, strings.NewReader("{}")); w.Body.String() != "{\"kept\":1}\n" {
		t.Errorf("to a quick one: %d %s", w.Code, w.Body)
	}
	close(slow.free)
	sending.Wait()
}
