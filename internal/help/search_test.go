package help_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

// found returns the URLs that the console's palette would offer for a query.
func found(t *testing.T, query string) []string {
	t.Helper()
	var answer struct{ Results []struct{ URL string } }
	response := get(site, "/help/search.json?q="+url.QueryEscape(query))
	if err := json.Unmarshal(response.Body.Bytes(), &answer); err != nil || answer.Results == nil {
		t.Fatalf("%q: %v: %s", query, err, response.Body)
	}

	var urls []string
	for _, result := range answer.Results {
		urls = append(urls, result.URL)
	}
	return urls
}

func TestBeginnersFindTheirAnswers(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const among = 3
	for question, want := range map[string]string{
		"How do I monitor a website?":           "guides/monitor-a-website",
		"tell me when my homepage is down":      "guides/monitor-a-website",
		"SSL certificate expiry":                "guides/monitor-a-website",
		"uptime report":                         "guides/uptime-report",
		"SLA":                                   "guides/uptime-report",
		"send me an email when something fails": "guides/mail-alerts",
		"change a threshold":                    "reference/checks#thresholds-and-overrides",
		"my cron job did not run":               "guides/monitor-a-cron-job",
		"disk space on a Windows server":        "guides/monitor-servers",
		"bandwidth of switch ports":             "guides/monitor-a-network",
		"monitoring postgres":                   "guides/monitor-databases",
		"create an account for a colleague":     "guides/add-users",
		"I forgot the admin password":           "reference/security#a-lost-password",
		"backing up":                            "guides/backup",
		"restoring a backup":                    "guides/backup#restore",
		"which firewall ports must be open":     "reference/operations#firewall-ports",
		"branch office behind NAT":              "guides/remote-site",
		"make a graph":                          "guides/dashboard",
		"silence alerts during maintenance":     "reference/maintenance",
		"Slack notifications":                   "reference/notifications",
		"on call schedule":                      "guides/on-call-rota",
		"searching logs":                        "guides/collect-logs",
		"2FA":                                   "reference/sign-in#two-factor-authentication",
		"run it in Docker":                      "reference/containers",
		"update to a new version":               "upgrading",
		"hardware requirements":                 "reference/operations",
		"installation":                          "guides/install",
		"lost pasword":                          "reference/security#a-lost-password",
		"dasbhoard":                             "guides/dashboard",
		"notifications through proxy":           "guides/common-questions#can-notifications",
		"retry failed notification":             "guides/common-questions#is-a-notification-lost",
		"config in git":                         "guides/common-questions#can-i-keep",
		"status page":                           "reference/status-pages",
		"delete old data":                       "guides/common-questions#how-long",
		"not getting emails":                    "guides/mail-alerts#if-no-mail-arrives",
		"remote site offline":                   "guides/remote-site#when-the",
		"dashb":                                 "guides/dashboard",
	} {
		urls := found(t, question)
		if rank := slices.IndexFunc(urls, func(u string) bool { return strings.HasPrefix(u, want) }); rank < 0 || rank >= among {
			t.Errorf("%q finds %v, want %s among the first %d", question, urls, want, among)
		}
	}
}

func TestGuidesComeFirst(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for _, query := range []string{"website", "uptime", "email", "cron job", "backup", "dashboard"} {
		if urls := found(t, query); len(urls) == 0 || !strings.HasPrefix(urls[0], "guides/") {
			t.Errorf("%q finds %v", query, urls)
		}
	}
}

func TestSearchPage(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]string{
		"cron jobs": `<a href="./guides/monitor-a-cron-job">Monitor a cron job</a>`,
		"polled":    `<mark>poll`,
		"keycloak":  `href="./reference/sign-in#keycloak"`,
		"xyzzy":     "Nothing found",
	} {
		if page := get(site, "/help/?q="+url.QueryEscape(query)).Body.String(); !strings.Contains(page, want) {
			t.Errorf("%q: want %s in\n%s", query, want, page)
		}
	}
}

func TestLongQueryIsCut(t *testing.T) {
	t.Parallel()
	for _, filler := range []string{strings.Repeat("q", 200), "q1 q2 q3 q4 q5 q6 q7 q8 q9 q10 q11 q12"} {
		if urls := found(t, filler+" website"); len(urls) > 0 {
			t.Errorf("the word after %.20q was searched for: %v", filler, urls)
		}
	}
}

func FuzzSearch(f *testing.F) {
	for _, query := range []string{"", "?", "how do I", `"><blink>alert`, "\xff İ ß", "\x00"} {
		f.Add(query)
	}
	f.Fuzz(func(t *testing.T, query string) {
		found(t, query)
		page := get(site, "/help/?q="+url.QueryEscape(query))
		if page.Code != http.StatusOK || strings.Contains(page.Body.String(), "<blink") {
			t.Errorf("status %d:\n%s", page.Code, page.Body)
		}
	})
}

// BenchmarkWorstSearch asks for as many common words as a query may have.
func BenchmarkWorstSearch(b *testing.B) {
	target := "/help/?q=node+alert+device+link+event+value+not+set+each+has+con+pro"
	get(site, target)
	for b.Loop() {
		get(site, target)
	}
}
