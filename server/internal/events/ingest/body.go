package ingest

import (
	"compress/gzip"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"

	"banyan/model"
)

// refusal is an error response.
type refusal struct {
	status int
	kind   model.ErrorKind
	detail string
	record int // the invalid record, from 1; 0 if there is none
}

func (r *refusal) Error() string { return r.detail }

func refuse(status int, kind model.ErrorKind, detail string) *refusal {
	return &refusal{status: status, kind: kind, detail: detail}
}

// Pools of gzip readers (40 KiB each) and copy buffers, since small requests are frequent.
var (
	gzipReaders sync.Pool
	buffers     = sync.Pool{New: func() any { return new([32 << 10]byte) }}
)

// readBody returns a request's decompressed body. The limit applies to the decompressed size, so
// that a small request cannot expand without bound.
func (c *Config) readBody(r *http.Request) (string, error) {
	return c.decompress(r.Body, r.Header.Get("Content-Encoding"), r.ContentLength)
}

func (c *Config) tooLong() *refusal {
	return refuse(http.StatusRequestEntityTooLarge, model.KindExhausted, "the request is too long: send fewer events at once, "+strconv.Itoa(c.MaxBytes)+" bytes at most")
}

// decompress reads and decompresses a body. length is its announced size.
func (c *Config) decompress(from io.Reader, encoding string, length int64) (string, error) {
	switch strings.ToLower(encoding) {
	case "", "identity":
	case "gzip", "x-gzip":
		gz, _ := gzipReaders.Get().(*gzip.Reader)
		if gz == nil {
			gz = new(gzip.Reader)
		}
		defer gzipReaders.Put(gz)
		if err := gz.Reset(from); err != nil {
			return "", readFailure(err)
		}
		from = gz
	default:
		return "", refuse(http.StatusUnsupportedMediaType, model.KindInvalid, "the body is packed in a way that is not read here: use gzip, or none")
	}
	var text strings.Builder
	if length > 0 {
		text.Grow(int(min(length, 64<<10))) // do not allocate for bytes that are only announced
	}
	buffer := buffers.Get().(*[32 << 10]byte)
	defer buffers.Put(buffer)
	_, err := io.CopyBuffer(&text, io.LimitReader(from, int64(c.MaxBytes)+1), buffer[:])
	switch {
	case err != nil:
		return "", readFailure(err)
	case text.Len() > c.MaxBytes:
		return "", c.tooLong()
	}
	return text.String(), nil
}

// ErrBusy means that there is currently no memory for a body. The sender is asked to retry.
var ErrBusy = errors.New("too many large requests are being received")

// readFailure maps an error from reading a body to a response.
func readFailure(err error) *refusal {
	var tooLong *http.MaxBytesError
	switch {
	case errors.As(err, &tooLong):
		return refuse(http.StatusRequestEntityTooLarge, model.KindExhausted, "the request is too long: send fewer events at once")
	case errors.Is(err, os.ErrDeadlineExceeded): // 408 would fit better, but makes exporters discard their data
		return refuse(http.StatusServiceUnavailable, model.KindTimeout, "the request took too long to come: send fewer events at once")
	case errors.Is(err, ErrBusy):
		return refuse(http.StatusServiceUnavailable, model.KindUnavailable, err.Error())
	case errors.Is(err, context.Canceled):
		return refuse(http.StatusServiceUnavailable, model.KindUnavailable, "the request was not read to its end: the node is stopping")
	}
	return refuse(http.StatusBadRequest, model.KindInvalid, "the body cannot be read to its end: it was cut off, or is not packed as the request says")
}

// storeFailure maps a Recorder's error to a response. Senders retry after 429 and 503 and discard their
// data otherwise, so every temporary error gets one of those.
func storeFailure(err error) *refusal {
	switch kind := model.KindOf(err); kind {
	case model.KindInvalid, model.KindUnsupported:
		return refuse(http.StatusBadRequest, kind, err.Error())
	case model.KindUnauthenticated:
		return refuse(http.StatusUnauthorized, kind, err.Error())
	case model.KindDenied:
		return refuse(http.StatusForbidden, kind, err.Error())
	case model.KindNotFound:
		return refuse(http.StatusNotFound, kind, err.Error())
	case model.KindExhausted:
		return refuse(http.StatusTooManyRequests, kind, err.Error())
	case model.KindInternal, model.KindCorrupt:
		return refuse(http.StatusServiceUnavailable, kind, "the events could not be kept; the node's log has the detail")
	default:
		return refuse(http.StatusServiceUnavailable, kind, err.Error())
	}
}

// retryable reports whether the sender should retry later.
func (r *refusal) retryable() bool {
	return r.status == http.StatusTooManyRequests || r.status == http.StatusServiceUnavailable
}
