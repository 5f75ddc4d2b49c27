package destination

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"banyan/internal/invalid"
	"banyan/internal/net/connection"
)

const (
	// natsWindow is how many messages wait for their acknowledgement at a time.
	natsWindow = 1000
	// natsHeaderBytes is what the header takes of the server's max_payload, besides the ID.
	natsHeaderBytes = 32
	// natsStoreBytes is what a stream's storage adds to a message, besides the subject.
	natsStoreBytes = 34
)

// Error codes of JetStream.
const (
	natsMessageTooLarge = 10054
	natsStoreFailed     = 10077
	natsHeaderTooLarge  = 10097
)

var natsSubject = regexp.MustCompile(`^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$`)

type jetStream struct {
	cluster *connection.NATS
	subject string
}

// NATS publishes one message for each record to a JetStream stream, which must exist. credentials
// is the content of a .creds file.
func NATS(server Server, subject, token, credentials string) (Destination, error) {
	cluster, err := connection.NewNATS(server, token, credentials)
	if err != nil {
		return nil, err
	}
	if !natsSubject.MatchString(subject) || len(subject) > 255 {
		return nil, invalid.Setting("subject", "write it like banyan.events", "expected words of letters, digits, dashes and underscores, separated by dots")
	}
	return &jetStream{cluster: cluster, subject: subject}, nil
}

func (j *jetStream) Open(ctx context.Context, layout *Layout) (Writer, error) {
	w := &natsWriter{layout: layout, subject: j.subject, broken: make(chan error, 1)}
	report := func(err error) {
		select {
		case w.broken <- err:
		default:
		}
	}
	var err error
	if w.conn, err = j.cluster.Connect(ctx, report); err != nil {
		return nil, fmt.Errorf("connecting to NATS: %w", err)
	}
	if w.stream, err = jetstream.New(w.conn); err != nil {
		w.Close()
		return nil, err
	}
	return w, nil
}

type natsWriter struct {
	confirming
	conn    *nats.Conn
	stream  jetstream.JetStream
	layout  *Layout
	subject string
	broken  chan error
}

func (w *natsWriter) Write(ctx context.Context, records []Record) (o Outcome, err error) {
	for first := 0; first < len(records); first += natsWindow {
		err := w.publish(ctx, records, first, &o)
		if errors.Is(err, jetstream.ErrNoStreamResponse) {
			return o, fmt.Errorf("no JetStream stream takes the subject %s: create one that does", w.subject)
		} else if err != nil {
			return o, fmt.Errorf("publishing to %s: %w", w.subject, err)
		}
	}
	return o, nil
}

// publish sends one window of records. It also collects the acknowledgements after a failure, since
// the stream may have stored those messages.
func (w *natsWriter) publish(ctx context.Context, records []Record, first int, o *Outcome) (failure error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	type published struct {
		index, size int
		ack         jetstream.PubAckFuture
	}
	var pending []published
	limit := int(w.conn.MaxPayload())
	for i := first; i < min(first+natsWindow, len(records)); i++ {
		r := &records[i]
		data := w.layout.AppendJSON(nil, r)
		size := len(data) + len(r.ID()) + natsHeaderBytes
		if size > limit {
			o.refuse(i, fmt.Errorf("it has %d bytes, and the server's max_payload is %d", size, limit))
			continue
		}
		// A retry by the library would put the message behind later ones.
		ack, err := w.stream.PublishAsync(w.subject, data, jetstream.WithMsgID(r.ID()), jetstream.WithRetryAttempts(0))
		if err != nil {
			failure = err
			break
		}
		pending = append(pending, published{i, size, ack})
	}

	capacity := sync.OnceValue(func() int64 { return w.capacity(ctx) })
	for _, p := range pending {
		switch err := w.await(ctx, cancel, p.ack); {
		case err == nil:
			o.Stored = append(o.Stored, p.index)
		case natsRefuses(err, p.size+len(w.subject)+natsStoreBytes, capacity):
			o.refuse(p.index, err)
		default:
			failure = cmp.Or(failure, err)
		}
	}
	return failure
}

// await returns the answer to a message. It cancels ctx if no further answers can come.
func (w *natsWriter) await(ctx context.Context, cancel func(), ack jetstream.PubAckFuture) (err error) {
	select {
	case <-ack.Ok():
		return nil
	case err = <-ack.Err():
		return err
	case err = <-w.broken:
		cancel()
	case <-ctx.Done():
		err = fmt.Errorf("no acknowledgement: %w", ctx.Err())
	}

	if len(ack.Ok()) > 0 { // it came before the failure
		return nil
	}
	return err
}

// natsRefuses reports whether an error is about the message. A full stream is an outage, unless the
// message would not fit into the empty stream either.
func natsRefuses(err error, size int, capacity func() int64) bool {
	var answer *jetstream.APIError
	switch {
	case !errors.As(err, &answer):
		return false
	case answer.ErrorCode != natsStoreFailed:
		return answer.ErrorCode == natsMessageTooLarge || answer.ErrorCode == natsHeaderTooLarge
	case answer.Description == "maximum bytes exceeded":
		return capacity() > 0 && int64(size) >= capacity()
	}
	return answer.Description == "message too large"
}

// capacity returns the stream's max_bytes, or 0 if the user may not ask for it.
func (w *natsWriter) capacity(ctx context.Context) int64 {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	name, err := w.stream.StreamNameBySubject(ctx, w.subject)
	if err != nil {
		return 0
	}
	stream, err := w.stream.Stream(ctx, name)
	if err != nil {
		return 0
	}
	return stream.CachedInfo().Config.MaxBytes
}

func (w *natsWriter) Close() { w.conn.Close() }
