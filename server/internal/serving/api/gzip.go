package api

import (
	"compress/gzip"
	"io"
	"net/http"

	"banyan/access"
	"banyan/events/ingest"
	"banyan/model"

	"connectrpc.com/connect"
)

// StrangersBody limits the body of a public method, in bytes, since it is read without
// authentication.
const StrangersBody = 64 << 10

// withLimitedGzip is gzip that stops at the size limit. Otherwise the rest would be decompressed just
// to report its size, and 2 MB that expand to 2 GB would cost a second of CPU.
func withLimitedGzip() connect.HandlerOption {
	return connect.WithCompression("gzip",
		func() connect.Decompressor { return &limitedGzip{} },
		func() connect.Compressor { return gzip.NewWriter(io.Discard) },
	)
}

// limitedGzip decompresses one message at a time.
type limitedGzip struct {
	gzip gzip.Reader
	left int
}

var _ connect.Decompressor = (*limitedGzip)(nil)

// Reset begins a message.
func (u *limitedGzip) Reset(from io.Reader) error {
	u.left = MaxBodyBytes + 1
	return u.gzip.Reset(from)
}

// Read decompresses up to one byte more than the limit, which shows that the limit was exceeded.
func (u *limitedGzip) Read(p []byte) (int, error) {
	if u.left <= 0 {
		return 0, model.Errorf(model.KindExhausted, "the message is larger than %d bytes", MaxBodyBytes)
	}
	n, err := u.gzip.Read(p[:min(len(p), u.left)])
	u.left -= n
	return n, err
}

// Close ends a message.
func (u *limitedGzip) Close() error { return u.gzip.Close() }

// bodyLimit returns the maximum size of a request's body.
func bodyLimit(r *http.Request) int64 {
	if requirement, known := Methods[r.URL.Path]; known && requirement.Who == access.Public {
		return StrangersBody
	}
	if isOTLP(r) {
		return ingest.MaxRequest + 1<<10
	}
	return MaxBodyBytes + 1<<10
}
