package help_test

import (
	"html"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	_ "banyan"
	"banyan/internal/help"
	"banyan/internal/testing/needs"
)

// site is the real manual, beside a console that answers with an empty page.
var site = help.Beside(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != "/" {
		http.NotFound(w, r)
	}
}))

func get(handler http.Handler, target string, headers ...string) *httptest.ResponseRecorder {
	request := httptest.NewRequest(http.MethodGet, target, nil)
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	response := httptest.NewRecorder()
	handler.ServeHTTP(response, request)
	return response
}

// resolve follows a link as a browser would.
func resolve(t *testing.T, from, link string) *url.URL {
	t.Helper()
	target, err := (&url.URL{Path: from}).Parse(link)
	if err != nil {
		t.Fatalf("%s: %v", from, err)
	}
	return target
}

// visitor checks links, and fetches each address once.
type visitor map[string]*httptest.ResponseRecorder

// check fails unless the target and its anchor exist. It returns the body on the first visit.
func (v visitor) check(t *testing.T, from string, target *url.URL) (body string) {
	t.Helper()
	if v[target.Path] == nil {
		v[target.Path] = get(site, target.Path)
		body = v[target.Path].Body.String()
	}

	response := v[target.Path]
	if response.Code != http.StatusOK {
		t.Errorf("%s links to %s: status %d", from, target, response.Code)
	} else if target.Fragment != "" && !strings.Contains(response.Body.String(), ` id="`+target.Fragment+`"`) {
		t.Errorf("%s links to %s, which has no such heading", from, target)
	}
	return body
}

func TestEveryLinkResolves(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	reference := regexp.MustCompile(` (href|src|action)="([^"]*)"|(url)\('([^']*)'\)`)
	visited := visitor{}

	var crawl func(from string, target *url.URL)
	crawl = func(from string, target *url.URL) {
		for _, found := range reference.FindAllStringSubmatch(visited.check(t, from, target), -1) {
			link := html.UnescapeString(found[2] + found[4])
			next := resolve(t, target.Path, link)
			switch {
			case next.IsAbs() && found[1] == "href":
			case next.IsAbs(), strings.HasPrefix(link, "/"):
				t.Errorf("%s refers to %s, which fails offline or below a path prefix", target.Path, link)
			default:
				crawl(target.Path, next)
			}
		}
	}
	crawl("the test", resolve(t, "/help/", ""))

	// A page that is new must be embedded, and have a link that leads to it.
	for _, pattern := range []string{"docs/guides/*", "docs/reference/*", "docs/images/*", "devices/*/README.md"} {
		files, _ := fs.Glob(os.DirFS("../.."), pattern)
		for _, file := range files {
			if address := strings.NewReplacer("docs/", "", "/README.md", "", ".md", "").Replace(file); visited["/help/"+address] == nil {
				t.Errorf("no link leads to %s", file)
			}
		}
	}
}

func TestLinksOfTheOpenAPIDocumentResolve(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	document, err := os.ReadFile("../rest/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	links := regexp.MustCompile(`/help/[\w/#-]+`).FindAllString(string(document), -1)
	if len(links) == 0 {
		t.Fatal("the document has no link to the manual")
	}
	visited := visitor{}
	for _, link := range links {
		visited.check(t, "the OpenAPI document", resolve(t, "/", link))
	}
}

func TestRendering(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]string{
		"## `max_bytes`, To 0.3.0":         `<h2 id="max_bytes-to-030">`,
		"## Twice\n## Twice\n## Twice":     `<h2 id="twice-2">`,
		"[b](../README.md#x)":              `<a href="../#x">b</a>`,
		"[b](../../devices/b/README.md#x)": `<a href="../devices/b#x">b</a>`,
		"[*a* b](../develop/c.md#x).":      `<p><em>a</em> b (docs/develop/c.md in the source tree).</p>`,
		"| a |\n| --: |\n| 1 |":            `<td align="right">1</td>`,
		"    indented":                     `<pre tabindex="0"><code>indented`,
		"```yaml a.yaml\n<b>\n```":         `<p class="file">a.yaml</p><pre tabindex="0"><code>&lt;b&gt;`,
		"```console\n$ a \\\n b\nc\n```":   "$ a \\\n b\n<samp>c\n</samp>",

		"<script>evil()</script>":    "",
		"a <img onerror=evil()> b":   "",
		"<!-- test\nevil\n-->":       "",
		"[a](javascript:evil\\(\\))": `<a href="">a</a>`,
	} {
		page := get(help.Serving(fstest.MapFS{
			"docs/README.md":      {},
			"devices/b/README.md": {},
			"docs/guides/a.md":    {Data: []byte("# A\n\n" + source)},
		}), "/help/guides/a").Body.String()
		if !strings.Contains(page, want) || strings.Contains(page, "evil") {
			t.Errorf("%q: want %s in\n%s", source, want, page)
		}
	}
}

func TestNavigationShowsThePage(t *testing.T) {
	t.Parallel()
	page := get(site, "/help/reference/checks").Body.String()
	want := regexp.MustCompile(`(?s)<p>Guides</p>.*<p>Reference</p>.*<details open>\s*<summary>Alert and notify<.*aria-current="page">Checks<.*>Drivers<`)
	if !want.MatchString(page) || strings.Count(page, "<details open>") != 1 {
		t.Errorf("the navigation is wrong:\n%s", page)
	}
}

func TestAddresses(t *testing.T) {
	t.Parallel()
	for target, want := range map[string]string{
		"/help":                       "help/",
		"/help?q=cron+job":            "help/?q=cron+job",
		"/help/topic/kind/snmp.port":  "../../devices/snmp",
		"/help/topic/kind/from-later": "../../?q=from-later",
		"/help/topic/alert/my-own":    "../../reference/alerts#life-cycle",
	} {
		if got := get(site, target).Header().Get("Location"); got != want {
			t.Errorf("%s leads to %q, want %q", target, got, want)
		}
	}

	for _, address := range []string{"absent", "guides/", "develop/testing", "..%2Fgo.mod", strings.Repeat("a/", 10_000)} {
		response := get(site, "/help/"+address)
		if response.Code != http.StatusNotFound || response.Body.Len() > 20_000 {
			t.Errorf("%.30s: status %d, %d bytes", address, response.Code, response.Body.Len())
		}
	}
}

func TestHeaders(t *testing.T) {
	t.Parallel()
	page := get(site, "/help/", "Accept-Encoding", "gzip").Header()
	if policy := page.Get("Content-Security-Policy"); !strings.HasPrefix(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") {
		t.Errorf("policy %q", policy)
	}
	if page.Get("Content-Encoding") != "gzip" || page.Get("Cache-Control") != "no-cache" {
		t.Errorf("headers %v", page)
	}

	for target, want := range map[string]int{"/help/": http.StatusNotModified, "/help/upgrading": http.StatusOK} {
		if got := get(site, target, "If-None-Match", page.Get("ETag")).Code; got != want {
			t.Errorf("%s with the front page's ETag: status %d, want %d", target, got, want)
		}
	}
}

func TestNothingIsPreparedAtTheStart(t *testing.T) {
	request := httptest.NewRequest(http.MethodGet, "/", nil)
	console := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	if n := testing.AllocsPerRun(1, func() { help.Beside(console).ServeHTTP(nil, request) }); n > 10 {
		t.Errorf("%v allocations before the first request for the manual", n)
	}
}
