package server

import (
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1/apiv1connect"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/health/grpc_health_v1"
	grpcstatus "google.golang.org/grpc/status"
)

// TestHealthService uses the standard client, without a token.
func TestHealthService(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	trust := credentials.NewClientTLSFromCert(n.roots, "")
	conn, err := grpc.NewClient(n.APIAddress(), grpc.WithTransportCredentials(trust), grpc.WithNoProxy())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	client := grpc_health_v1.NewHealthClient(conn)
	for service, want := range map[string]codes.Code{"": codes.OK, apiv1connect.TreeServiceName: codes.OK, "other": codes.NotFound} {
		answer, err := client.Check(t.Context(), &grpc_health_v1.HealthCheckRequest{Service: service})
		if grpcstatus.Code(err) != want || err == nil && answer.GetStatus() != grpc_health_v1.HealthCheckResponse_SERVING {
			t.Errorf("%q: %v, %v", service, answer, err)
		}
	}
	watch, err := client.Watch(t.Context(), &grpc_health_v1.HealthCheckRequest{})
	if err == nil {
		_, err = watch.Recv()
	}
	if grpcstatus.Code(err) != codes.Unimplemented {
		t.Errorf("Watch: %v", err)
	}

	if !strings.Contains(string(n.metrics()), "\nbanyan_build_info{goarch=") {
		t.Error("/metrics has no banyan_build_info")
	}
}
