package server

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"image"
	"image/png"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/config"
	"banyan/server/internal/federation/backups"
	"banyan/store/backup"
)

const (
	mainPage = "/status-pages/main"
	mainURL  = "/status/main"
)

// visit returns all of an answer to somebody who has not signed in, but for its date.
func (r *running) visit(method, url string, headers ...string) string {
	r.t.Helper()
	request, err := http.NewRequestWithContext(r.t.Context(), method, url, nil)
	if err != nil {
		r.t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	response, err := r.client.Do(request)
	if err != nil {
		r.t.Fatal(err)
	}
	defer response.Body.Close()

	var all bytes.Buffer
	fmt.Fprintln(&all, response.StatusCode)
	_ = response.Header.WriteSubset(&all, map[string]bool{"Date": true, "Connection": true})
	_, _ = io.Copy(&all, response.Body)
	return all.String()
}

// pageShows waits until a page has all of some texts. It asks slowly, to stay within the rate limit.
func (r *running) pageShows(path string, texts ...string) (page string) {
	r.t.Helper()
	r.eventually(func() string { return fmt.Sprintf("%s lacks one of %q:\n%.9000s", path, texts, page) }, func() bool {
		time.Sleep(50 * time.Millisecond)
		page = r.visit("GET", r.url()+path)
		for _, text := range texts {
			if !strings.Contains(page, text) {
				return false
			}
		}
		return true
	})
	return page
}

// expectOffline fails unless a page gets the same answer as one that does not exist.
func (r *running) expectOffline(why, path string) {
	r.t.Helper()
	if got, want := r.visit("GET", r.url()+path), r.visit("GET", r.url()+"/status/nothing"); got != want || !strings.HasPrefix(got, "404") {
		r.t.Errorf("%s, %s answers:\n%.600s", why, path, got)
	}
}

func serviceRows(rows ...string) string { return "services=name,device\n" + strings.Join(rows, "\n") }

func startWithStatusPage(t *testing.T, change func(*config.Config)) *running {
	n := startCloudNode(t, "hq", change)
	n.ok(n.token, "create /devices/canary-sim simulator")
	n.ok(n.token, "create "+mainPage+" status-page", serviceRows("Shop,/devices/canary-sim"))
	n.until("/devices/canary-sim:state", "ok")
	n.ok(n.token, "call "+mainPage+":publish")
	return n
}

func pngOf(width, height int, trailer string) string {
	var file bytes.Buffer
	_ = png.Encode(&file, image.NewGray(image.Rect(0, 0, width, height)))
	return base64.StdEncoding.EncodeToString(append(file.Bytes(), trailer...))
}

func TestStatusPageShowsOnlyWhatWasChosen(t *testing.T) {
	t.Parallel()
	const markup = `<script>alert(1)</script>'{{.}}`
	broken := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "canary-error", http.StatusInternalServerError)
	}))
	defer broken.Close()
	n := startWithStatusPage(t, nil)
	n.ok(n.token, "create /devices/canary-web http", "url="+broken.URL+"/canary-url")
	n.ok(n.token, "create /devices/canary-other simulator")
	n.until("/devices/canary-web:state", "failed")
	const page, url = "/status-pages/canary-page", "/status/canary-page"
	n.ok(n.token, "create "+page+" status-page", "title="+markup, "logo="+pngOf(40, 40, "canary-trailer"),
		serviceRows("Shop,/devices/canary-sim", "Shop,/devices/canary-web", markup+",/devices/canary-sim"))
	n.ok(n.token, "create "+page+"/canary-notice status-notice", "title="+markup, "text="+markup, "services="+markup)
	n.expectOffline("before it is published", url)
	n.expectOffline("before it is published", url+"?logo")
	if got := n.ok(n.token, "call "+page+":publish")["url"]; got != n.url()+url {
		t.Errorf("its URL is %s", got)
	}

	shown := n.pageShows(url, "Partial outage", "Operational", "default-src 'none'", "no-store")
	if count := strings.Count(shown, "&lt;script&gt;alert(1)&lt;/script&gt;&#39;{{.}}"); count != 6 {
		t.Errorf("the users' text is there %d times, want 6", count)
	}
	logo := n.visit("GET", n.url()+url+"?logo")
	if !strings.Contains(logo, "image/png") {
		t.Errorf("the logo is %.300s", logo)
	}
	all := shown + logo + n.visit("HEAD", n.url()+url) + n.visit("GET", n.url()+url, "Authorization", "Bearer "+n.token, "Range", "bytes=x")
	for _, hidden := range []string{"canary", "/devices", "status-pages", "127.0.0.1", "hq", n.ID().String(), AdminName, "<script", "Set-Cookie", "Etag"} {
		if strings.Contains(all, hidden) {
			t.Errorf("the public can read %q", hidden)
		}
	}

	for _, path := range []string{"/status/", "/status/tenants/", url + "/canary-notice", "/status/%00"} {
		n.expectOffline("it is no page", path)
	}
	n.ok(n.token, "remove "+page+"/canary-notice")
	if strings.Contains(n.visit("GET", n.url()+url), "Affects") {
		t.Error("a removed notice is still shown")
	}
	n.ok(n.token, "call "+page+":unpublish")
	n.expectOffline("after it is unpublished", url)
	n.expectOffline("after it is unpublished", url+"?logo")
}

