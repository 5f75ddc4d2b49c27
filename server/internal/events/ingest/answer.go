package ingest

import (
	"encoding/json"
	"mime"
	"net/http"
	"strconv"
	"time"
)

// format is the encoding of an OTLP request and of its response.
type format uint8

const (
	formatOther format = iota // unsupported; the response is JSON
	formatProtobuf
	formatJSON
	formatGRPC
)

func formatOf(r *http.Request) format {
	switch mediaType, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); mediaType {
	case "application/x-protobuf":
		return formatProtobuf
	case "application/json":
		return formatJSON
	case "application/grpc", "application/grpc+proto":
		if r.URL.Path == GRPCPath {
			return formatGRPC
		}
	}
	return formatOther
}

func (f format) mediaType() string {
	if f == formatProtobuf {
		return "application/x-protobuf"
	}
	return "application/json"
}

// success encodes an ExportLogsServiceResponse, which is empty if no record was rejected.
func (f format) success(b *batch) []byte {
	message := ""
	if b.rejected > 0 {
		which := ""
		if b.firstRejected > 0 {
			which = " is record " + strconv.Itoa(b.firstRejected)
		}
		message = strconv.Itoa(b.rejected) + " of " + strconv.Itoa(b.records) + " log records were rejected; the first" + which + ": " + b.firstErr.Error()
	}
	if f != formatProtobuf && f != formatGRPC {
		if message == "" {
			return []byte("{}")
		}
		answer := append([]byte(`{"partialSuccess":{"rejectedLogRecords":"`), strconv.Itoa(b.rejected)...)
		return append(appendText(append(answer, `","errorMessage":`...), message), "}}"...)
	}
	if message == "" {
		return nil
	}
	partial := appendVarint([]byte{1<<3 | byte(wireVarint)}, uint64(b.rejected))
	return appendBytes(nil, 1, string(appendBytes(partial, 2, message)))
}

// failure encodes a google.rpc.Status; OTLP uses only its message.
func (f format) failure(detail string) []byte {
	if f == formatProtobuf {
		return appendBytes(nil, 2, detail)
	}
	return append(appendText([]byte(`{"message":`), detail), '}')
}

// answer sends an OTLP response: the refusal if there is one, otherwise success.
func (c *Config) answer(w http.ResponseWriter, in format, success []byte, refused *refusal) {
	if in == formatGRPC {
		answerGRPC(w, success, refused)
		return
	}
	status, body := http.StatusOK, success
	if refused != nil {
		status = refused.status
		body = in.failure(refused.detail)
		c.setRefusalHeaders(w, refused)
	}
	w.Header().Set("Content-Type", in.mediaType())
	w.WriteHeader(status)
	_, _ = w.Write(body)
}

// RefuseOTLP responds to an OTLP request that is refused before it reaches the handler. As the
// specification requires, it sends a google.rpc.Status in the request's encoding, or a gRPC status.
func RefuseOTLP(w http.ResponseWriter, r *http.Request, err error) {
	cfg := Config{}.validate()
	if seconds, err := strconv.Atoi(w.Header().Get("Retry-After")); err == nil {
		cfg.RetryAfter = time.Duration(seconds) * time.Second
	}
	cfg.answer(w, formatOf(r), nil, storeFailure(err))
}

// problem is the node's HTTP error format (RFC 9457), with the number of the invalid record.
type problem struct {
	Type   string `json:"type"`
	Title  string `json:"title"`
	Status int    `json:"status"`
	Kind   string `json:"kind"`
	Detail string `json:"detail"`
	Record int    `json:"record,omitempty"`
}

// write sends the refusal as a problem.
func (r *refusal) write(w http.ResponseWriter) {
	kind := r.kind.String()
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(r.status)
	encoded, _ := json.Marshal(problem{"urn:banyan:problem:" + kind, http.StatusText(r.status), r.status, kind, r.detail, r.record}) // texts and numbers always encode
	_, _ = w.Write(append(encoded, '\n'))
}
