package mqtt

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/devices"
	"banyan/internal/text/charset"
	"banyan/model"
)

const (
	keepAlive         = 15 // seconds
	packetTimeout     = 10 * time.Second
	bestEffortTimeout = 200 * time.Millisecond
	tickInterval      = time.Second

	filtersAtOnce = 8    // AWS IoT Core closes the connection on more in one SUBSCRIBE
	firstFailure  = 0x80 // reason codes from here on are refusals
)

// Protocol levels, as CONNECT carries them.
const (
	version31  byte = 3
	version311 byte = 4
	version5   byte = 5
)

// session is one connection in one version of the protocol.
type session interface {
	// subscribe returns the broker's reason code for each filter.
	subscribe(ctx context.Context, filters []string) ([]byte, error)
	// publish returns when the message is sent, with QoS 1 when the broker has acknowledged it.
	publish(ctx context.Context, m outgoing) error
	// ended delivers why the connection has ended.
	ended() <-chan error
	// close disconnects, which discards the will. No message is delivered after it has returned.
	close()
}

// broker is the connection to a broker. Only one is open at a time, because a broker disconnects the
// older of two clients with the same ID.
type broker struct {
	url                               *url.URL
	address, clientID, user, password string
	tls                               *tls.Config // nil without TLS
	maxPayload                        int
	hostID                            string // ID of the Sparkplug host application to announce; may be empty

	connLock chan struct{} // a semaphore of capacity 1, held while a connection is open or being made
	versions []byte        // protocol versions to try, the most likely first; guarded by connLock

	mu     sync.Mutex // guards client
	client session
}

// message is a received message.
type message struct {
	topic    string
	payload  []byte
	encoding charset.Encoding // of the payload, if that is text
	retained bool
	replayed bool // a bridge has sent it on connecting, so it may be old
	at       model.Time
	will     bool     // the message is a last will; known only on the node's own broker
	receipt  *receipt // may be nil

	restored bool // the node's own broker has retained it from an earlier run
	offline  bool // it says that its device is offline
	cached   bool // it has values of a device that is reported offline

	duplicate bool            // it has the DUP flag
	origin    *devices.Origin // shared by its readings that have timestamps
}

// redelivered reports whether the message may have come before.
func (m *message) redelivered() bool { return m.duplicate || m.retained }

// handlers are the callbacks of run. handle may run at the same time as the others.
type handlers struct {
	begun     func()                 // called before the first message
	connected func(refused []string) // called once messages can be sent, with the topic filters that the broker denied
	handle    func(message)          // called for one message at a time, in order of arrival
	tick      func(time.Time)        // called every tickInterval once connected
}

// probe connects and disconnects to test whether the broker is reachable. It succeeds at once while a
// connection is open.
func (b *broker) probe(ctx context.Context) error {
	select {
	case b.connLock <- struct{}{}:
		defer func() { <-b.connLock }()
	default:
		return b.waitOpen(ctx)
	}
	client, err := b.connect(ctx, nil, func(message) {})
	if err == nil {
		client.close()
	}
	return err
}

