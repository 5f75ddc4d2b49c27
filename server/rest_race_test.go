package server

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"banyan/access"
	"banyan/internal/rest"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/serving/api"
)

// overtaking is a route to an owner that refuses each request because of a concurrent change, which
// reaches this node only after the refusal.
type overtaking struct {
	router.Forwarder
	done func()
}

func (o overtaking) Forward(context.Context, access.Principal, router.Request) (router.Response, error) {
	go o.done()
	return router.Response{}, &model.Error{Kind: model.KindConflict, Node: "below", Edit: 1, Detail: "it has another revision"}
}

// TestRESTLostRaceBelowAMount checks that the loser of two concurrent edits of a remote context gets
// the current revision, even though this node learns it later than the owner.
func TestRESTLostRaceBelowAMount(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, below := startNode(t), makeNode(t, "below")
	here := &linkedNode{t: t, Node: n.Node}
	linkUp(below, here, "below", "/below", "configure")
	if _, err := below.execute(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/sim"), Kind: "simulator"}); err != nil {
		t.Fatal(err)
	}
	here.waits("/below/devices/sim:step", func(v string) bool { return strings.HasSuffix(v, "good") })
	step := 100.0
	router, asked := *n.router, n.Node.api
	router.Forward = overtaking{n.router.Forward, func() {
		if _, err := below.execute(setRequest("/devices/sim", "step", model.Float64(step))); err != nil {
			t.Error(err)
		}
	}}
	asked.Router = &router
	handler := rest.New(rest.Config{Core: api.RestCore{API: asked}, Enter: func(r *http.Request, _ access.Requirement) (context.Context, error) {
		return auth.WithCaller(r.Context(), auth.Caller{Principal: n.admin()}), nil
	}})
	for _, second := range [][3]string{
		{http.MethodPut, "/values/below/devices/sim:step", `{"value":1}`}, {http.MethodPut, "/settings/below/devices/sim", `{"settings":{"step":1}}`},
		{http.MethodDelete, "/contexts/below/devices/sim", ""},
	} {
		step++
		read := n.rest(n.token, http.MethodGet, "/contexts/below/devices/sim", "").header.Get("ETag")
		request := httptest.NewRequestWithContext(t.Context(), second[0], rest.Prefix+second[1], strings.NewReader(second[2]))
		request.Header.Set("If-Match", read)
		request.Header.Set("Content-Type", "application/json")
		answer := httptest.NewRecorder()
		handler.ServeHTTP(answer, request)
		now, _ := n.tree.Lookup(model.MustPath("/below/devices/sim"))
		if tag := answer.Header().Get("ETag"); answer.Code != http.StatusPreconditionFailed || tag == read || tag != `"`+now.Version.String()+`"` {
			t.Errorf("%s %s: %d %s", second[0], second[1], answer.Code, answer.Body)
		}
	}
}
