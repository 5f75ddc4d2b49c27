package siege

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// Types of attacker.
const (
	Stranger = "stranger" // unauthenticated
	Person   = "person"   // a user whose token has few rights
	Peer     = "peer"     // a linked node that has turned hostile
)

// Attack is one denial-of-service attack.
type Attack struct {
	Name string
	Who  string
	Door string // api or links
	Run  func(ctx context.Context, t *Target)
}

// String returns the attacker, the listener and the name.
func (a Attack) String() string { return fmt.Sprintf("%s at %s: %s", a.Who, a.Door, a.Name) }

// Attacks returns all attacks, sorted.
func Attacks() []Attack {
	var all []Attack
	add := func(who, door, name string, run func(context.Context, *Target)) {
		all = append(all, Attack{Name: name, Who: who, Door: door, Run: run})
	}
	for door, links := range map[string]bool{"api": false, "links": true} {
		for name, run := range connectionAttacks(links) {
			add(Stranger, door, name, run)
		}
	}
	asStranger := func(ctx context.Context, t *Target) (*wire, error) { return t.openAPI(ctx, "") }
	asPerson := func(ctx context.Context, t *Target) (*wire, error) { return t.openAPI(ctx, t.Token) }
	asConsumer := func(ctx context.Context, t *Target) (*wire, error) { return t.openLink(ctx, false) }
	asProvider := func(ctx context.Context, t *Target) (*wire, error) { return t.openLink(ctx, true) }
	for name, send := range frameFloods(true) {
		add(Stranger, "api", name, flood(asStranger, false, send))
		add(Person, "api", name, flood(authenticated(asPerson), false, send))
		add(Peer, "links", name, flood(asConsumer, false, send))
	}
	for name, send := range frameFloods(false) {
		add(Peer, "links", name+" at its client", flood(asProvider, false, send))
	}
	// Variants that never read, so that acknowledgements of pings and settings pile up.
	for _, name := range []string{"ping flood", "settings flood", "rapid reset"} {
		send := frameFloods(true)[name]
		add(Stranger, "api", name+", reading nothing", flood(asStranger, true, send))
		add(Person, "api", name+", reading nothing", flood(authenticated(asPerson), true, send))
		add(Peer, "links", name+", reading nothing", flood(asConsumer, true, send))
	}
	add(Person, "api", "answers held by no window", stalledStreams(authenticated(asPerson), 0, false))
	add(Person, "api", "answers taken byte by byte", stalledStreams(authenticated(asPerson), 0, true))
	add(Peer, "links", "streams held by no window", stalledStreams(asConsumer, 0, false))
	add(Peer, "links", "streams taken byte by byte", stalledStreams(asConsumer, 0, true))
	add(Person, "api", "requests of HTTP/1.1 in a row", pipelined)
	slices.SortFunc(all, func(a, b Attack) int { return strings.Compare(a.String(), b.String()) })
	return all
}

// authenticated authenticates the connection before the attack.
func authenticated(open opener) opener {
	return func(ctx context.Context, t *Target) (*wire, error) {
		w, err := open(ctx, t)
		if err != nil {
			return nil, err
		}
		id, err := w.request(w.headers("POST", "/banyan.api.v1.SessionService/Who", asJSON), false)
		if err == nil {
			err = w.framer.WriteData(id, true, []byte("{}"))
		}
		if err == nil {
			err = w.out.Flush()
		}
		if err == nil { // so that the node has read it, and has answered something
			_ = w.SetReadDeadline(time.Now().Add(2 * time.Second))
			_, _ = io.CopyN(io.Discard, w, 200)
			_ = w.SetReadDeadline(time.Time{})
		}
		return w, err
	}
}

// pipelined sends HTTP/1.1 requests without waiting for responses.
func pipelined(ctx context.Context, t *Target) {
	many := strings.Repeat("GET /healthz HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer "+t.Token+"\r\n\r\n", 100)
	t.each(ctx, func(ctx context.Context) error {
		secured, err := t.openHTTP1(ctx)
		if err != nil {
			return err
		}
		defer secured.Close()
		defer context.AfterFunc(ctx, func() { _ = secured.NetConn().Close() })()
		go func() { _, _ = io.Copy(io.Discard, secured) }()
		for ctx.Err() == nil {
			if _, err := io.WriteString(secured, many); err != nil {
				return err
			}
			t.Sent.Add(100)
		}
		return nil
	})
}
