package opcua

import (
	"context"
	"errors"
	"runtime/pprof"
	"strings"
	"testing"

	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"

	"github.com/gopcua/opcua/uacp"
)

func TestUnansweredChannelLeavesNoGoroutine(t *testing.T) {
	url := "opc.tcp://127.0.0.1:" + porttest.ReservePort(t)
	listener, err := uacp.Listen(t.Context(), url, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		defer cancel()
		if conn, err := listener.Accept(ctx); err == nil {
			_, _ = conn.Receive() // OpenSecureChannel
			context.AfterFunc(t.Context(), func() { _ = conn.Close() })
		}
	}()
	if _, err := (&server{url: url}).open(ctx); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v", err)
	}

	waittest.Until(t, "gopcua's reader has ended", func() bool {
		var stacks strings.Builder
		return pprof.Lookup("goroutine").WriteTo(&stacks, 1) == nil && !strings.Contains(stacks.String(), "SecureChannel).dispatcher")
	})
}
