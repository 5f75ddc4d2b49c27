package api

import (
	"compress/gzip"
	"net/http"

	"banyan/access"
	"banyan/server/internal/events/ingest"

	"github.com/klauspost/compress/gzhttp"
)

// StrangersBody is the maximum body size for unauthenticated clients, in bytes. It applies to public
// methods, whose body is read without authentication.
const StrangersBody = 64 << 10

// bodyLimit returns the maximum size of a request's body.
func bodyLimit(r *http.Request) int64 {
	if requirement, known := Methods[r.URL.Path]; known && requirement.Who == access.Public {
		return StrangersBody
	}
	if isOTLP(r) || r.URL.Path == "/v1/events" {
		return ingest.MaxRequest + 1<<10
	}
	return MaxBodyBytes + 1<<10
}

// withGzip compresses responses at the fastest level, which adds least to the cost of a query.
var withGzip, _ = gzhttp.NewWrapper(gzhttp.CompressionLevel(gzip.BestSpeed)) // the level is valid
