package api

import "net/http"

// withLargeStack grows the stack of a request's goroutine once, while it has few frames. It would
// otherwise be copied several times, deep in the handler, for a tenth of the CPU time of a write.
func withLargeStack(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// Only for authenticated connections, so that the others cannot hold more memory.
		if c := connOf(r.Context()); c != nil && c.Inside() {
			growStack(0)
		}
		next.ServeHTTP(w, r)
	})
}

// growStack has a frame that makes the runtime allocate a stack of 32 KiB. The variable index keeps
// the compiler from removing it.
//
//go:noinline
func growStack(index uint8) byte {
	var frame [16 << 10]byte
	frame[index] = 1
	return frame[0]
}
