package api

import "net/http"

// bufferMessages buffers each message and writes it at once. Otherwise its five-byte prefix and a
// body larger than the underlying buffer become separate frames, each of which waits for the
// connection's goroutine.
func bufferMessages(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		all := &messageWriter{ResponseWriter: w}
		next.ServeHTTP(all, r)
		all.writeBuffer()
	})
}

// maxBufferedBytes is the maximum number of buffered bytes.
const maxBufferedBytes = 256 << 10

// messageWriter buffers writes until a flush or maxBufferedBytes. A failed write is reported by the next
// Write.
type messageWriter struct {
	http.ResponseWriter
	buffer []byte
	err    error
}

// Write buffers p.
func (w *messageWriter) Write(p []byte) (int, error) {
	if w.err != nil {
		return 0, w.err
	}
	if w.buffer = append(w.buffer, p...); len(w.buffer) >= maxBufferedBytes {
		w.writeBuffer()
	}
	return len(p), w.err
}

// writeBuffer passes the buffered bytes to the underlying writer.
func (w *messageWriter) writeBuffer() {
	if len(w.buffer) > 0 && w.err == nil {
		_, w.err = w.ResponseWriter.Write(w.buffer)
	}
	w.buffer = w.buffer[:0]
}

// Flush sends what was written.
func (w *messageWriter) Flush() {
	w.writeBuffer()
	if below, can := w.ResponseWriter.(http.Flusher); can && w.err == nil {
		below.Flush()
	}
}

// Unwrap gives http.ResponseController the underlying writer.
func (w *messageWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
