package processing

import (
	"strings"
	"testing"

	"banyan/model"
)

// TestWholeValues: a parser finds a value whole or not at all, and counts what it could not read.
func TestWholeValues(t *testing.T) {
	long := strings.Repeat("a", 70_000)
	const unread = "unread"
	for _, c := range []struct{ format, pattern, text, want string }{
		{"grok", `GET %{NOTSPACE} %{INT:status}`, "GET /" + long[:2040] + " 503", "status=503"},
		{"grok", `GET %{NOTSPACE} %{INT:status}`, "GET /" + long + " 503", "status=503"},
		{"grok", strings.Repeat(`(?:%{IP} )?`, 8) + `a %{INT:n}`, long + " 503", unread},
		{"regexp", ` (?P<status>\d+)`, long[:8190] + " 503", "status=503"},
		{"logfmt", "", long + " status=503", "status=503"},
		{"logfmt", "", `a=1 b="open c=2`, "a=1 " + unread},
		{"grok", `from %{IP:ip}`, "from ::ffff:192.0.2.1 port 22", "ip=::ffff:192.0.2.1"},
		{"grok", `from %{IP:ip}`, "from 64:ff9b::192.0.2.1", "ip=64:ff9b::192.0.2.1"},
		{"grok", `from %{IP:ip}`, "from fe80::1%eth0 port 22", "ip=fe80::1%eth0"},
		{"grok", `from %{IP:ip}`, "from 2001:db8::1:2", "ip=2001:db8::1:2"},
		{"grok", `from %{IP:ip}`, "from 192.0.2.456", unread},
		{"grok", `%{GREEDYDATA}%{IP:ip} port`, "from 192.0.2.1 port", "ip=192.0.2.1"},
		{"grok", `host_%{IP:ip}_`, "host_192.0.2.1_a", "ip=192.0.2.1"},
		{"grok", `%{GREEDYDATA}%{NUMBER:ms:int}ms`, "took 503ms", "ms=503"},
		{"grok", `%{GREEDYDATA}%{NUMBER:s:float}s`, "took 10.25s", unread},
		{"grok", `user %{WORD:user}`, "user Jörg left", "user=Jörg"},
		{"grok", `GET %{URIPATH:path}`, "GET /a/ 200", "path=/a/"},
		{"grok", `%{IP:[source][ip]} %{WORD:user-name} (?<[a][b]>\w+) %{INT:@n:int}`, "192.0.2.1 bob x 1", "@n=1 a.b=x source.ip=192.0.2.1 user-name=bob"},
		{"cef", "", "CEF: 0|a|b|1|2|c|8|src=x", "cef_version=0 device_vendor=a device_product=b device_version=1 signature=2 event=c cef_severity=8 src=x"},
		{"cef", "", "0|a|b|1|2|c|8", "cef_version=0 device_vendor=a device_product=b device_version=1 signature=2 event=c cef_severity=8"},
	} {
		for _, from := range []string{"", "message"} {
			r, err := New(Processor{When: "true", Parse: c.format, Pattern: c.pattern, From: from}, nil)
			if err != nil {
				t.Fatal(c.pattern, err)
			}
			e := &model.Event{Name: "line", Severity: model.SeverityInfo, Message: c.text}
			Chain{r}.Process(e, Place{Path: "/"})
			got := strings.TrimPrefix(shown(e), "info : ") + strings.Repeat(" "+unread, int(r.Unread.Load()))
			if got = strings.TrimSpace(got); got != c.want {
				t.Errorf("%s on %.40q: %s, want %s", c.pattern, c.text, got, c.want)
			}
		}
	}
}

func TestEveryGrokPatternCompiles(t *testing.T) {
	for name := range grokNames {
		g := grok{}
		if _, err := g.expand("%{" + name + "}"); err != nil && !strings.Contains(err.Error(), "there is no pattern") {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, pattern := range []string{`%{IP:ip`, `%{INT:n:number}`, `(?<!a)b`} {
		if _, err := grokParser(pattern); err == nil {
			t.Errorf("%s was accepted", pattern)
		}
	}
}
