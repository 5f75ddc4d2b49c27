package push

import (
	"context"
	"net/http"
	"sync"
	"time"

	driver "banyan/devices/push"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/senders"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
)

// pingEvery is also how long a client may take to answer a ping or to accept an answer.
const pingEvery = 30 * time.Second

// answer reports the outcome of one message.
type answer struct {
	Message int64  `json:"message"`
	Error   string `json:"error,omitempty"`
}

// socket serves a WebSocket connection on which a device sends messages.
func (r routes) socket(w http.ResponseWriter, q *http.Request) {
	if _, err := r.target(q); err != nil {
		refuse(w, err)
		return
	}
	ctx, leave, err := r.EnterStream(q.Context())
	if err != nil {
		refuse(w, err)
		return
	}
	defer leave()
	// Devices send arbitrary origins. Another site's page gains nothing from that: the session
	// cookie is accepted only from the console's own origin.
	conn, err := websocket.Accept(w, q, &websocket.AcceptOptions{InsecureSkipVerify: true})
	if err != nil {
		return // Accept has answered
	}
	conn.SetReadLimit(driver.MaxBytes)
	ctx, stop := context.WithCancel(ctx)
	var guard sync.WaitGroup
	guard.Go(func() { keepAlive(ctx, conn) })
	r.receive(ctx, conn, q)
	stop()
	guard.Wait()
}

// keepAlive closes the connection when the client stops answering or ctx ends.
func keepAlive(ctx context.Context, conn *websocket.Conn) {
	tick := time.NewTicker(pingEvery)
	defer tick.Stop()
	for err := error(nil); err == nil; {
		select {
		case <-tick.C:
			pingCtx, cancel := context.WithTimeout(ctx, pingEvery)
			err = conn.Ping(pingCtx)
			cancel()
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	if model.KindOf(context.Cause(ctx)) == model.KindUnauthenticated {
		_ = conn.Close(websocket.StatusPolicyViolation, "the token has ended") // the client may be gone
		return
	}
	_ = conn.CloseNow()
}

// maxUnanswered is how many messages of a connection may wait for the disk. Then reading waits too.
const maxUnanswered = 1024

// delivered is a message whose answer is due.
type delivered struct {
	outcome func(context.Context) error
	denied  bool
}

// receive delivers messages until the connection ends. Rights are checked for each. It does not wait
// for the answers, so that the messages of one connection can share a write to the disk.
func (r routes) receive(ctx context.Context, conn *websocket.Conn, q *http.Request) {
	due, ended := make(chan delivered, maxUnanswered), make(chan struct{})
	go func() {
		defer close(ended)
		reply(ctx, conn, due, q.URL.Query().Get("ack") == "true")
	}()
	defer func() {
		close(due)
		<-ended
	}()
	for {
		_, body, err := conn.Read(context.WithoutCancel(ctx)) // cancelling would close without a reason
		if err != nil || ctx.Err() != nil {
			return
		}
		to, denied := r.target(q)
		m := delivered{func(context.Context) error { return denied }, denied != nil}
		if !m.denied {
			m.outcome = r.recordingOutcome(to.Path, r.deliver(ctx, &to, body))
		}
		select {
		case due <- m:
		case <-ended:
			return
		}
		if m.denied {
			return
		}
	}
}

// recordingOutcome wraps outcome, so that the result is recorded for the sender once it is known.
func (r routes) recordingOutcome(to model.Path, outcome func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		err := outcome(ctx)
		if token := auth.CallerOf(ctx).Token; token != nil {
			r.Senders.NoteResult(token.ID, senders.Outcome{To: to}, err)
		}
		return err
	}
}

// reply answers messages in order. Unless acknowledge is set, it reports only errors.
func reply(ctx context.Context, conn *websocket.Conn, due <-chan delivered, acknowledge bool) {
	number := int64(0)
	for m := range due {
		number++
		result := answer{Message: number}
		if err := m.outcome(ctx); ctx.Err() != nil {
			return
		} else if err != nil {
			result.Error = err.Error()
		} else if !acknowledge {
			continue
		}
		writeCtx, cancel := context.WithTimeout(ctx, pingEvery)
		err := wsjson.Write(writeCtx, conn, result)
		cancel()
		if m.denied {
			_ = conn.Close(websocket.StatusPolicyViolation, "pushing to this path is no longer allowed")
		}
		if err != nil {
			return
		}
	}
}
