package rest

import (
	"context"
	"net/http"

	"banyan/access"
	"banyan/proto/apiv1"
)

// Tree is the part of Core that reads contexts.
type Tree interface {
	Get(context.Context, *apiv1.GetRequest) (*apiv1.Reading, error)
	Describe(context.Context, *apiv1.DescribeRequest) (*apiv1.ContextInfo, error)
	List(context.Context, *apiv1.ListRequest) (*apiv1.ListResponse, error)
	// Watch calls the function at least once with the current values, and then with each change,
	// until the context ends or an error occurs.
	Watch(context.Context, *apiv1.WatchRequest, func(*apiv1.WatchResponse, Phase) error) error
	// Export calls the function with each part. The message is reused for the next part.
	Export(context.Context, *apiv1.ExportRequest, func(*apiv1.ExportResponse) error) error
}

// Phase says whether a watch message belongs to the initial snapshot.
type Phase uint8

// Phases of a watch.
const (
	Changes  Phase = iota // changes after the snapshot
	Snapshot              // part of the initial snapshot
	Complete              // the last part of the snapshot
)

// Acts is the part of Core that makes changes: writes, function calls and queued requests.
type Acts interface {
	Set(context.Context, *apiv1.SetRequest) (*apiv1.SetResponse, error)
	Call(context.Context, *apiv1.CallRequest) (*apiv1.CallResponse, error)
	Create(context.Context, *apiv1.CreateRequest) (*apiv1.CreateResponse, error)
	Remove(context.Context, *apiv1.RemoveRequest) (*apiv1.RemoveResponse, error)
	Apply(context.Context, *apiv1.ApplyRequest) (*apiv1.ApplyResponse, error)
	Requests(context.Context, *apiv1.RequestsRequest) (*apiv1.RequestsResponse, error)
	CancelRequest(context.Context, *apiv1.CancelRequestRequest) (*apiv1.RequestInfo, error)
}

// Happened is the part of Core that reads and searches events.
type Happened interface {
	Read(context.Context, *apiv1.ReadRequest) (*apiv1.ReadResponse, error)
	Search(context.Context, *apiv1.SearchRequest) (*apiv1.SearchResponse, error)
	Count(context.Context, *apiv1.CountRequest) (*apiv1.CountResponse, error)
	// Tail calls the function once at the start, even without events, and then with new events,
	// until the context ends or an error occurs.
	Tail(context.Context, *apiv1.TailRequest, func(*apiv1.TailResponse) error) error
}

// Sessions is the part of Core that handles sessions and node information.
type Sessions interface {
	Login(context.Context, *apiv1.LoginRequest) (*apiv1.LoginResponse, error)
	Logout(context.Context, *apiv1.LogoutRequest) (*apiv1.LogoutResponse, error)
	Who(context.Context, *apiv1.WhoRequest) (*apiv1.WhoResponse, error)
	Info(context.Context, *apiv1.InfoRequest) (*apiv1.InfoResponse, error)
}

// Core is the set of RPC handlers that implement the operations. They return model errors.
type Core interface {
	Tree
	Acts
	Happened
	Sessions
}

// Enter authenticates and rate-limits a request before its body is read. The returned context
// carries the caller, for Core. An error with a RetryAfter method says when to retry.
type Enter func(*http.Request, access.Requirement) (context.Context, error)
