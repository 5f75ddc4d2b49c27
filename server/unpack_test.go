package server

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"net/http"
	"syscall"
	"testing"
	"time"

	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/serving/api"
)

// packed returns the given number of megabytes of zeros, each compressed separately.
func packed(t *testing.T, megabytes int) []byte {
	t.Helper()
	var one bytes.Buffer
	w, _ := gzip.NewWriterLevel(&one, gzip.BestCompression) // the level is valid
	if _, err := w.Write(make([]byte, 1<<20)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return bytes.Repeat(one.Bytes(), megabytes)
}

// processorTime returns the CPU time that this process has used.
func processorTime(t *testing.T) time.Duration {
	t.Helper()
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		t.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// TestBombsAreNotUnpacked checks that a decompression bomb is refused without being decompressed,
// from unauthenticated clients and from users, over each protocol.
func TestBombsAreNotUnpacked(t *testing.T) {
	// Not parallel: it measures the CPU time of the process.
	n := startNode(t)
	bomb := packed(t, 2048)
	small := packed(t, 60)
	if len(bomb) > api.MaxBodyBytes || len(small) > api.StrangersBody {
		t.Fatalf("%d and %d bytes are refused for another reason", len(bomb), len(small))
	}
	framed := func(body []byte) []byte {
		return append(binary.BigEndian.AppendUint32([]byte{1}, uint32(len(body))), body...)
	}
	for name, test := range map[string]struct {
		method, kind, coding string
		body                 []byte
	}{
		"a stranger":                  {apiv1connect.SessionServiceLoginProcedure, "application/json", "Content-Encoding", small},
		"a stranger with a large one": {apiv1connect.SessionServiceLoginProcedure, "application/json", "Content-Encoding", bomb},
		"a stranger by gRPC":          {apiv1connect.SessionServiceLoginProcedure, "application/grpc", "Grpc-Encoding", framed(small)},
		"a person":                    {apiv1connect.TreeServiceSetProcedure, "application/json", "Content-Encoding", bomb},
		"a person by gRPC":            {apiv1connect.TreeServiceSetProcedure, "application/grpc", "Grpc-Encoding", framed(bomb)},
		"a person by REST":            {"/api/v1/edits", "application/json", "Content-Encoding", bomb},
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, n.url()+test.method, bytes.NewReader(test.body))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Content-Type", test.kind)
		request.Header.Set(test.coding, "gzip")
		request.Header.Set("Authorization", "Bearer "+n.token)
		before := processorTime(t)
		response, err := n.client.Do(request)
		if err != nil {
			t.Fatal(name, err)
		}
		_ = response.Body.Close()
		if test.kind == "application/json" && response.StatusCode == http.StatusOK || test.kind == "application/grpc" && response.Trailer.Get("Grpc-Status") == "0" {
			t.Errorf("%s: %s", name, response.Status)
		}
		// Unpacking 2 GB takes seconds; unpacking what is allowed, some milliseconds.
		if worked := processorTime(t) - before; worked > 250*time.Millisecond {
			t.Errorf("%s costs %s", name, worked)
		} else {
			t.Logf("%s: %s, %s", name, response.Status, worked)
		}
	}
}
