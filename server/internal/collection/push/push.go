// Package push serves the routes on which devices send their values, by HTTP and WebSocket. It
// authorizes each message and hands it to the device. It does not read messages: devices/push does.
package push

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
	"unicode/utf8"

	"banyan/access"
	driver "banyan/devices/push"
	"banyan/model"
	"banyan/server/internal/collection/devicehub"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/senders"
	"banyan/tree"
)

// deliverTimeout bounds the time for one message, which may travel over links.
const deliverTimeout = 30 * time.Second

// Config holds the module's dependencies.
type Config struct {
	Tree    *tree.Tree
	Router  *router.Router
	Devices *devicehub.Hub
	Keys    *JobKeys
	Senders *senders.Tracker
	// EnterStream counts a connection against the caller's limits. Its context ends with the token.
	EnterStream func(context.Context) (within context.Context, leave func(), err error)
}

type routes struct {
	Config
}

// Module registers the routes with a node.
func Module(cfg Config) controller.Module {
	r := routes{cfg}
	need := access.Requirement{Who: access.Entitled, Right: model.RightOperate, Field: "path"}
	byKey := access.Requirement{Who: access.Public}
	return controller.Module{Name: "push", Observe: r.Keys.observe, Routes: []controller.Route{
		{Pattern: "POST /v1/push", Requirement: need, Handler: http.HandlerFunc(r.post), Intake: "/"},
		{Pattern: "GET /v1/push", Requirement: need, Handler: http.HandlerFunc(r.socket), Intake: "/"},
		{Pattern: "GET " + driver.JobRoute + "/{path...}", Requirement: byKey, Handler: http.HandlerFunc(r.job)},
		{Pattern: "POST " + driver.JobRoute + "/{path...}", Requirement: byKey, Handler: http.HandlerFunc(r.job)},
	}}
}

// target returns the device that a request names, if its caller may push to it now.
func (r routes) target(q *http.Request) (tree.Context, error) {
	text := cmp.Or(q.URL.Query().Get("path"), q.Header.Get("Banyan-Path"))
	if text == "" {
		return tree.Context{}, model.Errorf(model.KindInvalid, "name a push device in the parameter path or the header Banyan-Path")
	}
	path, err := model.ParsePath(text)
	if err != nil {
		return tree.Context{}, err
	}
	who := auth.CallerOf(q.Context()).Principal
	at := model.Address{Path: path}
	c, err := r.Router.Look(who, driver.Function, at)
	if err != nil {
		return c, err
	}
	if c.Schema.Kind != driver.Kind {
		return c, model.Errorf(model.KindNotFound, "%s is not a push device", path)
	}
	function := access.Entity{Path: path, Kind: driver.Kind, Name: driver.Function, Sort: model.EntryFunction}
	return c, r.Router.Decide(who, function, model.RightOperate, true).Err(driver.Function, at)
}

// deliver hands a message to a device. A local one is called directly, because values are not
// commands: the router would write two audit rows for each. The message is answered with what
// outcome returns, which waits until the readings are on disk.
func (r routes) deliver(ctx context.Context, to *tree.Context, body []byte) (outcome func(context.Context) error) {
	ctx, cancel := context.WithTimeout(ctx, deliverTimeout)
	defer cancel()
	ctx, stored := driver.Later(ctx)
	var err error
	arguments := []model.Argument{{Name: "payload", Value: model.String(string(body))}}
	if !utf8.Valid(body) {
		arguments[0] = model.Argument{Name: "binary", Value: model.Bytes(body)}
	}
	who := auth.CallerOf(ctx).Principal
	if controller.Own(to) {
		_, err = r.Devices.Call(ctx, to, driver.Function, arguments, who)
	} else {
		_, err = r.Router.Execute(ctx, who, router.Request{Op: controller.OpCall, Path: to.Path, Name: driver.Function, Arguments: arguments})
	}
	return func(ctx context.Context) error { return cmp.Or(stored(ctx), err) }
}

func (r routes) post(w http.ResponseWriter, q *http.Request) {
	to, err := r.target(q)
	if err != nil {
		refuse(w, err)
		return
	}
	if encoding := q.Header.Get("Content-Encoding"); encoding != "" && encoding != "identity" {
		http.Error(w, "send the message without compression", http.StatusUnsupportedMediaType)
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, q.Body, driver.MaxBytes))
	switch {
	case errors.As(err, new(*http.MaxBytesError)):
		http.Error(w, "the message is larger than 256 KiB", http.StatusRequestEntityTooLarge)
		return
	case err != nil:
		http.Error(w, "the message did not arrive in full", http.StatusBadRequest)
		return
	case strings.HasPrefix(q.Header.Get("Content-Type"), "application/x-www-form-urlencoded"):
		body = formAsJSON(body)
	}
	if err := r.deliver(q.Context(), &to, body)(q.Context()); err != nil {
		refuse(w, err)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// formAsJSON rewrites a form as a JSON object. Other bodies are returned unchanged, because curl and
// many devices label everything as a form.
func formAsJSON(body []byte) []byte {
	text := strings.TrimSpace(string(body))
	name, _, found := strings.Cut(text, "=")
	form, err := url.ParseQuery(text)
	if !found || err != nil || strings.ContainsAny(name, `{"'`) {
		return body
	}
	object := map[string]any{}
	for name, values := range form {
		value := values[len(values)-1]
		object[name] = value
		if json.Valid([]byte(value)) && !driver.IsIdentifier(value) {
			object[name] = json.RawMessage(value)
		}
	}
	encoded, _ := json.Marshal(object) // strings and valid JSON always encode
	return encoded
}

func refuse(w http.ResponseWriter, err error) {
	status := map[model.ErrorKind]int{
		model.KindInvalid: http.StatusBadRequest, model.KindDenied: http.StatusForbidden,
		model.KindNotFound: http.StatusNotFound, model.KindExhausted: http.StatusTooManyRequests,
	}[model.KindOf(err)]
	http.Error(w, err.Error(), cmp.Or(status, http.StatusServiceUnavailable))
}
