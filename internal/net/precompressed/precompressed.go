// Package precompressed answers HTTP requests with content that is stored in gzip format. It does
// not compress, and sets no headers besides those of the encoding.
package precompressed

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"strconv"
	"strings"
)

// Write sends packed as it is, or decompressed if the client does not accept gzip. The content must
// be the program's own, since its size is not limited.
func Write(w http.ResponseWriter, r *http.Request, packed []byte) {
	header := w.Header()
	header.Set("Vary", "Accept-Encoding")

	// A write fails only when the client has gone.
	if acceptsGzip(r.Header.Get("Accept-Encoding")) {
		header.Set("Content-Encoding", "gzip")
		header.Set("Content-Length", strconv.Itoa(len(packed)))
		_, _ = w.Write(packed)
	} else if plain, err := gzip.NewReader(bytes.NewReader(packed)); err == nil {
		_, _ = io.Copy(w, plain) //nolint:gosec // the input is embedded in the program
	}
}

func acceptsGzip(header string) bool {
	for offer := range strings.SplitSeq(strings.ToLower(header), ",") {
		coding, weight, weighted := strings.Cut(strings.ReplaceAll(offer, " ", ""), ";q=")
		if coding == "gzip" {
			return !weighted || strings.Trim(weight, "0.") != ""
		}
	}
	return false
}
