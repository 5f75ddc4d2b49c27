package notify

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
	"banyan/server/internal/alerting/notify/transport"
)

// awkward is text as a device might send it: quotes, markup, mentions and a second header line.
const awkward = "say \"hi\" \\ <!channel> <b>&amp;</b> [x](http://y) *z* 温度\r\nBcc: other@example.com"

var noon = time.Date(2026, 1, 5, 12, 0, 0, 0, time.UTC) // a Monday

// settingsWith are the defaults of a kind, with "name=value" pairs over them.
func settingsWith(t testing.TB, kind string, pairs ...string) settings {
	t.Helper()
	schema := map[string]*model.Schema{KindWebhook: &webhookSchema, KindEmail: &emailSchema, KindAlertmanager: &alertmanagerSchema, KindXMPP: &xmppSchema, KindRoute: &routeSchema}[kind]
	values := map[string]model.Value{}
	for _, s := range schema.Settings {
		values[s.Name] = s.Default
	}
	for _, pair := range pairs {
		name, text, _ := strings.Cut(pair, "=")
		var err error
		if values[name], err = model.ParseText(schema.Settings[schema.SettingIndex(name)].Type, text); err != nil {
			t.Fatal(err)
		}
	}
	return func(name string) model.Value { return values[name] }
}

func mustChannel(t testing.TB, kind string, pairs ...string) *channel {
	t.Helper()
	c, err := newChannel(kind, settingsWith(t, kind, pairs...))
	if err == nil {
		err = c.checkTemplates()
	}
	if err != nil {
		t.Fatal(err)
	}
	return c
}

type request struct {
	path   string
	header http.Header
	body   []byte
}

// post delivers n to a receiver on loopback. URL in a setting stands for its address.
func post(t *testing.T, n *Notification, pairs ...string) request {
	t.Helper()
	got := make(chan request, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got <- request{r.URL.Path, r.Header, body}
	}))
	defer receiver.Close()
	var set []string
	for _, pair := range pairs {
		set = append(set, strings.Replace(pair, "=URL", "="+receiver.URL, 1))
	}
	if _, refused := mustChannel(t, KindWebhook, set...).attempt(t.Context(), n); refused != nil {
		t.Fatal(refused)
	}
	return <-got
}

// field follows keys and indexes into a JSON body.
func field(t *testing.T, body []byte, steps ...any) any {
	t.Helper()
	var at any
	if err := json.Unmarshal(body, &at); err != nil {
		t.Fatalf("%v in %s", err, body)
	}
	for _, step := range steps {
		if i, isIndex := step.(int); isIndex {
			at = at.([]any)[i]
		} else {
			at = at.(map[string]any)[step.(string)]
		}
	}
	return at
}

func TestPresets(t *testing.T) {
	n := sample("n1", "hq", eventRaised, "critical", awkward, noon)
	title := "[CRITICAL] " + message.OneLine(awkward)
	expect := func(r request, want any, steps ...any) {
		t.Helper()
		if got := field(t, r.body, steps...); got != want {
			t.Errorf("%v is %#v, want %#v", steps, got, want)
		}
	}

	r := post(t, n, "url=URL", "token=tok-1", "secret_headers=X-Key: k")
	expect(r, awkward, "alerts", 0, "message")
	expect(r, title, "title")
	if r.header.Get("Authorization") != "Bearer tok-1" || r.header.Get("X-Key") != "k" || r.header.Get("Content-Type") != transport.MediaJSON {
		t.Errorf("headers: %v", r.header)
	}

	r = post(t, n, "preset=slack", "secret_url=URL/services/T/B/X")
	expect(r, false, "mrkdwn")
	if text := field(t, r.body, "text").(string); strings.ContainsAny(text, "<>") || !strings.Contains(text, "&lt;!channel&gt; &lt;b&gt;&amp;amp;") {
		t.Errorf("Slack would read markup in %q", text)
	}

	r = post(t, n, "preset=teams", "secret_url=URL")
	expect(r, "application/vnd.microsoft.card.adaptive", "attachments", 0, "contentType")
	expect(r, "TextRun", "attachments", 0, "content", "body", 0, "inlines", 0, "type")
	expect(r, title, "attachments", 0, "content", "body", 0, "inlines", 0, "text")

	r = post(t, n, "preset=telegram", "url=URL", "token=12:ab", "to=-100")
	expect(r, "-100", "chat_id")
	expect(r, nil, "parse_mode")
	if r.path != "/bot12:ab/sendMessage" || r.header.Get("Authorization") != "" {
		t.Errorf("Telegram was called at %s with %v", r.path, r.header)
	}

	r = post(t, n, "preset=ntfy", "url=URL/plant")
	expect(r, "plant", "topic")
	expect(r, 5.0, "priority")
	if r.path != "/" {
		t.Errorf("ntfy takes JSON only at its root, not at %s", r.path)
	}

	for event, action := range map[string]string{
		eventRaised: "trigger", eventReminder: "trigger", eventAcknowledged: "acknowledge", eventResolved: "resolve",
		eventUnknown: "trigger", eventKnown: "trigger",
	} {
		r = post(t, sample("n1", "hq", event, "notice", awkward, noon), "preset=pagerduty", "url=URL", "token=key-1")
		expect(r, action, "event_action")
		expect(r, "key-1", "routing_key")
		expect(r, "n1", "dedup_key")
		if action == "trigger" {
			expect(r, "info", "payload", "severity") // it has no notice
			expect(r, "hq", "payload", "source")
		}
	}
}

