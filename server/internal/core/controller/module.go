package controller

import (
	"context"
	"errors"
	"net/http"
	"time"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/subjects"
	"banyan/store"
	"banyan/tree"

	"connectrpc.com/connect"
	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
)

// Env is what every module gets from the node that it is part of.
type Env struct {
	Name     string // of the node
	ID       model.NodeID
	Dir      string // the data directory
	Version  string // of the program
	Started  time.Time
	Now      func() time.Time
	Log      hclog.Logger
	Tree     *tree.Tree
	Subjects *subjects.Index // of the tree's contexts
	Store    *store.Store
	Commits  *Commits
	Kinds    Kinds   // of all modules; complete before the tree is loaded
	Cluster  Cluster // nil on a single node
	// Releases says which versions the node has run, and which one its whole cluster has reached.
	Releases *releases.Node
}

// Cutoff returns the time before which data is older than age and may be deleted. Unlike Now, it
// ignores forward jumps of the clock.
func (e *Env) Cutoff(age time.Duration) time.Time {
	if e.Store == nil {
		return e.Now().Add(-age)
	}
	return e.Store.Cutoff(e.Now(), age)
}

// Reached returns the current time for issuing and expiring credentials. Unlike Now, it ignores
// backward jumps of the clock.
func (e *Env) Reached() time.Time {
	if e.Store == nil {
		return e.Now()
	}
	return e.Store.Reached(e.Now())
}

// ClockSetBackFrom returns the latest time from which the clock has fallen behind, or zero.
func (e *Env) ClockSetBackFrom() time.Time {
	if e.Store == nil {
		return time.Time{}
	}
	return e.Store.ClockSetBackFrom()
}

// LastClockJump returns the newest jump of the clock since the start, or zeros.
func (e *Env) LastClockJump() (from, to time.Time) {
	if e.Store == nil {
		return from, to
	}
	jump := e.Store.LastClockJump()
	return jump.From, jump.To
}

// Cluster is what modules need from the cluster whose leader runs them. Commits and events are
// replicated automatically, without this interface.
type Cluster interface {
	// Confirm fails unless this member is still the leader.
	Confirm(ctx context.Context) error
	// Share replicates a small file of the node's directory, and writes it on every member.
	Share(name string, content []byte) error
	// LinkAddresses are where peers reach the members.
	LinkAddresses() []string
	// Pinned returns why a device pinned to member must not run on this member, or nil if it may.
	Pinned(member string) error
	// Successors returns this member's name, and those of the voters that could lead in its place.
	Successors(ctx context.Context) (self string, others []string)
	// Transfer stops the node, and passes the leadership to a member.
	Transfer(ctx context.Context, member string) error
}

// Module is everything that one feature adds to a node. All fields but Name are optional.
type Module struct {
	Name  string
	Kinds []Declaration
	Roots []Root
	// Observe is called with all own contexts when the tree is loaded, and after each commit with
	// those that changed.
	Observe Observer
	// Start runs once, after stored contexts were upgraded and before any task. It may commit.
	Start func(ctx context.Context) error
	Tasks []Task
	// Metrics are served at /metrics.
	Metrics []prometheus.Collector
	// Checks adds findings to `banyan doctor`. It names only what the caller may see.
	Checks   func(ctx context.Context, by access.Principal) []doctor.Finding
	Routes   []Route
	Services []Service
	// Wrap is middleware around everything that the API listener serves.
	Wrap func(next http.Handler) http.Handler
}

// Declaration is a kind of context with its schema. Stored contexts refer to the schema by its
// hash, so any change, even of a description, rebinds them at the next start.
type Declaration struct {
	Schema model.Schema
	Kind   Kind
}

// Root is an ordinary top-level folder that the node creates at start where the path is free.
// Whatever a user already has there, or has mounted there, stays as it is.
type Root struct {
	Path  model.Path
	Label string
}

// Task is a goroutine of a module. Run blocks until ctx ends; if it returns earlier, the node stops.
type Task struct {
	Name string
	Run  func(ctx context.Context) error
}

// ErrReload is the result of a task that ends all tasks, so that the node is loaded again from what it has stored.
var ErrReload = errors.New("the node has to be loaded again")

// Route is a plain HTTP route on the API listener. The handler runs only for callers who meet the
// requirement.
type Route struct {
	Pattern     string // with its method, such as "GET /metrics"
	Requirement access.Requirement
	Handler     http.Handler
	// BasicAuth also accepts an API token as a password, for programs that cannot send it otherwise.
	BasicAuth bool
	// Intake marks a route that receives data from senders, whose refused requests raise an alert.
	// Its value is the destination of a request that names none, or "/". It implies BasicAuth.
	Intake string
	// Compressed makes the route respond with gzip if the client accepts that.
	Compressed bool
	// Anonymous marks a public route that ignores credentials and does its own rate limiting. The
	// API never refuses a request on its behalf, so its clients see none of the API's error texts.
	Anonymous bool
}

// Service is a gRPC service on the API listener. A method that Methods does not list is refused.
type Service struct {
	Name    string // in full, for reflection
	Methods access.Methods
	Handler func(options ...connect.HandlerOption) (path string, handler http.Handler)
}
