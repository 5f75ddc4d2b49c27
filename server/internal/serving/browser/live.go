package browser

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"time"

	"banyan/internal/rest"
	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

// Limits of a live connection.
const (
	heartbeat    = time.Second      // lets a page notice a dead connection within seconds
	writeTimeout = 20 * time.Second // a client that reads nothing for this long is disconnected
	maxStreams   = 32
)

var validKey = regexp.MustCompile(`^[A-Za-z0-9_-]{1,32}$`)

// connections are the open live connections, by ID.
type connections struct{ byID sync.Map }

// connection carries any number of the API's event streams as one response. Each stream is an
// ordinary request to the API with the connection's credentials, so the same rights and limits
// apply. Events of one stream keep their order. A slow reader slows all of its streams, and each
// then conflates or falls behind as it would on a connection of its own.
type connection struct {
	request *http.Request // its context ends with the connection
	log     hclog.Logger
	frames  chan []byte // unbuffered: nothing queues here
	running sync.WaitGroup

	mu      sync.Mutex // guards streams
	streams map[string]*stream
}

// serveLive answers with server-sent events until the page goes away or the session ends.
func (b *Browser) serveLive(w http.ResponseWriter, r *http.Request) error {
	ctx, leave, err := b.cfg.API.EnterStream(r.Context())
	if err != nil {
		return err
	}
	id := rand.Text()
	c := &connection{request: r.WithContext(ctx), log: b.cfg.Log, frames: make(chan []byte), streams: map[string]*stream{}}
	b.connections.byID.Store(id, c)
	defer func() {
		b.connections.byID.Delete(id)
		leave()
		c.mu.Lock() // after this no stream can start, because the context has ended
		c.streams = nil
		c.mu.Unlock()
		c.running.Wait()
	}()

	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // nginx would hold events back
	control := http.NewResponseController(w)
	ticker := time.NewTicker(heartbeat)
	defer ticker.Stop()
	frame := fmt.Appendf(nil, "event: hello\ndata: {\"id\":%q,\"time\":%q}\n\n", id, model.TimeOf(b.cfg.Now()))
	for writeFrame(w, control, frame) {
		select {
		case frame = <-c.frames:
		case <-ticker.C:
			frame = []byte(": alive\n\n")
		case <-ctx.Done():
			if model.KindOf(context.Cause(ctx)) == model.KindUnauthenticated {
				// The page must not wait to reconnect before it hides its data. The API's short write
				// deadline applies.
				_, _ = w.Write([]byte("event: ended\n\n"))
			}
			return nil
		}
	}
	return nil
}

// writeFrame reports whether the reader is still there.
func writeFrame(w http.ResponseWriter, control *http.ResponseController, frame []byte) bool {
	_ = control.SetWriteDeadline(time.Now().Add(writeTimeout)) // a writer without deadlines cannot stall
	_, err := w.Write(frame)
	return err == nil && control.Flush() == nil
}

// liveChange opens and closes streams of a connection.
type liveChange struct {
	Open  []opening `json:"open"`
	Close []string  `json:"close"`
}

type opening struct {
	Key         string `json:"key"`
	URL         string `json:"url"`
	LastEventID string `json:"last_event_id"`
}

// changeLive applies a liveChange. Only the session that opened a connection can change it.
func (b *Browser) changeLive(w http.ResponseWriter, r *http.Request) error {
	found, _ := b.connections.byID.Load(r.PathValue("id"))
	c, _ := found.(*connection)
	credentials := func(r *http.Request) []byte { return []byte(r.Header.Get("Authorization")) }
	if c == nil || subtle.ConstantTimeCompare(credentials(c.request), credentials(r)) != 1 {
		return errNoConnection()
	}
	var change liveChange
	if err := jsonBody(w, r, maxBody, &change); err != nil {
		return err
	}
	if err := c.apply(change); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func errNoConnection() error {
	return &model.Error{Kind: model.KindNotFound, Detail: "there is no such live connection", Remedy: "open one with GET /console/live"}
}

// apply closes streams, then opens streams. It stops at the first one that is refused.
func (c *connection) apply(change liveChange) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.request.Context().Err() != nil {
		return errNoConnection()
	}
	for _, key := range change.Close {
		if s := c.streams[key]; s != nil {
			s.cancel()
			delete(c.streams, key)
		}
	}
	for _, open := range change.Open {
		target, err := url.ParseRequestURI(open.URL)
		switch {
		case !validKey.MatchString(open.Key):
			return model.Errorf(model.KindInvalid, "a key has 1 to 32 letters, digits, - or _")
		case err != nil || !strings.HasPrefix(open.URL, rest.Prefix+"/"):
			return model.Errorf(model.KindInvalid, "stream %s: its URL must begin with %s/", open.Key, rest.Prefix)
		case c.streams[open.Key] != nil:
			return model.Errorf(model.KindExists, "stream %s is already open", open.Key)
		case len(c.streams) >= maxStreams:
			return model.Errorf(model.KindExhausted, "a live connection carries at most %d streams", maxStreams)
		}
		c.start(open, target)
	}
	return nil
}

// start runs a stream until it ends or is closed. The caller holds mu.
func (c *connection) start(open opening, target *url.URL) {
	ctx, cancel := context.WithCancel(c.request.Context())
	s := &stream{key: open.Key, frames: c.frames, done: ctx.Done(), cancel: cancel, header: http.Header{}}
	c.streams[open.Key] = s
	request := (&http.Request{
		Method: http.MethodGet, URL: target, RequestURI: open.URL, Body: http.NoBody,
		Host: c.request.Host, RemoteAddr: c.request.RemoteAddr,
		Header: http.Header{"Authorization": c.request.Header["Authorization"]},
	}).WithContext(ctx)
	if open.LastEventID != "" {
		request.Header.Set("Last-Event-ID", open.LastEventID)
	}
	c.running.Go(func() {
		defer cancel()
		c.serve(s, request)
		c.mu.Lock()
		if c.streams[open.Key] == s {
			delete(c.streams, open.Key)
		}
		c.mu.Unlock()
		s.finish()
	})
}

// serve runs a stream's request. It recovers from a panic, because net/http does that only in its own
// goroutines.
func (c *connection) serve(s *stream, request *http.Request) {
	defer func() {
		if what := recover(); what != nil && what != http.ErrAbortHandler { //nolint:errorlint // panicked with as it is
			c.log.Error("a stream panicked", "url", request.URL.Path, "panic", what)
		}
	}()
	originOf(c.request).api.ServeHTTP(s, request)
}
