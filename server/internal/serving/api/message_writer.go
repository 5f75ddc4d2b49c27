package api

import "net/http"

// whole buffers each message and writes it at once. Otherwise its five-byte prefix and a body
// larger than the underlying buffer become separate frames, each of which waits for the
// connection's goroutine.
func whole(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		all := &messageWriter{ResponseWriter: w}
		next.ServeHTTP(all, r)
		all.pass()
	})
}

// maxBufferedBytes is the maximum number of buffered bytes.
const maxBufferedBytes = 256 << 10

// messageWriter buffers writes until a flush or maxBufferedBytes. A failed write is reported by the next
// Write.
type messageWriter struct {
	http.ResponseWriter
	kept []byte
	err  error
}

// Write buffers p.
func (w *messageWriter) Write(p []byte) (int, error) {
	if w.err != nil {
		return 0, w.err
	}
	if w.kept = append(w.kept, p...); len(w.kept) >= maxBufferedBytes {
		w.pass()
	}
	return len(p), w.err
}

// pass writes the buffer.
func (w *messageWriter) pass() {
	if len(w.kept) > 0 && w.err == nil {
		_, w.err = w.ResponseWriter.Write(w.kept)
	}
	w.kept = w.kept[:0]
}

// Flush sends what was written.
func (w *messageWriter) Flush() {
	w.pass()
	if below, can := w.ResponseWriter.(http.Flusher); can && w.err == nil {
		below.Flush()
	}
}

// Unwrap gives http.ResponseController the underlying writer.
func (w *messageWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
