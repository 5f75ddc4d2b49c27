package api

import (
	"cmp"
	"context"
	"net"
	"net/http"

	"banyan/access"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/senders"
	"banyan/server/internal/events/correlation"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/ingest"
	"banyan/server/internal/serving/api/dedup"
	"banyan/tree"
)

// AddEventRoutes serves event ingestion by OTLP and plain JSON. The parameter path names the
// context, /events by default, which the caller must be allowed to operate. The parameter log is
// event or alert. The headers Banyan-Path and Banyan-Log replace the parameters, which gRPC and
// some exporters cannot send.
func (a *API) AddEventRoutes(r *routes) {
	in := newIntake()
	for pattern, handler := range map[string]func(ingest.Recorder, ingest.Config) http.Handler{
		"POST /v1/logs":   ingest.OTLP,
		"POST /v1/events": ingest.JSON,

		"POST " + ingest.GRPCPath: ingest.OTLP,
	} {
		r.HandleFunc(pattern, func(w http.ResponseWriter, q *http.Request) {
			log, err := a.node.Logs.LogNamed(cmp.Or(q.URL.Query().Get("log"), q.Header.Get("Banyan-Log")))
			if err != nil {
				r.writeError(w, q, err)
				return
			}
			target, err := a.eventTarget(auth.CallerOf(q.Context()).Principal, cmp.Or(q.URL.Query().Get("path"), q.Header.Get("Banyan-Path")))
			if err != nil {
				r.writeError(w, q, err)
				return
			}

			defer in.admit(q)()
			from, _, _ := net.SplitHostPort(auth.CallerOf(q.Context()).From)
			to := &requestRecorder{api: a, log: log, contextID: target.ID, source: from, key: dedup.KeyOf(q.Header)}
			handler(to, ingestConfig(log)).ServeHTTP(w, q)
		})
	}
}

func ingestConfig(log *eventrecorder.Log) ingest.Config {
	return ingest.Config{Quarantine: true, ShipperFormats: log.ShipperFormats()}
}

func isOTLP(r *http.Request) bool { return r.URL.Path == "/v1/logs" || r.URL.Path == ingest.GRPCPath }

// requestRecorder stores the events of one request, for the context that it was authorized for.
type requestRecorder struct {
	api       *API
	log       *eventrecorder.Log
	contextID model.ContextID
	source    string    // default for events without a source
	key       dedup.Key // idempotency key of the next part
}

var _ ingest.DropReporter = (*requestRecorder)(nil)

// Record implements ingest.Recorder.
func (i *requestRecorder) Record(ctx context.Context, events []model.Event) (int, error) {
	outcome, err := i.api.appender.Append(ctx, i.log, i.contextID, events, i.source, i.key)
	i.key.Part++

	switch err = rest.Interrupted(ctx, err); {
	case err == nil:
	case model.KindOf(err) == model.KindInternal:
		i.api.node.Log.Error("received events could not be stored", "error", err)
	case model.KindOf(err) == model.KindInvalid && !dedup.IsKeyReused(err):
		err = model.Errorf(model.KindInvalid, "%w: %v", ingest.ErrUnfit, err)
	}
	return outcome.Count, err
}

// Dropped implements ingest.DropReporter.
func (*requestRecorder) Dropped(ctx context.Context, count int, cause error) {
	senders.Dropped(ctx, count, cause.Error())
}

// RecordJSON stores a message of another protocol as /v1/events would. source is for events that have none.
func (a *API) RecordJSON(ctx context.Context, logID model.Log, path, source, text string) error {
	target, err := a.eventTarget(auth.CallerOf(ctx).Principal, path)
	if err != nil {
		return err
	}
	log := a.node.Logs.All[logID]
	return ingest.Store(ctx, &requestRecorder{api: a, log: log, contextID: target.ID, source: source}, text, ingestConfig(log))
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
