package rest

import (
	"context"
	"net/http"
	"strconv"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/danielgtaylor/huma/v2"
)

// Keep holds the parameters that ask the node to queue a request durably, and to retry it until the
// owner answers.
type Keep struct {
	Until  string `query:"until" maxLength:"64" example:"10m" doc:"A duration such as 10m, or a time, at most 7 days ahead. The node queues the request and retries until the owner answers or this time passes. If it is still pending after 2 s, the response is 202 with its URL in Location."`
	Prefer string `header:"Prefer" maxLength:"256" example:"respond-async" doc:"With until, respond-async returns as soon as the request is queued."`
}

// queueable is implemented by the requests that accept the parameter until.
type queueable interface{ async() bool }

// documentAccepted documents the 202 response for a queued request that is still pending. It has
// the same body as the success response.
func (h *Handler) documentAccepted(o operation) {
	item := h.api.OpenAPI().Paths[o.path]
	for _, op := range []*huma.Operation{item.Put, item.Post, item.Patch, item.Delete} {
		if op == nil || op.OperationID != o.id {
			continue
		}
		usual := *op.Responses[strconv.Itoa(max(o.status, http.StatusOK))]
		usual.Description = "The request is queued and still pending. Location gives its URL."
		op.Responses[strconv.Itoa(http.StatusAccepted)] = &usual
	}
}

func (k *Keep) async() bool {
	for word := range strings.SplitSeq(k.Prefer, ",") {
		if strings.EqualFold(strings.TrimSpace(word), "respond-async") {
			return k.Until != ""
		}
	}
	return false
}

// KeptRequest is the state of a queued request.
type KeptRequest struct {
	ID        string   `json:"id" example:"00112233445566778899aabbccddeeff" doc:"The same at all nodes."`
	Role      string   `json:"role" enum:"made,passed,owner" doc:"This node's role: it made the request, forwarded it (passed), or executes it (owner)."`
	Fate      string   `json:"fate" enum:"pending,sent,started,done,failed,expired,unknown" doc:"The request's state. The last four are final; unknown means that it may or may not have run."`
	Since     string   `json:"since" doc:"When it entered this state."`
	Operation string   `json:"operation" example:"set" doc:"The requested operation."`
	Path      string   `json:"path" doc:"The target context."`
	Name      string   `json:"name,omitempty" doc:"The name of the setting, variable or function."`
	Who       string   `json:"who,omitempty" doc:"Its author. Shown only to the author and the node's administrators."`
	Made      string   `json:"made" doc:"When it was made. All times are by this node's clock."`
	Until     string   `json:"until" doc:"Its deadline, after which it is not started."`
	Attempts  int64    `json:"attempts" doc:"How often it was sent from here."`
	Via       []string `json:"via,omitempty" nullable:"false" doc:"The nodes that it went through, the owner last, as far as they are known."`
	Kind      string   `json:"kind,omitempty" doc:"The kind of the error."`
	Problem   string   `json:"problem,omitempty" doc:"Why it failed or could not be sent. Shown only to its author and the node's administrators."`
	Revision  string   `json:"revision,omitempty" doc:"The context's new revision."`
	Results   []Result `json:"results,omitempty" nullable:"false" doc:"The results of a function call."`

	Command *CommandReport `json:"command,omitempty" doc:"Of a command to equipment: whether the device has followed it."`
}

func queuedRequestOf(info *apiv1.RequestInfo) *KeptRequest {
	if info == nil {
		return nil
	}
	k := &KeptRequest{
		ID: info.GetId(), Role: info.GetRole(), Fate: info.GetFate(), Since: info.GetSince(), Operation: info.GetOperation(), Path: info.GetPath(),
		Name: info.GetName(), Who: info.GetWho(), Made: info.GetMade(), Until: info.GetUntil(), Attempts: info.GetAttempts(), Via: info.GetVia(),
		Kind: info.GetKind(), Problem: info.GetProblem(), Revision: info.GetRevision(), Command: commandOf(info.GetCommand()),
	}
	for _, r := range info.GetResults() {
		k.Results = append(k.Results, Result{Name: r.GetName(), Type: TypeName(r.GetType()), Value: Value{r.GetValue()}, Unit: r.GetUnit()})
	}
	return k
}