func TestPresetsKeepToTheLimitsOfTheirServices(t *testing.T) {
	needs.Time(t)
	n := sample("n1", "hq", eventRaised, "critical", strings.Repeat(`"温`, 400), noon)
	for range maxAlerts - 1 {
		n.Alerts = append(n.Alerts, n.Alerts[0])
	}
	if text := field(t, post(t, n, "preset=telegram", "url=URL", "token=t", "to=1").body, "text").(string); utf8.RuneCountInString(text) > 4096 ||
		!strings.Contains(text, "500 alerts") || !strings.HasSuffix(text, " more") {
		t.Errorf("Telegram got %d characters: %.60s", utf8.RuneCountInString(text), text)
	}
	if body := post(t, n, "preset=ntfy", "url=URL/t").body; len(body) > 8192 || len(field(t, body, "message").(string)) > 4096 {
		t.Errorf("ntfy got %d bytes", len(body))
	}
	if body := post(t, n, "preset=teams", "url=URL").body; len(body) > 28_000 {
		t.Errorf("Teams got %d bytes", len(body))
	}
}

func TestSignature(t *testing.T) {
	n := sample("n1", "hq", eventRaised, "critical", "hot", noon)
	for setting, key := range map[string]string{"plain text": "plain text", "whsec_" + base64.StdEncoding.EncodeToString([]byte("raw")): "raw"} {
		r := post(t, n, "url=URL", "signing_key="+setting)
		mac := hmac.New(sha256.New, []byte(key))
		mac.Write([]byte("n1." + r.header.Get("webhook-timestamp") + "." + string(r.body)))
		if want := "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil)); r.header.Get("webhook-signature") != want || r.header.Get("webhook-id") != "n1" {
			t.Errorf("key %q: headers %v, want the signature %s", setting, r.header, want)
		}
	}
}

func TestTemplatesEscapeForTheirMediaType(t *testing.T) {
	n := sample("n1", "hq", eventRaised, "critical", awkward, noon)
	body := post(t, n, "url=URL", `template={"a": "{{range .Alerts}}{{if .Active}}{{.Message}}{{end}}{{end}}", "b": {{json .Alert.Message}}, "c": {{len .Alerts}}}`).body
	if field(t, body, "a") != awkward || field(t, body, "b") != awkward || field(t, body, "c") != 1.0 {
		t.Errorf("JSON: %s", body)
	}
	n.Alerts[0].Message = "<a>&b=c"
	for media, want := range map[string]string{
		"application/xml": "m=&lt;a&gt;&amp;b=c", "text/html; charset=utf-8": "m=&lt;a&gt;&amp;b=c",
		"application/x-www-form-urlencoded": "m=%3Ca%3E%26b%3Dc", "text/plain": "m=<a>&b=c",
	} {
		r := post(t, n, "url=URL", "content_type="+media, "template=m={{$m := .Alert.Message}}{{$m}}")
		if string(r.body) != want || r.header.Get("Content-Type") != media {
			t.Errorf("%s: got %q as %s, want %q", media, r.body, r.header.Get("Content-Type"), want)
		}
	}
}