func TestStatusPageRefusesBadInput(t *testing.T) {
	t.Parallel()
	n := startWithStatusPage(t, nil)
	for want, setting := range map[string]string{
		"no device /devices/none": serviceRows("A,/devices/none"), "no device /system": serviceRows("A,/system"), "row 1 is empty": serviceRows(",/devices/canary-sim"),
		"has a path in it": serviceRows("/devices/canary-sim,/devices/canary-sim"), "columns must be": "services=a,b\n1,2", "the title is empty": "title= ",
		"the limit is 200": serviceRows(strings.Repeat("A,/devices/canary-sim\n", 201)), "2048 each way": "logo=" + pngOf(2049, 1, ""),
		"256 KiB": "logo=" + pngOf(1, 1, strings.Repeat("x", 256<<10)), "not a PNG or JPEG": "logo=" + base64.StdEncoding.EncodeToString([]byte("<svg/>")),
		"written by the node": "publication=" + n.textAt(mainPage+":publication"), "Mars": "timezone=Mars",
	} {
		name, value, _ := strings.Cut(setting, "=")
		n.refuses(want, n.token, "set "+mainPage+":"+name, value)
	}
	for want, setting := range map[string]string{
		"needs an end": "type=maintenance", "end after it begins": "until=2001-01-01T00:00:00Z", "no service": "services=Other", "no type": "type=x",
		"the limit is 2000": "text=" + strings.Repeat("x", 2001),
	} {
		n.refuses(want, n.token, "create "+mainPage+"/a status-notice", "title=A", setting)
	}
	n.refuses("directly below", n.token, "create /dashboards/x status-page")
	n.refuses("directly below", n.token, "create /status-pages/x status-notice", "title=A")
	n.refuses("cannot be moved", n.token, "move "+mainPage+" /status-pages/other")
}

// userWith returns a session of a new user with one rule.
func (r *running) userWith(name, pattern, right string) string {
	const password = "a long enough password"
	r.ok(r.token, "create /users/"+name+" user", "password="+password, "rules=pattern,right\n"+pattern+","+right)
	return r.login(name, password)
}

func TestStatusPageReadsWithItsAuthorsCurrentRights(t *testing.T) {
	t.Parallel()
	var ahead atomic.Int64
	n := startWithStatusPage(t, func(c *config.Config) {
		c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})
	after := func(wait time.Duration, change string, want ...string) {
		t.Helper()
		ahead.Add(int64(wait))
		page := n.visit("GET", n.url()+mainURL)
		for _, text := range want {
			if !strings.Contains(page, text) {
				t.Errorf("%s after %s, the page lacks %q; its problem is %q", wait, change, text, n.textAt(mainPage+":problem"))
			}
		}
	}
	editor := n.userWith("editor", "/**", "configure")
	for _, line := range []string{"call " + mainPage + ":publish", "call " + mainPage + ":unpublish", "remove " + mainPage} {
		n.refuses("403", editor, line)
	}
	n.refuses("403", editor, "set "+mainPage+":title", "Mine")
	n.ok(editor, "create "+mainPage+"/a status-notice", "title=Posted")

	n.ok(n.userWith("author", "/**", "administer"), "set "+mainPage+":title", "Ours")
	n.ok(n.token, "move /devices/canary-sim /devices/moved")
	n.until("/devices/moved:state", "ok")
	after(6*time.Second, "a move", "Posted", "All services are operational", "% uptime")
	n.ok(n.token, "set /users/author:rules", "pattern,right\n/status-pages/**,administer")
	after(6*time.Second, "the loss of a right", "The current state is unknown", "Uptime unknown")
	n.ok(n.token, "set /users/author:rules", "pattern,right\n/**,view")
	after(6*time.Second, "its return", "All services are operational", "% uptime")
	n.ok(n.token, "remove /users/author")
	after(6*time.Second, "the author's removal", "All services are operational", "% uptime")
	n.ok(n.token, "call /system:stop_authored", "user=author")
	after(6*time.Second, "the author's dismissal", "The current state is unknown", "Uptime unknown")
}

