package ingest

import (
	"encoding/binary"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"banyan/model"
)

// GRPCPath is the only OTLP/gRPC method for logs. It is unary, so its framing is just a five-byte
// prefix and two trailers. Serving it here lets it share the decoder, limits and responses of
// OTLP/HTTP.
const GRPCPath = "/opentelemetry.proto.collector.logs.v1.LogsService/Export"

// readFrame returns the decompressed message of a gRPC request.
func (c *Config) readFrame(r *http.Request) (string, error) {
	var head [5]byte
	if _, err := io.ReadFull(r.Body, head[:]); err != nil {
		return "", readFailure(err)
	}
	length := int64(binary.BigEndian.Uint32(head[1:]))
	encoding := ""
	if length > int64(c.MaxBytes) {
		return "", c.tooLong()
	}
	if head[0] != 0 {
		encoding = r.Header.Get("Grpc-Encoding")
	}
	message := &io.LimitedReader{R: r.Body, N: length}
	text, err := c.decompress(message, encoding, length)
	if err != nil {
		return "", err
	}
	if _, err := io.ReadFull(r.Body, head[:1]); message.N > 0 || !errors.Is(err, io.EOF) {
		return "", refuse(http.StatusBadRequest, model.KindInvalid, "the request is not exactly one gRPC message")
	}
	return text, nil
}

// grpcCodes maps HTTP statuses to gRPC codes. Exporters retry after UNAVAILABLE (14), but after
// RESOURCE_EXHAUSTED (8) only with a RetryInfo, so every temporary error is UNAVAILABLE.
var grpcCodes = map[int]int{
	http.StatusBadRequest: 3, http.StatusNotFound: 5, http.StatusForbidden: 7, http.StatusRequestEntityTooLarge: 8,
	http.StatusMethodNotAllowed: 12, http.StatusUnsupportedMediaType: 12, http.StatusUnauthorized: 16,
	http.StatusTooManyRequests: 14, http.StatusServiceUnavailable: 14,
}

// answerGRPC sends a message and the status OK or, for a refusal, headers only.
func answerGRPC(w http.ResponseWriter, message []byte, refused *refusal) {
	h := w.Header()
	h.Set("Content-Type", "application/grpc")
	h.Set("Grpc-Accept-Encoding", "gzip")
	if refused != nil {
		h.Set("Grpc-Status", strconv.Itoa(grpcCodes[refused.status]))
		h.Set("Grpc-Message", strings.ReplaceAll(url.PathEscape(refused.detail), "%20", " "))
		w.WriteHeader(http.StatusOK)
		return
	}
	h.Set(http.TrailerPrefix+"Grpc-Status", "0")
	_, _ = w.Write(append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...))
}