func TestFailingTemplateDoesNotCostTheAlert(t *testing.T) {
	n := sample("n1", "hq", eventRaised, "warning", "hot", noon)
	r := post(t, n, "url=URL", `title={{if eq .Severity "warning"}}{{index .Alerts 7}}{{end}}`)
	if field(t, r.body, "title") != "[WARNING] hot" || !strings.Contains(field(t, r.body, "text").(string), "template failed: title: line 1") {
		t.Errorf("got %s", r.body)
	}
}

func TestBadSettingsAreRefusedWithPositionAndHint(t *testing.T) {
	const url, server = "url=http://127.0.0.1:9", "server=127.0.0.1:9"
	for _, test := range []struct {
		kind  string
		pairs []string
		want  string
	}{
		{KindWebhook, nil, "url: the channel needs an address"},
		{KindWebhook, []string{"url=example.com/hook"}, "url: at character 1: expected http://"},
		{KindWebhook, []string{"url=file:///etc/hosts"}, "url: at character 1: expected http://"},
		{KindWebhook, []string{"url=http://a.example/x y"}, "url: character 19 is a space"},
		{KindWebhook, []string{"url=http:///hook"}, "url: at character 8: expected a host"},
		{KindWebhook, []string{"url=http://a.example:99999"}, "url: at character 18: the port"},
		{KindWebhook, []string{"url=http://u:hush@a.example"}, "could read these credentials"},
		{KindWebhook, []string{"secret_url=https://a.example/hush%zz"}, "secret_url: at character 23: invalid percent escape"},
		{KindWebhook, []string{url, "secret_url=https://a.example"}, "url is set too"},
		{KindWebhook, []string{url, "preset=slak"}, "did you mean slack?"},
		{KindWebhook, []string{url, "preset=telegram", "token=t"}, "to: Telegram needs a chat"},
		{KindWebhook, []string{url, "preset=pagerduty"}, "token: PagerDuty needs"},
		{KindWebhook, []string{url, "secret_headers=A: b\nhush"}, "headers: line 2"},
		{KindWebhook, []string{url, "ca=ca.pem"}, "ca: it contains no certificate"},
		{KindWebhook, []string{url, "title=a\n{{.Title"}, "title: line 2: unclosed action"},
		{KindWebhook, []string{url, "text=ab {{.Mesage}}"}, "text: line 1, column 5: at <.Mesage>: can't evaluate field Mesage"},
		{KindWebhook, []string{url, "text={{shout .ID}}"}, `text: line 1: function "shout" not defined`},
		{KindWebhook, []string{url, "text={{range 1000000000}}{{end}}"}, "this loop is not allowed"},
		{KindWebhook, []string{url, `text={{define "a"}}{{template "a"}}{{end}}{{template "a"}}`}, "cannot include another"},
		{KindWebhook, []string{url, "text={{$a := .ID}}" + strings.Repeat("{{$a = print $a $a}}", 40)}, "longer than 65536 bytes"},
		{KindWebhook, []string{url, "text={{$a := .ID}}" + strings.Repeat("{{$a = json $a}}", 40)}, "longer than"},
		{KindWebhook, []string{url, `template={"a": {{.Sender}}}`}, "template: the result is not JSON at line 1, column 8"},
		{KindXMPP, []string{"username=banyan", "to=b@c"}, "username: \"banyan\" is not an XMPP address"},
		{KindXMPP, []string{"username=a@c", "to=b@c", "tls=none"}, "tls: there is no mode"},
		{KindXMPP, []string{"username=a@c"}, "to: the channel needs a recipient"},
		{KindAlertmanager, []string{"url=localhost:9093"}, "url: at character 1"},
		{KindEmail, []string{"server=smtp://a.example"}, "server: character 6"},
		{KindEmail, []string{"server=a.example:smtp"}, "server: at character 11: expected a port"},
		{KindEmail, []string{server, "from=a@example.com", `to="Doe, J" <j@example.com>, ops, c@example.com`}, `to: at character 27: "ops" is not a mail address`},
		{KindEmail, []string{server, "from=a@example.com\r\nBcc: b@example.com", "to=b@example.com"}, "from: at character 1"},
		{KindEmail, []string{server, "tls=none", "username=u"}, "unencrypted"},
		{KindRoute, nil, "channel: a route needs a channel"},
		{KindRoute, []string{"channel=/a", "schedule=mon-fri 08:00-18:00; sat 9-12"}, `schedule: at character 26: unexpected "9-12"`},
		{KindRoute, []string{"channel=/a", "timezone=Berlin"}, "timezone: there is no time zone"},
		{KindRoute, []string{"channel=/a", "escalate=5m /b, soon /c"}, "escalate: step 2"},
		{KindRoute, []string{"channel=/a", "paths=/a/*, b"}, "paths: at character 7"},
		{KindRoute, []string{"channel=/a", "group_by=nod"}, "did you mean node?"},
	} {
		get := settingsWith(t, test.kind, test.pairs...)
		var err error
		if test.kind == KindRoute {
			_, err = newRoute("/routes/r", get)
		} else if c, bad := newChannel(test.kind, get); bad != nil {
			err = bad
		} else {
			err = c.checkTemplates()
		}
		refusal, _ := err.(*model.Error) //nolint:errorlint // it is returned bare
		if refusal == nil || refusal.Remedy == "" || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "hush") {
			t.Errorf("%.80q: got %v, want %q with a hint and no secret", test.pairs, err, test.want)
		}
	}
}