func TestStatusPageBehindALink(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, true)
	site := c.worker
	for _, name := range []string{"a", "b"} {
		site.ok(site.token, "create /devices/"+name+" simulator")
		c.until(c.prefix+"/devices/"+name+":state", "ok")
	}

	site.ok(site.token, "create "+mainPage+" status-page", serviceRows("A,/devices/a"))
	c.until(c.prefix+mainPage+":visibility", "unpublished")
	c.refuses("40", c.token, "call "+c.prefix+mainPage+":publish")
	c.refuses("over a link", c.token, "create "+c.prefix+"/status-pages/other status-page")
	c.refuses("over a link", c.token, "create "+c.prefix+mainPage+"/a status-notice", "title=A")
	site.expectOffline("after a call over a link", mainURL)

	c.ok(c.token, "create "+mainPage+" status-page", serviceRows("A,"+c.prefix+"/devices/a"))
	c.ok(c.token, "create /status-pages/b status-page", serviceRows("B,"+c.prefix+"/devices/b"))
	for _, name := range []string{"main", "b"} {
		c.ok(c.token, "call /status-pages/"+name+":publish")
		c.pageShows("/status/"+name, "All services are operational", "% uptime")
	}
	site.ok(site.token, "set /exports/front:paths", "/devices/a")
	c.pageShows("/status/b", "The current state is unknown", "Uptime unknown")

	c.pageShows(mainURL, "All services are operational")
	if err := site.stop(); err != nil {
		t.Fatal(err)
	}
	c.pageShows(mainURL, "The current state is unknown")
}

func TestStatusPageFollowsAMoveAtALowerTier(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, true)
	site := c.worker
	site.ok(site.token, "create /devices/a simulator")
	c.until(c.prefix+"/devices/a:state", "ok")
	c.ok(c.token, "create "+mainPage+" status-page", serviceRows("A,"+c.prefix+"/devices/a"))
	c.ok(c.token, "call "+mainPage+":publish")
	renders := func(title string, texts ...string) {
		t.Helper()
		c.ok(c.token, "create "+mainPage+"/"+title+" status-notice", "title="+title) // which outdates the cache
		c.pageShows(mainURL, append(texts, title)...)
	}

	site.ok(site.token, "move /devices/a /devices/hall/a")
	site.ok(site.token, "create /devices/a simulator", "enabled=false")
	c.until(c.prefix+"/devices/a:state", "disabled")
	c.ok(c.token, "set "+mainPage+":title", "Ours")
	renders("moved", "All services are operational", "% uptime")
	c.eventually(func() string { return "the row keeps the old path" }, func() bool {
		return strings.Contains(c.expectStatus("the export", http.StatusOK, c.token, "/api/v1/export/status-pages"), "/devices/hall/a")
	})
	c.expectStatus("the disks of a site without any", http.StatusOK, c.token, "/v1/disks?path="+c.prefix)
}

func TestNoOtherDeviceTakesOverAService(t *testing.T) {
	t.Parallel()
	n := startWithStatusPage(t, nil)
	n.ok(n.token, "remove /devices/canary-sim")
	n.ok(n.token, "create /devices/canary-sim simulator")
	n.until("/devices/canary-sim:state", "ok")
	n.ok(n.token, "set "+mainPage+":title", "Ours")
	n.pageShows(mainURL, "Ours", "The current state is unknown")
	n.until(mainPage+":author_problem", `a device of the service "Shop" is gone, or the page's author may not see it`)

	n.ok(n.token, "set "+mainPage+":services", "name,device\nShop,/devices/canary-sim")
	n.pageShows(mainURL, "All services are operational")
	n.until(mainPage+":author_problem", "")
}