// waitOpen waits for the connection that is being made. If that attempt fails, waitOpen connects
// itself in order to get the error.
func (b *broker) waitOpen(ctx context.Context) error {
	ticker := time.NewTicker(10 * time.Millisecond)
	defer ticker.Stop()
	for b.open() == nil {
		select {
		case b.connLock <- struct{}{}:
			<-b.connLock
			return b.probe(ctx)
		case <-ticker.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// open returns the open connection, or nil.
func (b *broker) open() session {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.client
}

func (b *broker) set(client session) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.client = client
}

// run connects, subscribes to filters and delivers messages until ctx or the connection ends. It fails
// if the broker denies every filter, or any of them where needsAll is set.
func (b *broker) run(ctx context.Context, filters []string, needsAll bool, h handlers) error {
	select {
	case b.connLock <- struct{}{}:
		defer func() { <-b.connLock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	host := joinHost(b.address, b.hostID)
	defer host.leave()
	client, err := b.connect(ctx, host.will(), func(m message) {
		if !host.handleState(m) {
			h.handle(m)
		}
	})
	if err != nil {
		return err
	}
	defer client.close()
	defer host.withdraw(client)
	h.begun()
	refused, err := subscribe(ctx, client, slices.Concat(filters, host.filters()))
	if err != nil {
		return err
	}
	missing := slices.DeleteFunc(slices.Clone(refused), func(f string) bool { return !slices.Contains(filters, f) })
	if len(missing) > 0 && (needsAll || len(missing) == len(filters)) {
		return model.Errorf(model.KindInvalid, "the broker refuses the subscription to %.500s; check its access rules", strings.Join(missing, ", "))
	}
	if err := host.announce(ctx, client); err != nil {
		return explain(ctx, "announcing the host", err)
	}
	b.set(client)
	defer b.set(nil)
	h.connected(refused)
	return serve(ctx, client, host, h.tick)
}

func serve(ctx context.Context, client session, host *hostMember, tick func(time.Time)) error {
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case err := <-client.ended():
			return explain(ctx, "the connection to the broker ended", err)
		case now := <-ticker.C:
			tick(now)
			if err := host.announce(ctx, client); err != nil {
				return explain(ctx, "announcing the host", err)
			}
		}
	}
}

func subscribe(ctx context.Context, client session, filters []string) (refused []string, err error) {
	for some := range slices.Chunk(filters, filtersAtOnce) {
		codes, err := client.subscribe(ctx, some)
		if err != nil {
			return nil, explain(ctx, "subscribe", err)
		}
		for i, filter := range some {
			if i >= len(codes) || codes[i] >= firstFailure {
				refused = append(refused, filter)
			}
		}
	}
	return refused, nil
}

// refusal is a CONNACK that denies the connection.
type refusal struct {
	text      string
	temporary bool // the broker is unavailable, rather than denying access
	ofVersion bool
}

func (r *refusal) Error() string { return "the broker refuses: " + r.text }

// connect opens a session in the first protocol version that the broker supports. An older broker may
// reject a newer CONNECT, close the connection or not answer. So any failed handshake, except a clear
// refusal, moves on to the next version, and the next call starts with that version. The error is
// that of the first attempt, unless a later one is a clear refusal.
func (b *broker) connect(ctx context.Context, will *outgoing, handle func(message)) (session, error) {
	var first error
	for range b.versions {
		version := b.versions[0]
		conn, err := b.dial(ctx, version)
		if err != nil {
			return nil, err
		}
		handshake := b.connect3
		if version == version5 {
			handshake = b.connect5
		}
		client, err := handshake(ctx, conn, will, handle)
		if err == nil {
			return client, nil
		}
		_ = conn.Close() // the connection is being discarded, so a close error does not matter
		var refused *refusal
		switch {
		case errors.As(err, &refused) && refused.temporary:
			return nil, model.Errorf(model.KindUnavailable, "%w", err)
		case refused != nil && (!refused.ofVersion || len(b.versions) == 1):
			return nil, model.Errorf(model.KindInvalid, "%w", err)
		case first == nil:
			first = explain(ctx, fmt.Sprintf("MQTT %s handshake", versionNames[version]), err)
		}
		b.versions = append(b.versions[1:], version)
		if ctx.Err() != nil {
			break
		}
	}
	return nil, first
}

var versionNames = map[byte]string{version31: "3.1", version311: "3.1.1", version5: "5"}

func explain(ctx context.Context, what string, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return model.Errorf(model.KindTimeout, "the broker does not answer (%s)", what)
	}
	return model.Errorf(model.KindUnavailable, "%s: %w", what, err)
}

// publish sends a message and waits until the broker has it.
func (b *broker) publish(ctx context.Context, m outgoing) error {
	client := b.open()
	if client == nil {
		return errNotConnected()
	}
	if err := client.publish(ctx, m); err != nil {
		return explain(ctx, "publish", err)
	}
	return nil
}

func errNotConnected() error {
	return model.Errorf(model.KindUnavailable, "the broker is not connected")
}
