// Package profiling serves Go's runtime profiles and declares who may fetch them. It does not
// enforce that or audit downloads; package api does.
package profiling

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"io"
	"net/http"
	"runtime"
	"runtime/pprof"
	"runtime/trace"
	"strconv"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/internal/invalid"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// Package net/http/pprof is not used: it also serves the command line and symbols, and registers
// itself on the default mux when it is imported.

const (
	defaultProfileSeconds = 30
	maxProfileSeconds     = 300
	maxProfileBytes       = 64 << 20 // a profile is held in memory until it is complete
)

// sampling is locked while a profile is being recorded. Like the profilers, it is process-wide.
var sampling sync.Mutex

// recorders start the profiles that are recorded over some time. The others are snapshots.
var recorders = map[string]func(to io.Writer) (stop func() error, err error){
	"profile": func(to io.Writer) (func() error, error) {
		return func() error { pprof.StopCPUProfile(); return nil }, pprof.StartCPUProfile(to)
	},
	"trace": func(to io.Writer) (func() error, error) {
		return func() error { trace.Stop(); return nil }, trace.Start(to)
	},
	"block": func(to io.Writer) (func() error, error) {
		runtime.SetBlockProfileRate(int(10 * time.Microsecond))
		return func() error { runtime.SetBlockProfileRate(0); return pprof.Lookup("block").WriteTo(to, 0) }, nil
	},
	"mutex": func(to io.Writer) (func() error, error) {
		before := runtime.SetMutexProfileFraction(10)
		return func() error { runtime.SetMutexProfileFraction(before); return pprof.Lookup("mutex").WriteTo(to, 0) }, nil
	},
}

// Routes has a route for each profile, so that the audit log names the one that was fetched.
func Routes() (all []controller.Route) {
	for _, name := range []string{"profile", "heap", "allocs", "goroutine", "threadcreate", "block", "mutex", "trace"} {
		all = append(all, controller.Route{
			Pattern:     "GET /debug/pprof/" + name,
			Requirement: access.Requirement{Who: access.Entitled, Right: model.RightAdminister, Field: controller.SystemPath.String()},
			Handler:     http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serveProfile(w, r, name) }),
		})
	}
	return all
}

func serveProfile(w http.ResponseWriter, r *http.Request, name string) {
	ctx, cancel := context.WithCancelCause(r.Context())
	defer cancel(nil)
	out := &profileBuffer{overflow: cancel}
	err := writeProfile(ctx, out, r, name)
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		rest.Refuse(w, err)
		return
	}
	sum := sha256.Sum256(out.content.Bytes())
	header := w.Header()
	header.Set("Content-Type", "application/octet-stream")
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Content-Length", strconv.Itoa(out.content.Len()))
	header.Set("Cache-Control", "no-store")
	header.Set("Repr-Digest", "sha-256=:"+base64.StdEncoding.EncodeToString(sum[:])+":") // RFC 9530
	_, _ = out.content.WriteTo(w)                                                        // fails only if the client is gone
}

func writeProfile(ctx context.Context, to io.Writer, r *http.Request, name string) error {
	record, timed := recorders[name]
	parameter := "debug"
	value := 0
	low := 0
	high := 2
	if timed {
		parameter = "seconds"
		value = defaultProfileSeconds
		low = 1
		high = maxProfileSeconds
	}
	for given, texts := range r.URL.Query() {
		if given != parameter {
			return invalid.Input("it takes only "+parameter, "this profile has no parameter %.40q", given)
		}
		var err error
		if value, err = strconv.Atoi(texts[0]); err != nil || value < low || value > high {
			return invalid.Input("", "%s must be a whole number from %d to %d", parameter, low, high)
		}
	}
	if !timed {
		if name == "heap" || name == "allocs" {
			runtime.GC() // these show the state at the last collection
		}
		return pprof.Lookup(name).WriteTo(to, value)
	}
	busy := &model.Error{Kind: model.KindConflict, Detail: "another profile is being recorded", Remedy: "try again when it has finished"}
	if !sampling.TryLock() {
		return busy
	}
	defer sampling.Unlock()
	stop, err := record(to)
	if err != nil {
		return busy // the runtime has no other reason
	}
	backoff.Sleep(ctx, time.Duration(value)*time.Second)
	return stop()
}

// profileBuffer collects a profile, and calls overflow if it exceeds maxProfileBytes. The runtime
// ignores the errors of its writes.
type profileBuffer struct {
	content  bytes.Buffer
	overflow context.CancelCauseFunc
}

func (b *profileBuffer) Write(p []byte) (int, error) {
	if b.content.Len()+len(p) <= maxProfileBytes {
		return b.content.Write(p)
	}
	err := &model.Error{Kind: model.KindExhausted, Detail: "the profile is larger than 64 MiB", Remedy: "record fewer seconds, or leave out debug"}
	b.overflow(err)
	return 0, err
}