func TestTenantsStatusPage(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		const page, url = "/tenants/acme/status-page", "/status/tenants/acme"
		acme, other := c.addTenant("acme"), c.addTenant("other")
		for _, of := range []tenant{acme, other} {
			c.ok(of.token, "create "+of.home+"/devices/a simulator")
			c.until(of.home+"/devices/a:state", "ok")
		}
		own := serviceRows("Shop," + acme.home + "/devices/a")
		for _, token := range []string{acme.token, c.token} {
			c.refuses("no device", token, "create "+page+" status-page", serviceRows("Theirs,"+other.home+"/devices/a"))
		}
		c.refuses("one status page", acme.token, "create /tenants/acme/second status-page", own)
		c.ok(acme.token, "create "+page+" status-page", own)
		c.ok(acme.token, "create "+page+"/a status-notice", "title=Posted")

		c.refuses("provider has not allowed", acme.token, "call "+page+":publish")
		c.refuses("403", acme.token, "set /tenants/acme:allow_status_page", "true")
		c.ok(c.token, "set /tenants/acme:allow_status_page", "true")
		c.expectOffline("when it is only allowed", url)
		c.refuses("404", other.token, "call "+page+":publish")
		c.ok(acme.token, "call "+page+":publish")
		c.pageShows(url, "All services are operational", "% uptime", "Posted")

		c.ok(c.token, "set /tenants/acme:allow_status_page", "false")
		c.expectOffline("when it is no longer allowed", url)
		c.ok(c.token, "call /tenants/acme:delete", "name=acme")
	})
}

func TestNoUndoOrRestorePublishesAStatusPage(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, dir := startWithStatusPage(t, nil), t.TempDir()
	key, err := backup.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	n.ok(n.token, "call /system:set_recovery", "recipient="+key.Recipient())
	n.ok(n.token, "set /system:"+backups.SettingBackupEvery, "0s")
	n.ok(n.token, "set /system:"+backups.SettingBackupDir, dir)
	file := n.ok(n.token, "call /system:backup")["file"]
	restart := func(in string) {
		if err := n.stop(); err != nil {
			t.Fatal(err)
		}
		n = runNodeWith(t, in, n.password, func(c *config.Config) { c.Name = "hq" })
	}
	restart(n.dir)
	n.pageShows(mainURL, "Shop")
	if exported := n.expectStatus("the export", http.StatusOK, n.token, "/api/v1/export/status-pages"); strings.Contains(exported, n.textAt(mainPage+":publication")) {
		t.Errorf("a settings file has the publication: %s", exported)
	}

	n.ok(n.token, "remove "+mainPage)
	n.expectOffline("after its removal", mainURL)
	if got := n.expectStatus("the removal", http.StatusOK, n.token, "/api/v1/changes?removed=true"); !strings.Contains(got, "an undo publishes nothing") {
		t.Errorf("the removal can be undone: %s", got)
	}

	restored := filepath.Join(dir, "restored")
	if _, err := backup.Restore(t.Context(), file, backup.Restoring{Dir: restored, Key: key, Now: func() model.Time { return model.TimeOf(time.Now()) }}); err != nil {
		t.Fatal(err)
	}
	restart(restored)
	n.expectOffline("after a restore", mainURL)
	n.ok(n.token, "call "+mainPage+":publish")
	n.pageShows(mainURL, "Shop")
}

func TestStatusListenerServesNothingElse(t *testing.T) {
	t.Parallel()
	frozen := time.Now()
	n := startWithStatusPage(t, func(c *config.Config) {
		c.Listeners.Status, c.TrustedProxies = "127.0.0.1:0", "127.0.0.1"
		c.Now = func() time.Time { return frozen } // so that no request is earned back
	})
	public := "http://" + n.listeners.Address(config.DoorStatus)
	nothing := n.visit("GET", public+"/status/nothing")
	for _, pattern := range append(n.Node.api.Routes().Served, "GET /status", "POST "+mainURL, "GET /api/v1/session", "POST /banyan.api.v1.TreeService/Get") {
		method, path, _ := strings.Cut(pattern, " ")
		got := n.visit(method, public+path, "Authorization", "Bearer "+n.token, "X-Forwarded-For", fmt.Sprint("192.0.2.", len(pattern)))
		if got != nothing && method != "HEAD" {
			t.Errorf("%s answers %.300s", pattern, got)
		}
	}

	from := func(client string) string { return n.visit("GET", public+mainURL, "X-Forwarded-For", client) }
	for range 100 {
		if got := from("198.51.100.1"); !strings.Contains(got, "Shop") {
			t.Fatalf("the page is %.300s", got)
		}
	}
	if got := from("198.51.100.1"); !strings.HasPrefix(got, "429") || !strings.HasSuffix(got, "\nToo Many Requests\n") {
		t.Errorf("beyond the rate limit, the answer is %.600s", got)
	}
	if got := from("198.51.100.2"); !strings.HasPrefix(got, "200") {
		t.Errorf("another client of the proxy gets %.300s", got)
	}
	if got := n.visit("GET", n.url()+"/healthz", "X-Forwarded-For", "198.51.100.1"); !strings.HasPrefix(got, "200") {
		t.Errorf("the page has used up the limit of the API: %.300s", got)
	}
}