// statusAndLocation returns the response status and, for a pending request, its URL.
func statusAndLocation(queued *KeptRequest, usual int) (status int, location string) {
	if queued == nil || queued.Fate == model.FateDone.String() {
		return usual, ""
	}
	return http.StatusAccepted, Prefix + "/requests/" + queued.ID
}

type requestsQuery struct {
	Ended bool   `query:"ended" doc:"Include finished requests."`
	After string `query:"after" maxLength:"32" doc:"The last ID of the previous page."`
	Limit int32  `query:"limit" minimum:"0" maximum:"1000" doc:"The maximum number of requests; 0 means 200."`
}

// KeptRequests is a page of queued requests.
type KeptRequests struct {
	Requests []KeptRequest `json:"requests" nullable:"false" doc:"The newest first."`
	More     bool          `json:"more" doc:"There are others after the last one."`
}

type requestsAnswer struct{ Body KeptRequests }

// RequestParameter is the URL parameter that names a queued request.
type RequestParameter struct {
	ID string `path:"id" maxLength:"32" example:"00112233445566778899aabbccddeeff" doc:"The ID of the request."`
}

type oneRequest struct {
	RequestParameter
	Wait bool `query:"wait" doc:"Wait until the request has finished, for at most 30 s."`
}

type requestAnswer struct{ Body KeptRequest }

// addRequests registers the operations on queued requests.
func (h *Handler) addRequests() {
	register(h, operation{
		id: "listRequests", tag: "requests", method: http.MethodGet, path: "/requests", summary: "List queued requests",
		description: "Lists the caller's own requests, and those for contexts that the caller may see.", problems: []problemCase{badRequest},
	}, func(ctx context.Context, in *requestsQuery) (*requestsAnswer, error) {
		list, err := h.cfg.Core.Requests(ctx, &apiv1.RequestsRequest{Ended: in.Ended, After: in.After, Limit: in.Limit})
		if err != nil {
			return nil, err
		}
		out := KeptRequests{Requests: []KeptRequest{}, More: list.GetMore()}
		for _, info := range list.GetRequests() {
			out.Requests = append(out.Requests, *queuedRequestOf(info))
		}
		return &requestsAnswer{out}, nil
	})
	register(h, operation{
		id: "getRequest", tag: "requests", method: http.MethodGet, path: "/requests/{id}", summary: "Get the outcome of a request",
		description: "With wait, the response is delayed until the request has finished.", problems: []problemCase{badRequest, notFound},
	}, func(ctx context.Context, in *oneRequest) (*requestAnswer, error) {
		if in.ID == "" {
			return nil, noSuchResource()
		}
		list, err := h.cfg.Core.Requests(ctx, &apiv1.RequestsRequest{Id: in.ID, Wait: in.Wait})
		if err != nil {
			return nil, err
		}
		return &requestAnswer{*queuedRequestOf(list.GetRequests()[0])}, nil
	})
	register(h, operation{
		id: "cancelRequest", tag: "requests", method: http.MethodDelete, path: "/requests/{id}", summary: "Cancel a request that has not been sent",
		description: "Allowed for the request's author and the node's administrators. A request that has been sent may already have run, and cannot be cancelled.",
		problems:    []problemCase{badRequest, denied, notFound, conflict},
	}, func(ctx context.Context, in *RequestParameter) (*requestAnswer, error) {
		info, err := h.cfg.Core.CancelRequest(ctx, &apiv1.CancelRequestRequest{Id: in.ID})
		if err != nil {
			return nil, err
		}
		return &requestAnswer{*queuedRequestOf(info)}, nil
	})
}
