package api

import (
	"cmp"
	"context"
	"net"
	"net/http"

	"banyan/access"
	"banyan/events/ingest"
	"banyan/model"
	"banyan/rest"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/correlation"
	"banyan/server/internal/events/eventlog"
	"banyan/server/internal/serving/api/dedup"
	"banyan/tree"
)

// AddEventRoutes serves event ingestion by OTLP and plain JSON. The parameter path names the
// context, /events by default, which the caller must be allowed to operate. The parameter log is
// event or alert. The headers Banyan-Path and Banyan-Log replace the parameters, which gRPC and
// some exporters cannot send.
func (a *API) AddEventRoutes(r *routes) {
	in := newIntake()
	for pattern, handler := range map[string]http.Handler{
		"POST /v1/logs":   ingest.OTLP(ingested{a}, ingest.Config{}),
		"POST /v1/events": ingest.JSON(ingested{a}, ingest.Config{}),

		"POST " + ingest.GRPCPath: ingest.OTLP(ingested{a}, ingest.Config{}),
	} {
		r.HandleFunc(pattern, func(w http.ResponseWriter, q *http.Request) {
			log, err := a.node.Logs.LogNamed(cmp.Or(q.URL.Query().Get("log"), q.Header.Get("Banyan-Log")))
			if err != nil {
				r.refused(w, q, err)
				return
			}
			at, err := a.eventTarget(auth.CallerOf(q.Context()).Principal, cmp.Or(q.URL.Query().Get("path"), q.Header.Get("Banyan-Path")))
			if err != nil {
				r.refused(w, q, err)
				return
			}
			defer in.admit(q)()
			handler.ServeHTTP(w, q.WithContext(context.WithValue(q.Context(), ingestKey{}, &ingestTo{log, at.ID, dedup.KeyOf(q.Header)})))
		})
	}
}

func isOTLP(r *http.Request) bool { return r.URL.Path == "/v1/logs" || r.URL.Path == ingest.GRPCPath }

type ingestKey struct{}

// ingestTo is the destination of a request's events.
type ingestTo struct {
	log *eventlog.Log
	of  model.ContextID
	key dedup.Key // of the next part
}

// ingested stores events from HTTP for the context that the request was authorized for.
type ingested struct{ api *API }

// Record implements ingest.Recorder.
func (i ingested) Record(ctx context.Context, happened []model.Event) (int, error) {
	from, _, _ := net.SplitHostPort(auth.CallerOf(ctx).From)
	to := ctx.Value(ingestKey{}).(*ingestTo)
	kept, err := i.api.appender.Append(ctx, to.log, to.of, happened, from, to.key)
	to.key.Part++
	err = rest.Interrupted(ctx, err)
	if err != nil && model.KindOf(err) == model.KindInternal {
		i.api.node.Log.Error("events received over HTTP could not be stored", "error", err)
	}
	return kept.Count, err
}

// eventTarget returns the context to append events to, /events by default, if the caller may.
func (a *API) eventTarget(who access.Principal, text string) (tree.Context, error) {
	path := controller.EventsPath
	if text != "" {
		var err error
		if path, err = model.ParsePath(text); err != nil {
			return tree.Context{}, err
		}
	}
	at := model.Address{Path: path}
	c, err := a.Router.Look(who, "append events", at)
	if err != nil {
		return c, err
	}
	if err := a.Router.Decide(who, access.Entity{Path: c.Path, Kind: c.Schema.Kind}, model.RightOperate, false).Err("append events", at); err != nil {
		return c, err
	}
	if !controller.Own(&c) {
		return c, &model.Error{
			Kind: model.KindUnsupported, Op: "append events", Path: path, Detail: "another node owns it",
			Remedy: "append them at " + c.Route.Names()[len(c.Route.Names())-1],
		}
	}
	if c.Schema.Kind == correlation.KindRule { // a rule resumes after the last finding among its events
		return c, &model.Error{
			Kind: model.KindUnsupported, Op: "append events", Path: path, Detail: "a rule generates its own events", Remedy: "append them to what they are about, or to " + controller.EventsPath.String(),
		}
	}
	return c, nil
}
