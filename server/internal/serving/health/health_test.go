package health

import (
	"testing"

	"google.golang.org/grpc/health/grpc_health_v1"
)

func TestFailedNodeIsNotServing(t *testing.T) {
	answer, err := Config{Healthy: func() bool { return false }}.check(t.Context(), &grpc_health_v1.HealthCheckRequest{})
	if err != nil || answer.GetStatus() != grpc_health_v1.HealthCheckResponse_NOT_SERVING {
		t.Errorf("got %v, %v", answer, err)
	}
}
