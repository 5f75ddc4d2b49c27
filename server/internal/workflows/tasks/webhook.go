package tasks

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"io"
	"net/http"
	"time"
	"unicode/utf8"

	"banyan/internal/rest"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/workflows/tasks/script"
)

// webhookWait is the longest that a webhook waits for its run, or for another node.
const webhookWait = 25 * time.Second

// ServeHTTP is the webhook: any body becomes the input of a run. It calls the function run, so that
// mounts, rights and the audit log apply as for any call.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	results, err := s.webhook(r)
	if err != nil {
		rest.Refuse(w, rest.Interrupted(r.Context(), err))
		return
	}
	answer := struct {
		Run    int64           `json:"run"`
		Status string          `json:"status"`
		Result json.RawMessage `json:"result,omitempty"`
		Error  string          `json:"error,omitempty"`
	}{results["run"].Int64(), results["status"].Text(), json.RawMessage(results["result"].Text()), results["error"].Text()}
	code := http.StatusUnprocessableEntity // not 5xx: the sender must not repeat a run that is stored
	switch answer.Status {
	case statusWaiting, statusRunning:
		code = http.StatusAccepted
	case script.OK:
		code = http.StatusOK
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(answer) // it fails only when the client has gone
}

func (s *Service) webhook(r *http.Request) (controller.Arguments, error) {
	const op = "run"
	who := auth.CallerOf(r.Context()).Principal
	query := r.URL.Query()
	path, err := model.ParsePath(query.Get("path"))
	if err != nil {
		return nil, &model.Error{Kind: model.KindInvalid, Err: err, Remedy: "name the task, as in /v1/tasks?path=/tasks/NAME"}
	}
	wait, valid := model.ParseBool(query.Get("wait"))
	if query.Has("wait") && !valid {
		return nil, model.Errorf(model.KindInvalid, "wait is true or false")
	}

	c, err := s.cfg.Router.Look(who, op, model.Address{Path: path})
	if err != nil {
		return nil, err
	} else if c.Schema.Kind != kind {
		return nil, model.Errorf(model.KindInvalid, "%s is not a task", path)
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, script.MaxInput+1))
	switch {
	case err != nil:
		return nil, model.Errorf(model.KindInvalid, "the body could not be read: %w", err)
	case len(body) > script.MaxInput:
		return nil, model.Errorf(model.KindInvalid, "the body is larger than %d KiB", script.MaxInput>>10)
	case !utf8.Valid(body):
		return nil, model.Errorf(model.KindInvalid, "the body is not UTF-8 text")
	}

	q := router.Request{Op: controller.OpCall, Path: path, Name: functionRun, Arguments: []model.Argument{
		{Name: "input", Value: model.String(string(body))}, {Name: "async", Value: model.Bool(!wait)}, {Name: "webhook", Value: model.Bool(true)},
	}}
	key := r.Header.Get("Idempotency-Key")
	if key != "" {
		sum := sha256.Sum256([]byte(who.Chain.String() + "\n" + c.ID.String() + "\n" + key))
		q.ID = [16]byte(sum[:16])
	}
	ctx, cancel := context.WithTimeout(r.Context(), webhookWait)
	defer cancel()
	done, err := s.cfg.Router.Execute(ctx, who, q)
	if key != "" && model.KindOf(err) == model.KindInvalid && model.HasCode(err, model.CodeRequestIDReused) {
		return nil, &model.Error{
			Kind: model.KindInvalid, Detail: "this Idempotency-Key was already used with another body or another value of wait",
			Remedy: "repeat the request unchanged, or use a new key",
		}
	}
	return controller.ArgumentsOf(done.Results), err
}
