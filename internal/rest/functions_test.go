package rest

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/proto/apiv1"
)

// slowly is a core whose functions take ten minutes.
type slowly struct{ Core }

func (slowly) Call(ctx context.Context, _ *apiv1.CallRequest) (*apiv1.CallResponse, error) {
	select {
	case <-time.After(10 * time.Minute):
		return &apiv1.CallResponse{}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// oneConnection is a listener to which one caller has come.
type oneConnection struct {
	conn   chan net.Conn
	closed chan struct{}
}

func (l oneConnection) Addr() net.Addr { return &net.UnixAddr{} }
func (l oneConnection) Close() error   { close(l.closed); return nil }
func (l oneConnection) Accept() (net.Conn, error) {
	select {
	case c := <-l.conn:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// TestLongCallOverHTTP1 checks that a long call is not cut off, with or without a request body.
func TestLongCallOverHTTP1(t *testing.T) {
	for name, request := range map[string]string{
		"without a body": "\r\n", "with an empty body": "Content-Length: 0\r\n\r\n", "with a body": "Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{}",
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				here, there := net.Pipe()
				listener := oneConnection{make(chan net.Conn, 1), make(chan struct{})}
				listener.conn <- there
				server := &http.Server{Handler: New(Config{Core: slowly{}, Enter: letIn}), ReadHeaderTimeout: time.Minute}
				go func() { _ = server.Serve(listener) }()
				defer server.Close()
				if _, err := io.WriteString(here, "POST "+Prefix+"/functions/a:b HTTP/1.1\r\nHost: node\r\n"+request); err != nil {
					t.Fatal(err)
				}
				answer, err := http.ReadResponse(bufio.NewReader(here), nil)
				if err != nil {
					t.Fatal(err)
				}
				defer answer.Body.Close()
				if said, err := io.ReadAll(answer.Body); answer.StatusCode != http.StatusOK || !strings.Contains(string(said), "results") {
					t.Errorf("%d %s %v", answer.StatusCode, said, err)
				}
			})
		})
	}
}
