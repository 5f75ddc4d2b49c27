// Package health serves the standard gRPC health service and the build_info metric, for load
// balancers and orchestrators. It does not run the checks of `banyan doctor`.
package health

import (
	"context"
	"net/http"
	"runtime"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"

	"connectrpc.com/connect"
	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// Config is what the module uses.
type Config struct {
	Version string
	// Healthy reports whether the node can commit, as /healthz does.
	Healthy func() bool
}

// Module registers the service and the metric. Only Check is served. Clients of Watch get
// UNIMPLEMENTED, because an unauthenticated connection may stay open for seconds only.
func Module(cfg Config) controller.Module {
	const procedure = grpc_health_v1.Health_Check_FullMethodName
	build := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "banyan_build_info", Help: "Always 1; the labels describe the program.",
		ConstLabels: prometheus.Labels{"version": cfg.Version, "goversion": runtime.Version(), "goarch": runtime.GOARCH},
	})
	build.Set(1)
	return controller.Module{
		Name:    "health",
		Metrics: []prometheus.Collector{build},
		Services: []controller.Service{{
			Name:    grpc_health_v1.Health_ServiceDesc.ServiceName,
			Methods: access.Methods{procedure: {Who: access.Public}},
			Handler: func(options ...connect.HandlerOption) (string, http.Handler) {
				return procedure, connect.NewUnaryHandlerSimple(procedure, cfg.check, options...)
			},
		}},
	}
}

// check gives one answer for the node and for each service of its API, since they fail together.
func (cfg Config) check(_ context.Context, q *grpc_health_v1.HealthCheckRequest) (*grpc_health_v1.HealthCheckResponse, error) {
	if name := q.GetService(); name != "" && !isService(name) {
		return nil, model.Errorf(model.KindNotFound, "unknown service; leave the name empty to check the node")
	}
	status := grpc_health_v1.HealthCheckResponse_NOT_SERVING
	if cfg.Healthy() {
		status = grpc_health_v1.HealthCheckResponse_SERVING
	}
	return &grpc_health_v1.HealthCheckResponse{Status: status}, nil
}

func isService(name string) bool {
	found, _ := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(name)) // nil if unknown
	_, service := found.(protoreflect.ServiceDescriptor)
	return service && strings.HasPrefix(name, "banyan.api.")
}
