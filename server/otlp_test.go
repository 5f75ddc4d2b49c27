package server

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/server/internal/events/ingest"

	common "go.opentelemetry.io/proto/otlp/common/v1"
	logs "go.opentelemetry.io/proto/otlp/logs/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/encoding/gzip"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
)

// otlpBatch has the wire form of an ExportLogsServiceRequest.
func otlpBatch(records int, name, body string) *logs.LogsData {
	scope := &logs.ScopeLogs{}
	for range records {
		scope.LogRecords = append(scope.LogRecords, &logs.LogRecord{EventName: name, Body: &common.AnyValue{Value: &common.AnyValue_StringValue{StringValue: body}}})
	}
	return &logs.LogsData{ResourceLogs: []*logs.ResourceLogs{{ScopeLogs: []*logs.ScopeLogs{scope}}}}
}

func TestOTLPOverGRPC(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	conn, err := grpc.NewClient(n.APIAddress(), grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{RootCAs: n.roots})))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	export := func(batch *logs.LogsData, token, path string, options ...grpc.CallOption) error {
		ctx := metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer "+token, "banyan-path", path, "banyan-log", "alert")
		return conn.Invoke(ctx, ingest.GRPCPath, batch, &emptypb.Empty{}, options...)
	}
	if err := export(otlpBatch(1, "incident", "first"), n.token, "/system", grpc.UseCompressor(gzip.Name)); err != nil {
		t.Fatal(err)
	}
	read, err := n.eventsAPI(n.token).Read(t.Context(), &apiv1.ReadRequest{Log: "alert", Filter: &apiv1.EventFilter{Text: "first"}})
	if err != nil || len(read.GetEvents()) != 1 || read.GetEvents()[0].GetPath() != "/system" || read.GetEvents()[0].GetName() != "log" {
		t.Errorf("stored: %v, %v", read, err)
	}
	trace := strings.Repeat("at frame ", 1100)
	if err := export(otlpBatch(512, "", trace), n.token, "/system"); err != nil {
		t.Errorf("a batch of 5 MB: %v", err)
	}
	for want, err := range map[codes.Code]error{
		codes.Unauthenticated:   export(otlpBatch(1, "", "x"), "wrong", "/system"),
		codes.NotFound:          export(otlpBatch(1, "", "x"), n.token, "/nowhere"),
		codes.ResourceExhausted: export(otlpBatch(2200, "", trace), n.token, "/system", grpc.UseCompressor(gzip.Name)),
	} {
		if got := status.Convert(err); got.Code() != want || strings.Contains(got.Message(), "HTTP status") {
			t.Errorf("want %s with the node's own message, got %v", want, err)
		}
	}
}

// TestRefusalsDoNotWaitForTheBody: a connection that has not authenticated may not send a large body, so
// the answer must come without it. OTLP's is a google.rpc.Status in the encoding of the request.
func TestRefusalsDoNotWaitForTheBody(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	for _, c := range []struct {
		request, headers, answerType string
		status                       int
	}{
		{"POST /api/v1/session", "Content-Encoding: gzip", "application/problem+json", http.StatusUnsupportedMediaType},
		{"POST /api/v1/edits", "Content-Encoding: gzip\r\nAuthorization: Bearer " + n.token, "application/problem+json", http.StatusUnsupportedMediaType},
		{"POST /v1/logs", "Content-Type: application/x-protobuf", "application/x-protobuf", http.StatusUnauthorized},
	} {
		config := &tls.Config{RootCAs: n.roots}
		config.NextProtos = []string{"http/1.1"}
		conn, err := (&tls.Dialer{Config: config}).DialContext(t.Context(), "tcp", n.APIAddress())
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		sent := make(chan struct{})
		go func() {
			defer close(sent)
			head := fmt.Sprintf("%s HTTP/1.1\r\nHost: node\r\n%s\r\nContent-Length: %d\r\n\r\n", c.request, c.headers, 1<<20)
			_, _ = io.Copy(conn, io.MultiReader(strings.NewReader(head), bytes.NewReader(make([]byte, 1<<20)))) // ends with the connection
		}()
		answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Errorf("%s: %v", c.request, err)
		} else if _ = answer.Body.Close(); answer.StatusCode != c.status || answer.Header.Get("Content-Type") != c.answerType {
			t.Errorf("%s: %s, %v", c.request, answer.Status, answer.Header)
		}
		_ = conn.Close()
		<-sent
	}
}
