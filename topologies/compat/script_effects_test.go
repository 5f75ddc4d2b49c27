package compat

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/internal/waittest"
)

// The queries of a script.
const (
	patternQuery = `max({__name__=~".+_lag"})`
	upQuery      = `count(up)`
)

var scriptQueries = []string{"orders_lag", patternQuery, upQuery, `max(value{path=~"/devices/archive/node_load1.*"})`}

// pathPager is a webhook that records the paths of raised alerts.
type pathPager struct {
	mu     sync.Mutex // guards raised
	raised []string   // the ID of the notification, which a restart may repeat, and the path
}

func (p *pathPager) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	var n struct {
		ID, Event string
		Alerts    []struct{ Path string }
	}
	if err := json.NewDecoder(request.Body).Decode(&n); err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	for _, a := range n.Alerts {
		if page := n.ID + " " + a.Path; n.Event == "raised" && !slices.Contains(p.raised, page) {
			p.raised = append(p.raised, page)
		}
	}
}

func (p *pathPager) count(device string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.Count(strings.Join(p.raised, "\n"), " "+device)
}

// exercise sends the data of one round, after breakChecks, and collects the effects. Those for the
// exporter, whose disk is full from the start, count over both rounds.
func (s *scripted) exercise(round string) effects {
	found := effects{"log lines": s.sendLogLine(round)}
	if s.minor >= 2 {
		client := s.newSender()
		s.pushAndQuery(client, found)
		s.fillDisk(client, round, found)
	}
	s.t.Logf("%s, %s: %q", s.version.name, round, found)
	return found
}

// sendLogLine returns what is stored of a line in which rsyslog has escaped a line break.
func (s *scripted) sendLogLine(round string) string {
	eventually(s.t, func() error {
		conn, err := net.Dial("tcp", s.syslog)
		if err != nil {
			return err
		}
		defer conn.Close()
		_, err = fmt.Fprintf(conn, "<13>Jan 15 13:10:01 web-%s shop: one#012two\n", round)
		return err
	})

	search := []string{"events", "--source", "web-" + round, "--json"}
	s.await("two", search...)
	var messages []any
	for _, line := range decodeLines(s.t, s.cli(search...)) {
		if event, _ := line.(map[string]any); event["message"] != nil {
			messages = append(messages, event["message"])
		}
	}
	return fmt.Sprintf("%q", messages)
}

// pushAndQuery sends two gauges with a unit over OTLP, and asks for them and for the scraped series.
func (s *scripted) pushAndQuery(client sender, found effects) {
	const gauge = `{"name":%q,"unit":"s","gauge":{"dataPoints":[{"timeUnixNano":"%d","asDouble":%d}]}}`
	now := time.Now().UnixNano()
	body := fmt.Sprintf(`{"resourceMetrics":[{"resource":{"attributes":[{"key":"service.name","value":{"stringValue":"shop"}}]},`+
		`"scopeMetrics":[{"metrics":[`+gauge+`,`+gauge+`]}]}]}`, "orders.lag", now, 99, "mail.lag", now, 2)
	if status := client.post(client.to, "/v1/metrics", "", body); status != http.StatusOK {
		s.t.Fatalf("pushing OTLP: status %d", status)
	}

	waittest.Until(s.t, "the pushed series can be queried", func() bool { return client.query("orders_lag + on () mail_lag") == "101" })
	for _, query := range scriptQueries {
		found[query] = client.query(query)
	}
	if s.minor >= 3 { // 0.2.0 had no such names
		found["node_load1"] = client.query("node_load1")
	}
	names := regexp.MustCompile(`(mail|orders)_lag\w*`).FindAllString(string(client.get("label/__name__/values")), -1)
	found["pushed names"] = fmt.Sprint(names)
}

// fillDisk raises the wildcard alert for the device that it was written for. It does so last, so all
// other pages and task runs have come when those for that device have.
func (s *scripted) fillDisk(client sender, round string, found effects) {
	if s.minor != 5 || s.version.isCurrent() { // 0.5.0 waits for next month's poll
		for _, name := range slowPollers {
			// The schedule has a random phase, so the next poll may happen to be near enough to wait for.
			paged := func() bool { return s.pages.count("/devices/"+name+"-"+round) > 0 }
			waittest.Within(s.t, 6*time.Minute, waittest.Condition("a page for the "+name, paged))
		}
	}

	disk, runs := "/devices/disk-"+round, []string{"events", "--name", "cleaning"}
	client.push(disk, `{"used_percent":95}`)
	s.await("cleaning "+disk, runs...)
	waittest.Until(s.t, "a page for the disk", func() bool { return s.pages.count(disk) > 0 })

	cleaned := s.cli(runs...)
	for name, device := range map[string]string{"backup": "backup-" + round, "export": "export-" + round, "disk": "disk-" + round, "archive": "archive"} {
		found["pages for "+name] = fmt.Sprint(s.pages.count("/devices/" + device))
		found["task runs for "+name] = fmt.Sprint(strings.Count(cleaned, "cleaning /devices/"+device))
	}
}

// query returns the values of an instant query, sorted and separated by spaces.
func (s sender) query(text string) string {
	var answer struct {
		Data struct{ Result []struct{ Value [2]any } }
	}
	if err := json.Unmarshal(s.get("query?query="+url.QueryEscape(text)), &answer); err != nil {
		s.t.Fatal(err)
	}
	var values []string
	for _, series := range answer.Data.Result {
		values = append(values, fmt.Sprint(series.Value[1]))
	}
	slices.Sort(values)
	return strings.Join(values, " ")
}

// get reads a route of the Prometheus API.
func (s sender) get(route string) []byte {
	request, _ := http.NewRequest(http.MethodGet, "https://"+s.to.api+"/prometheus/api/v1/"+route, nil) // the URL is valid
	request.Header.Set("Authorization", "Bearer "+s.token)
	response, err := s.client.Do(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		s.t.Fatalf("%s: %s, %v: %s", route, response.Status, err, body)
	}
	return body
}
