package prometheus

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

func TestACompressedScrapeCountsOnlyIfItIsWhole(t *testing.T) {
	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	if _, err := z.Write([]byte("a 1\nb 2\n")); err != nil || z.Close() != nil {
		t.Fatal("the body cannot be compressed")
	}
	whole := zipped.Bytes()
	damaged := slices.Clone(whole)
	damaged[len(damaged)-5]++ // in the checksum

	const refused = -1
	b := &buffers{}
	for name, c := range map[string]struct {
		body   []byte
		series int
	}{
		"whole": {whole, 2}, "empty": {nil, 0},
		"cut": {whole[:len(whole)-4], refused}, "cut in its header": {whole[:4], refused}, "damaged": {damaged, refused}, "plain": {[]byte("a 1\nb 2\nc 3\n"), refused},
	} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if accepted := r.Header.Get("Accept-Encoding"); accepted != "gzip" {
				t.Errorf("the request accepts %q", accepted)
			}
			w.Header().Set("Content-Encoding", "GZIP")
			_, _ = w.Write(c.body)
		}))

		b.body.Reset()
		got := refused
		if all, _, err := open(t, s.URL, nil).scrape(t.Context(), b); err == nil {
			got = all.series
		}
		if got != c.series {
			t.Errorf("%s: %d series, want %d", name, got, c.series)
		}
		s.Close()
	}
}
