package rest

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
)

// happenings is a core in which two events happen at once, after a while.
type happenings struct {
	Core
	asked *apiv1.TailRequest
}

func (h *happenings) Tail(_ context.Context, q *apiv1.TailRequest, send func(*apiv1.TailResponse) error) error {
	h.asked = q
	if err := send(&apiv1.TailResponse{Cursor: "6"}); err != nil {
		return err
	}
	time.Sleep(20 * time.Second)
	if err := send(&apiv1.TailResponse{Cursor: "9", Events: []*apiv1.Event{{Key: "7", Message: "one"}, {Key: "9", Message: "two"}}}); err != nil {
		return err
	}
	return model.Errorf(model.KindUnauthenticated, "the session has ended")
}

// TestTail checks that a resume ID precedes the first event, that each event has its own ID, and that
// the end has none, so that it does not replace the last one.
func TestTail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		core, w := &happenings{}, httptest.NewRecorder()
		request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, Prefix+"/tail?last=3&severity=error&log=alert", nil)
		request.Header.Set("Last-Event-ID", "5")
		New(Config{Core: core, Enter: letIn}).ServeHTTP(w, request)
		const event = `"node":"","position":"","committed":"","severity":"",`
		want := "retry: 2000\n\nid: 6\n\n: alive\n\n" +
			"event: event\nid: 7\ndata: {\"key\":\"7\"," + event + "\"message\":\"one\"}\n\n" +
			"event: event\nid: 9\ndata: {\"key\":\"9\"," + event + "\"message\":\"two\"}\n\n" +
			"event: problem\ndata: {\"type\":\"urn:banyan:problem:unauthenticated\","
		if got := w.Body.String(); len(got) < len(want) || got[:len(want)] != want {
			t.Errorf("%s", got)
		}
		if q := core.asked; q.GetAfter() != "5" || q.GetLast() != 3 || q.GetLog() != "alert" || q.GetFilter().GetSeverity() != "error" {
			t.Errorf("it asks for %v", q)
		}
	})
}
