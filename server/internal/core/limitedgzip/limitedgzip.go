// Package limitedgzip bounds the work of decompressing an RPC message. It does not limit messages that
// are not compressed.
package limitedgzip

import (
	"compress/gzip"
	"io"

	"banyan/model"

	"connectrpc.com/connect"
)

// Option is gzip that stops after limit bytes. Otherwise the rest would be decompressed just
// to report its size, and 2 MB that expand to 2 GB would cost a second of CPU.
func Option(limit int) connect.HandlerOption {
	return connect.WithCompression("gzip",
		func() connect.Decompressor { return &reader{limit: limit} },
		func() connect.Compressor { return gzip.NewWriter(io.Discard) },
	)
}

// reader decompresses one message at a time.
type reader struct {
	gzip        gzip.Reader
	limit, left int
}

var _ connect.Decompressor = (*reader)(nil)

// Reset begins a message.
func (u *reader) Reset(from io.Reader) error {
	u.left = u.limit + 1
	return u.gzip.Reset(from)
}

// Read decompresses up to one byte more than the limit, which shows that the limit was exceeded.
func (u *reader) Read(p []byte) (int, error) {
	if u.left <= 0 {
		return 0, model.Errorf(model.KindExhausted, "the message is larger than %d bytes", u.limit)
	}
	n, err := u.gzip.Read(p[:min(len(p), u.left)])
	u.left -= n
	return n, err
}

// Close ends a message.
func (u *reader) Close() error { return u.gzip.Close() }
