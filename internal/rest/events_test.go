package rest

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// refusing is a core that refuses whatever is asked about events.
type refusing struct {
	Core
	err error
}

func (r refusing) Read(context.Context, *apiv1.ReadRequest) (*apiv1.ReadResponse, error) {
	return nil, r.err
}

func (r refusing) Tail(context.Context, *apiv1.TailRequest, func(*apiv1.TailResponse) error) error {
	return r.err
}

func (r refusing) Search(context.Context, *apiv1.SearchRequest) (*apiv1.SearchResponse, error) {
	return nil, r.err
}

func (r refusing) Count(context.Context, *apiv1.CountRequest) (*apiv1.CountResponse, error) {
	return nil, r.err
}

// TestRefusalsOfEventsAreDescribed checks that the OpenAPI document lists the errors of the event
// operations: a path or saved search may not exist, and a single log may be slow.
func TestRefusalsOfEventsAreDescribed(t *testing.T) {
	needs.Time(t)
	described := describe(t, New(Config{}))
	both := []model.ErrorKind{model.KindInvalid, model.KindNotFound, model.KindTimeout}
	for path, kinds := range map[string][]model.ErrorKind{"/events": both, "/tail": both, "/search": both[:2], "/count": both[:2]} {
		for _, kind := range kinds {
			answer := httptest.NewRecorder()
			New(Config{Core: refusing{err: model.Errorf(kind, "no")}, Enter: letIn}).ServeHTTP(answer, httptest.NewRequest(http.MethodGet, Prefix+path, nil))
			if answer.Code < 400 || described.Paths[path]["get"].Responses[strconv.Itoa(answer.Code)] == nil {
				t.Errorf("%s answers %d, which the document does not say", path, answer.Code)
			}
		}
	}
}
