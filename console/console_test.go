package console

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func get(url, encoding string) *httptest.ResponseRecorder {
	request := httptest.NewRequest(http.MethodGet, url, nil)
	request.Header.Set("Accept-Encoding", encoding)
	answer := httptest.NewRecorder()
	Handler().ServeHTTP(answer, request)
	return answer
}

// TestBuildIsCurrent repeats the hash of pack.js.
func TestBuildIsCurrent(t *testing.T) {
	names := []string{"index.html", "pack.js", "package-lock.json", "svelte.config.js", "vite.config.ts"}
	err := fs.WalkDir(os.DirFS("."), "src", func(name string, _ fs.DirEntry, err error) error {
		if slices.Contains([]string{".css", ".svelte", ".svg", ".ts"}, path.Ext(name)) {
			names = append(names, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(names)
	hash := sha256.New()
	for _, name := range names {
		content, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = fmt.Fprintf(hash, "%s\x00%s\x00", name, content)
	}
	if built, _ := dist.ReadFile("dist/sources.sha256"); string(built) != fmt.Sprintf("%x\n", hash.Sum(nil)) {
		t.Error("console/dist was built from other sources: run `make console` and commit it")
	}
}

func TestLockFileNamesNoRegistry(t *testing.T) {
	lock, err := os.ReadFile("package-lock.json")
	if err != nil || bytes.Contains(lock, []byte(`"resolved"`)) {
		t.Errorf("package-lock.json is unreadable or has download addresses (error: %v)", err)
	}
}

// TestFirstViewIsSmall follows the page's references as a browser would, fonts included.
func TestFirstViewIsSmall(t *testing.T) {
	reference := regexp.MustCompile(`[\w-]+\.(?:js|css|svg|woff2)\b`)
	urls, size := []string{"/"}, 0
	for i := 0; i < len(urls); i++ {
		answer := get(urls[i], "gzip")
		if answer.Code != http.StatusOK {
			t.Fatalf("%s: status %d", urls[i], answer.Code)
		}
		size += answer.Body.Len()
		if urls[i] != "/" && path.Ext(urls[i]) != ".css" {
			continue
		}
		for _, name := range reference.FindAllString(get(urls[i], "").Body.String(), -1) {
			urls = append(urls, "/console/assets/"+name)
		}
	}
	if len(urls) < 5 || size > 300_000 {
		t.Errorf("the first view is %d bytes in %v; want script, styles and fonts in at most 300,000", size, urls)
	}
}

func TestPageHasAStrictPolicy(t *testing.T) {
	page := get("/", "")
	got := page.Header().Get("Content-Security-Policy")
	if !strings.HasPrefix(got, "default-src 'none'") || !strings.Contains(got, "frame-ancestors 'none'") ||
		regexp.MustCompile(`unsafe|\*|data:|https?:`).MatchString(got) {
		t.Errorf("policy %q", got)
	}
	if caching := page.Header().Get("Cache-Control"); caching != "no-cache" {
		t.Errorf("a browser would keep the page after an upgrade: Cache-Control is %q", caching)
	}
}

func TestCompressionFollowsTheRequest(t *testing.T) {
	plain := get("/", "").Body.Bytes()
	if !bytes.HasPrefix(plain, []byte("<!doctype html>")) {
		t.Fatalf("the page begins with %.20q", plain)
	}
	for header, want := range map[string]string{"gzip": "gzip", "br, GZIP; q=0.5": "gzip", "br": "", "gzip;q=0": "", "gzip;q=0.000": ""} {
		answer := get("/", header)
		body := io.Reader(answer.Body)
		if got := answer.Header().Get("Content-Encoding"); got != want {
			t.Fatalf("Accept-Encoding %q: encoded as %q, want %q", header, got, want)
		}
		if want == "gzip" {
			body, _ = gzip.NewReader(body)
		}
		if got, err := io.ReadAll(body); err != nil || !bytes.Equal(got, plain) {
			t.Errorf("Accept-Encoding %q: another page (error: %v)", header, err)
		}
	}
}

func TestOnlyBuiltFilesAreServed(t *testing.T) {
	for _, url := range []string{"/console/assets/absent.js", "/sources.sha256", "/console/assets/", "/console/assets/..%2F..%2Findex.html"} {
		if answer := get(url, "gzip"); answer.Code != http.StatusNotFound {
			t.Errorf("%s: status %d", url, answer.Code)
		}
	}
}