func TestAnswersOfAReceiver(t *testing.T) {
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		switch r.URL.Path {
		case "/limited":
			w.Header().Set("Retry-After", "120")
			w.WriteHeader(http.StatusTooManyRequests)
		case "/limited-in-body":
			http.Error(w, `{"parameters":{"retry_after":7}}`, http.StatusTooManyRequests)
		case "/broken":
			w.WriteHeader(http.StatusBadGateway)
		case "/moved":
			http.Redirect(w, r, "/accepts", http.StatusTemporaryRedirect)
		case "/hangs":
			<-r.Context().Done()
		case "/hush-hush":
			http.Error(w, "no hook\n"+r.URL.Path, http.StatusNotFound)
		}
	}))
	defer receiver.Close()
	n := sample("n1", "hq", eventRaised, "critical", "hot", noon)
	for path, want := range map[string]failure{
		"/limited":         {Text: "HTTP 429 Too Many Requests", RetryAfter: 2 * time.Minute},
		"/limited-in-body": {Text: `HTTP 429 Too Many Requests: {"parameters":{"retry_after":7}}`, RetryAfter: 7 * time.Second},
		"/broken":          {Text: "HTTP 502 Bad Gateway"},
		"/moved":           {Text: "HTTP 307 Temporary Redirect: redirects are not followed; set the final address", Permanent: true},
		"/hush-hush":       {Text: "HTTP 404 Not Found: no hook /(secret)", Permanent: true},
		"/hangs":           {Text: "no answer within 100ms", Unreached: true},
	} {
		timeout := map[bool]string{true: "timeout=100ms", false: "timeout=1m"}[path == "/hangs"]
		if _, got := mustChannel(t, KindWebhook, "secret_url="+receiver.URL+path, timeout).attempt(t.Context(), n); got == nil || *got != want {
			t.Errorf("%s: got %#v, want %#v", path, got, want)
		}
	}
}

// FuzzSettings: any text is refused or accepted without a panic, and a message stays text in JSON.
func FuzzSettings(f *testing.F) {
	for _, seed := range []string{awkward, "http://a.example:1/%zz", "{{range .Alerts}}{{.ID}}{{end}}", "mon-fri 08:00-18:00", "1m /a", "a <b@c>, d", "whsec_YQ=="} {
		f.Add(seed)
	}
	hook := mustChannel(f, KindWebhook, "url=http://127.0.0.1:9", `template={"m": "{{.Alert.Message}}"}`)
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = parseRateLimit(text)
		_, _ = parseSchedule(text, "UTC")
		_, _ = parseSteps(text)
		n := sample("n1", "hq", eventRaised, "critical", text, noon)
		if compiled, err := message.ParseTemplate(message.SettingText, text, message.EscapeJSON); err == nil {
			_, _ = message.Execute(compiled, n)
		}
		worded, body, err := hook.preview(n)
		if err != nil || strings.ContainsAny(worded.Title, "\r\n") || utf8.ValidString(text) && field(t, []byte(body), "m") != text {
			t.Errorf("got %s, %v", body, err)
		}
	})
}
