package wire

import (
	"bytes"
	"encoding/json"

	"google.golang.org/protobuf/encoding/protowire"
)

// RejectSpans returns a batch that counts the spans of an ExportTraceServiceRequest as rejected, as
// far as the request can be read.
func RejectSpans(body []byte, isJSON bool) *Batch {
	b := &Batch{Reason: "Banyan does not store traces: set OTEL_TRACES_EXPORTER=none, or send them elsewhere"}
	if !isJSON {
		b.Rejected = countFields(body, 1, 2, 2) // resource_spans, scope_spans, spans
		return b
	}

	var request struct {
		ResourceSpans []struct{ ScopeSpans []struct{ Spans []struct{} } }
	}
	if bytes.Count(body, []byte(",")) <= maxMessages && json.Unmarshal(body, &request) == nil {
		for _, resource := range request.ResourceSpans {
			for _, scope := range resource.ScopeSpans {
				b.Rejected += len(scope.Spans)
			}
		}
	}
	return b
}

// countFields counts the messages at the end of a path of field numbers.
func countFields(message []byte, path ...protowire.Number) (count int) {
	if len(path) == 0 {
		return 1
	}
	visitFields(message, func(field protowire.Number, content []byte, _ uint64) bool {
		if field == path[0] {
			count += countFields(content, path[1:]...)
		}
		return true
	})
	return count
}
