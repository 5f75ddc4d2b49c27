package api

import (
	"compress/gzip"
	"net/http"

	"banyan/access"
	"banyan/events/ingest"

	"github.com/klauspost/compress/gzhttp"
)

// StrangersBody limits the body of a public method, in bytes, since it is read without
// authentication.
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

// compressed uses the fastest level, which costs least beside a query.
var compressed, _ = gzhttp.NewWrapper(gzhttp.CompressionLevel(gzip.BestSpeed)) // the level is valid
