package senders

import (
	"context"
	"fmt"

	"banyan/model"
)

type requestKey struct{}

// Request collects what a handler reports besides its status. Only the request's goroutine may use
// it.
type Request struct {
	To      model.Path // if the URL does not name it
	Dropped string     // describes the records that were left out
	All     bool       // no record was stored
}

// WithRequest returns a context in which Dropped and SentTo fill in r.
func WithRequest(ctx context.Context, r *Request) context.Context {
	return context.WithValue(ctx, requestKey{}, r)
}

// IsDelivery reports whether a context is that of a request which only delivers data.
func IsDelivery(ctx context.Context) bool { return ctx.Value(requestKey{}) != nil }

// Dropped reports records that were left out of a request whose other records were stored.
func Dropped(ctx context.Context, count int, cause string) {
	if r, tracked := ctx.Value(requestKey{}).(*Request); tracked && count > 0 {
		r.Dropped = fmt.Sprintf("%s (%d in one request)", cause, count)
	}
}

// DroppedAll is Dropped for a request of which nothing was stored.
func DroppedAll(ctx context.Context, count int, cause string) {
	Dropped(ctx, count, cause)
	if r, tracked := ctx.Value(requestKey{}).(*Request); tracked {
		r.All = true
	}
}

// SentTo reports the destination of a request.
func SentTo(ctx context.Context, to model.Path) {
	if r, tracked := ctx.Value(requestKey{}).(*Request); tracked {
		r.To = to
	}
}

// HintFor says what to do about a kind of refusal.
func HintFor(kind model.ErrorKind) string {
	switch kind {
	case model.KindDenied:
		return "Give the sender's user and its token the right operate on the destination."
	case model.KindNotFound:
		return "Create the destination, correct the sender's path, or give its user and its token the right operate there."
	case model.KindExhausted:
		return "Send less at a time, or raise the limit that the message names."
	default:
		return "Correct or leave out those records at the sender."
	}
}

// NoteResult records the result of a message that has no request of its own. A failure of the node is not
// recorded: the sender repeats the message, and the node has its own alerts.
func (t *Tracker) NoteResult(sender model.ContextID, o Outcome, err error) {
	if err == nil {
		t.Note(sender, o)
		return
	}

	switch kind := model.KindOf(err); kind {
	case model.KindInvalid, model.KindDenied, model.KindNotFound, model.KindExhausted, model.KindUnsupported:
		o.Cause, o.Hint = err.Error(), HintFor(kind)
		t.Note(sender, o)
	}
}
