package cli

import (
	"context"
	"encoding/pem"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"banyan/internal/testing/porttest"
)

// fakeMember counts the requests that it gets.
type fakeMember struct {
	*httptest.Server
	requests atomic.Int32
}

func startMember(t *testing.T, serve http.HandlerFunc) *fakeMember {
	m := &fakeMember{}
	m.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		m.requests.Add(1)
		serve(w, r)
	}))
	m.EnableHTTP2, m.Config.ErrorLog = true, log.New(io.Discard, "", 0)
	m.StartTLS()
	t.Cleanup(m.Close)
	return m
}

func (m *fakeMember) address() string { return m.Listener.Addr().String() }

func (m *fakeMember) ca() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: m.Certificate().Raw})
}

func serves(http.ResponseWriter, *http.Request) {}

// cutOffMember returns an address where connections wait, as for a leader.
func cutOffMember(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().String()
}

// writeTo sends a write to a cluster, with a profile for the first of its members.
func writeTo(t *testing.T, ca []byte, members ...string) (proto string, err error) {
	at, err := (&Invocation{}).Dial(&Target{URL: "https://" + members[0], CA: ca, members: members})
	if err != nil {
		t.Fatal(err)
	}
	defer at.HTTP.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(t.Context(), connectTimeout/2) // sooner than a handshake times out
	defer cancel()
	answer, err := at.sendHTTP(ctx, http.MethodPost, "/", []byte("write"))
	if err != nil {
		return "", at.unreachable(err)
	}
	return answer.Proto, answer.Body.Close()
}

func TestCommandFindsTheMajority(t *testing.T) {
	t.Parallel()
	b, c := startMember(t, serves), startMember(t, serves)
	proto, err := writeTo(t, b.ca(), cutOffMember(t), porttest.Reserve(t), cutOffMember(t), b.address(), c.address())
	if got := b.requests.Load() + c.requests.Load(); err != nil || proto != "HTTP/2.0" || got != 1 {
		t.Errorf("%d requests over %q: %v", got, proto, err)
	}
}

func TestWriteWithAnUnknownOutcomeIsNotRepeated(t *testing.T) {
	t.Parallel()
	dies := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
	a, b := startMember(t, dies), startMember(t, dies)
	_, err := writeTo(t, a.ca(), a.address(), b.address())
	if got := a.requests.Load() + b.requests.Load(); err == nil || got != 1 {
		t.Errorf("%d requests: %v", got, err)
	}
}

func TestWhyNoMemberAnswers(t *testing.T) {
	t.Parallel()
	b, down := startMember(t, serves), porttest.Reserve(t)
	if _, err := writeTo(t, nil, down, b.address()); err == nil || !strings.Contains(err.Error(), "is not signed by") {
		t.Errorf("with another CA: %v", err)
	}
	if _, err := writeTo(t, b.ca(), down, porttest.Reserve(t)); err == nil || !strings.Contains(err.Error(), "nothing listens there") {
		t.Errorf("with all members down: %v", err)
	}
}
