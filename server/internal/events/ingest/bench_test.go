package ingest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"runtime"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	common "go.opentelemetry.io/proto/otlp/common/v1"
	logs "go.opentelemetry.io/proto/otlp/logs/v1"
	resource "go.opentelemetry.io/proto/otlp/resource/v1"
)

const benchRecords = 1000

func pair(key string, v any) *common.KeyValue {
	kv := &common.KeyValue{Key: key, Value: &common.AnyValue{}}
	switch v := v.(type) {
	case string:
		kv.Value.Value = &common.AnyValue_StringValue{StringValue: v}
	case int:
		kv.Value.Value = &common.AnyValue_IntValue{IntValue: int64(v)}
	}
	return kv
}

// benchRequest is what a collector sends of a web server: six attributes each, and eight of the resource.
func benchRequest() *logs.LogsData {
	scope := &logs.ScopeLogs{Scope: &common.InstrumentationScope{Name: "shop.checkout"}}
	for i := range benchRecords {
		scope.LogRecords = append(scope.LogRecords, &logs.LogRecord{
			TimeUnixNano: 1767323045678000000 + uint64(i), ObservedTimeUnixNano: 1767323045688000000, SeverityNumber: 9, SeverityText: "INFO",
			Body: &common.AnyValue{Value: &common.AnyValue_StringValue{StringValue: fmt.Sprintf("GET /basket/%d 200, 12 ms, 4711 bytes to 198.51.100.7 for Mozilla/5.0 (X11; Linux x86_64)", i)}},
			Attributes: []*common.KeyValue{
				pair("http.request.method", "GET"), pair("url.path", "/basket/"+fmt.Sprint(i)), pair("http.response.status_code", 200),
				pair("client.address", "198.51.100.7"), pair("thread.id", i), pair("log.file.name", "access.log"),
			},
			TraceId: []byte("0123456789abcdef"), SpanId: []byte("01234567"),
		})
	}
	return &logs.LogsData{ResourceLogs: []*logs.ResourceLogs{{
		Resource: &resource.Resource{Attributes: []*common.KeyValue{
			pair("host.name", "web-3"), pair("service.name", "shop"), pair("service.version", "4.2.0"), pair("service.instance.id", "f3a1"),
			pair("os.type", "linux"), pair("deployment.environment.name", "production"), pair("k8s.pod.name", "shop-7d9f"), pair("process.pid", 4711),
		}},
		ScopeLogs: []*logs.ScopeLogs{scope},
	}}}
}

// perRecord reports the CPU time per record, including garbage collection, independent of other load.
func perRecord(b *testing.B, before time.Duration, bytes int) {
	b.ReportMetric(float64(processor(b)-before)/float64(b.N*benchRecords), "cpu-ns/record")
	b.ReportMetric(float64(bytes)/benchRecords, "bytes/record")
}

// heap simulates a small node's heap. With only the benchmark's few megabytes, the garbage collector
// would run after every third request.
var heap = make([]byte, 64<<20)

// processor returns the CPU time that this process has used.
func processor(b *testing.B) time.Duration {
	runtime.KeepAlive(heap)
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

func BenchmarkProtobuf(b *testing.B) {
	raw, err := proto.Marshal(benchRequest())
	if err != nil {
		b.Fatal(err)
	}
	text, cfg := string(raw), Config{}.validate()
	b.ReportAllocs()
	before := processor(b)
	for b.Loop() {
		into := batch{bytesLeft: cfg.memoryLimit()}
		if err := decodeProtobuf(text, &into); err != nil || len(into.events) != benchRecords {
			b.Fatal(err, len(into.events))
		}
	}
	perRecord(b, before, len(raw))
}

// BenchmarkGenerated measures the generated code for the first half of that work: decoding messages,
// without making events.
func BenchmarkGenerated(b *testing.B) {
	raw, err := proto.Marshal(benchRequest())
	if err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	before := processor(b)
	for b.Loop() {
		var request logs.LogsData
		if err := proto.Unmarshal(raw, &request); err != nil {
			b.Fatal(err)
		}
	}
	perRecord(b, before, len(raw))
}

func BenchmarkOTLPJSON(b *testing.B) {
	text, cfg := otlpJSON(b, benchRequest()), Config{}.validate()
	b.ReportAllocs()
	before := processor(b)
	for b.Loop() {
		into := batch{bytesLeft: cfg.memoryLimit()}
		if err := decodeOTLPJSON(text, &into); err != nil || len(into.events) != benchRecords {
			b.Fatal(err, len(into.events))
		}
	}
	perRecord(b, before, len(text))
}

func BenchmarkPlain(b *testing.B) {
	var lines bytes.Buffer
	for i := range benchRecords {
		line, _ := json.Marshal(map[string]any{
			"time": "2026-01-02T03:04:05.678Z", "severity": "info", "source": "web-3",
			"message": fmt.Sprintf("GET /basket/%d 200, 12 ms, 4711 bytes to 198.51.100.7 for Mozilla/5.0 (X11; Linux x86_64)", i),
			"method":  "GET", "path": fmt.Sprint("/basket/", i), "status": 200, "client": "198.51.100.7", "thread": i, "file": "access.log",
		})
		lines.Write(append(line, '\n'))
	}
	text, cfg := lines.String(), Config{ShipperFormats: true}.validate()
	b.ReportAllocs()
	before := processor(b)
	for b.Loop() {
		if r, err := decodeRequest(text, &cfg); err != nil || len(r.events) != benchRecords {
			b.Fatal(err, len(r.events))
		}
	}
	perRecord(b, before, len(text))
}
