// Command otelgo is a service that records its orders with the OpenTelemetry SDK, and shuts down. The
// environment configures the SDK. It is a module of its own, so that Banyan does not depend on the SDK.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploghttp"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetrichttp"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/log"
	"go.opentelemetry.io/otel/metric"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	ctx := context.Background()
	meters := sdkmetric.NewMeterProvider(sdkmetric.WithReader(sdkmetric.NewPeriodicReader(must(otlpmetrichttp.New(ctx)))))
	loggers := sdklog.NewLoggerProvider(sdklog.WithProcessor(sdklog.NewBatchProcessor(must(otlploghttp.New(ctx)))))
	tracers := sdktrace.NewTracerProvider(sdktrace.WithBatcher(must(otlptracehttp.New(ctx))))

	meter := meters.Meter("shop")
	orders := must(meter.Int64Counter("shop.orders"))
	duration := must(meter.Float64Histogram("http.server.request.duration", metric.WithUnit("s"), metric.WithDescription("Duration of requests.")))
	for i := range must(strconv.Atoi(os.Args[1])) {
		orders.Add(ctx, 1)
		duration.Record(ctx, 0.25)

		var record log.Record
		record.SetBody(attribute.StringValue(fmt.Sprint("ordered ", i)))
		loggers.Logger("shop").Emit(ctx, record)

		_, span := tracers.Tracer("shop").Start(ctx, "order")
		span.End()
	}

	for _, shutdown := range []func(context.Context) error{meters.Shutdown, loggers.Shutdown, tracers.Shutdown} {
		if err := shutdown(ctx); err != nil {
			panic(err)
		}
	}
}
