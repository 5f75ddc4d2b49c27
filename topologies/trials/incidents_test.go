package trials

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/proto/apiv1"
)

// TestRealData is the same as TestGuessedPasswords, with a log that somebody has published.
func TestRealData(t *testing.T) {
	needs.Time(t)
	data := os.Getenv("BANYAN_REALDATA")
	if data == "" {
		t.Skip("it is run by make realdata DATA=folder")
	}
	log := filepath.Join(data, "logs", "OpenSSH_2k.log")
	if _, err := os.Stat(log); err != nil {
		log = filepath.Join(data, "OpenSSH_2k.log")
	}
	text, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	guessed(t, string(text))
}

// TestGuessedPasswords has an attacker guess passwords at three sites. The centre shows one incident,
// which leads to each log line at each site, although no line was replicated.
func TestGuessedPasswords(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	var log strings.Builder
	for i := range 60 {
		fmt.Fprintf(&log, "Dec 10 06:55:%02d gate sshd[%d]: Failed password for invalid user u%d from 198.51.100.%d port %d ssh2\n", i%60, 4000+i, i, min(i%8, 3), 30_000+i)
		fmt.Fprintf(&log, "Dec 10 06:55:%02d gate sshd[%d]: Received disconnect from 198.51.100.%d: 11: Bye Bye [preauth]\n", i%60, 4000+i, i%8)
	}
	log.WriteString("Dec 10 06:56:00 gate sshd[5000]: Failed password for root from 198.51.100.9 port 40000 ssh2\n") // a user who mistyped
	guessed(t, log.String())
}

const guesses = `network: guesses
nodes:
  centre:
    rules:
      everywhere: {when: 'name == "incident" && path.below("/sites")', by: address, distinct: path, count: 3, window: 20s, severity: critical, log: alert, message: "{address} tries passwords at {distinct}"}
%slinks:
%s`

func guessed(t *testing.T, log string) {
	var nodes, links, actions strings.Builder
	sites := []string{"north", "south", "west"}
	for _, site := range sites {
		host, port := "127.0.0.2", porttest.ReservePort(t)
		address := net.JoinHostPort(host, port)
		fmt.Fprintf(&nodes, `  %s:
    devices: {/devices/syslog: {kind: syslog, tcp: "%s"}}
    rules:
      guesses: {when: 'message.contains("Failed password")', pattern: "from (?P<address>[0-9.]+) port", by: address, count: 5, window: 8s, message: "{count} wrong passwords from {address}"}
`, site, address)
		fmt.Fprintf(&links, "  - {provider: %s, consumer: centre, dials: provider, export: {paths: [\"/**\"]}, mount: /sites/%[1]s, events: warning}\n", site)
		fmt.Fprintf(&actions, "action(type=\"omfwd\" target=\"%s\" protocol=\"tcp\" port=\"%s\" TCP_Framing=\"octet-counted\" template=\"RSYSLOG_ForwardFormat\")\n", host, port)
	}
	tr := start(t, fmt.Sprintf(guesses, &nodes, &links), nil)
	for _, site := range sites {
		tr.until(site+" listens", 10*time.Second, func() bool { return tr.get(site, "/devices/syslog:state").GetValue().GetStringValue() == "ok" })
	}
	socket := devicetest.Rsyslog(t, "", actions.String())
	lines := filepath.Join(t.TempDir(), "lines")
	if err := os.WriteFile(lines, []byte(withoutHead.ReplaceAllString(log, "")), 0o600); err != nil {
		t.Fatal(err)
	}
	devicetest.Command(t, needs.Program(t, "logger"), "-u", socket, "-t", "sshd", "-p", "auth.info", "-f", lines)

	// Count each address's attempts independently of the nodes.
	tried, worst := map[string][]string{}, ""
	for line := range strings.Lines(log) {
		if found := failed.FindStringSubmatch(line); found != nil {
			tried[found[2]] = append(tried[found[2]], found[1])
			if len(tried[found[2]]) > len(tried[worst]) {
				worst = found[2]
			}
		}
	}
	wanted, more := 0, 0 // incidents, and those that got further events after their first report
	for _, all := range tried {
		if len(all) >= 5 {
			wanted++
		}
		if len(all) > 5 {
			more++
		}
	}
	incidents := func(node, log, name string) (found []*apiv1.Event) {
		answer, err := tr.at(node).Events.Read(tr.Context(), &apiv1.ReadRequest{Log: log, Limit: 1000, Filter: &apiv1.EventFilter{Name: name}})
		if err != nil {
			t.Fatal(err)
		}
		return answer.GetEvents()
	}
	tr.until("the centre has an incident for each address", time.Minute, func() bool { return len(incidents("centre", "alert", "incident")) >= wanted })
	tr.until("each is over", time.Minute, func() bool { return len(incidents("centre", "", "incident_end")) >= len(sites)*more })
	of := map[string]*apiv1.Event{}
	for _, e := range incidents("centre", "alert", "incident") {
		if of[e.GetSource()] != nil {
			t.Errorf("%s is two incidents", e.GetSource())
		}
		of[e.GetSource()] = e
	}
	if len(of) != wanted || of[worst] == nil {
		t.Fatalf("there are %d incidents, not %d: %v", len(of), wanted, of)
	}
	atSites := tr.behind(of[worst])
	places := map[string]int{}
	for _, e := range incidents("centre", "", "incident") {
		if e.GetSource() != worst || !strings.HasPrefix(e.GetPath(), "/sites/") {
			continue
		}
		if !strings.Contains(fmt.Sprint(atSites), e.GetPosition()) {
			t.Errorf("%s is not behind the incident at the centre: %s", e.GetPath(), atSites)
		}
		for _, line := range tr.behind(e) {
			if !strings.Contains(line, worst) {
				t.Errorf("behind %s is %s", e.GetPath(), line)
			}
			places[e.GetPath()]++
		}
	}
	for _, site := range sites {
		if got := places["/sites/"+site+"/rules/guesses"]; got != len(tried[worst]) {
			t.Errorf("%s has %d lines of %s, not %d", site, got, worst, len(tried[worst]))
		}
	}
	tr.until("the centre knows how it ended", time.Minute, func() bool { return len(incidents("centre", "alert", "incident_end")) >= more })
	for _, e := range incidents("centre", "alert", "incident_end") {
		if e.GetCount() != uint64(len(sites)*len(tried[e.GetSource()])) {
			t.Errorf("%s has tried %d passwords at each site, and %d are told of in the end", e.GetSource(), len(tried[e.GetSource()]), e.GetCount())
		}
	}
	where := "/sites/north/rules/guesses, /sites/south/rules/guesses, /sites/west/rules/guesses"
	if got := field(of[worst], "distinct"); got != where || !strings.HasSuffix(of[worst].GetMessage(), where) {
		t.Errorf("the incident at the centre names %q: %s", got, of[worst].GetMessage())
	}
	t.Logf("%d addresses of %d; %s tried %d passwords at each of %d sites", wanted, len(tried), worst, len(tried[worst]), len(sites))
}

var (
	withoutHead = regexp.MustCompile(`(?m)^.*? sshd\[\d+\]: `)
	failed      = regexp.MustCompile(`(Failed password for .*) from ([0-9.]+) port`)
)

// field is the text of an event's field.
func field(e *apiv1.Event, name string) string {
	for _, f := range e.GetFields() {
		if f.GetName() == name {
			return f.GetValue().GetStringValue()
		}
	}
	return ""
}

// behind fetches, at the centre, the events that led to an incident, as text.
func (t *trial) behind(incident *apiv1.Event) (lines []string) {
	t.Helper()
	answer, err := t.at("centre").Tree.Call(t.Context(), &apiv1.CallRequest{
		Path: incident.GetPath(), Function: "behind", Texts: map[string]string{"position": incident.GetPosition(), "limit": "1000"},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range answer.GetResults() {
		for _, row := range r.GetValue().GetStructValue().GetFields()["rows"].GetListValue().GetValues() {
			var cells []string
			for _, cell := range row.GetListValue().GetValues() {
				cells = append(cells, cmp.Or(cell.GetStringValue(), cell.String()))
			}
			lines = append(lines, strings.Join(cells, " "))
		}
	}
	return lines
}

// TestEventManagement runs the shipped example network on free ports. Many log lines at two sites
// become an incident at each and one alert at the centre, which leads back to the lines.
func TestEventManagement(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	source, err := os.ReadFile("../event-management.yaml")
	if err != nil {
		t.Fatal(err)
	}
	text, ports := string(source), map[string]string{}
	for _, fixed := range []string{"15140", "15141", "11620", "9092"} {
		ports[fixed] = strconv.Itoa(porttest.ReserveLow(t, 1)) // traps use UDP
		text = strings.ReplaceAll(text, "127.0.0.1:"+fixed, "127.0.0.2:"+ports[fixed])
	}
	tr := start(t, text, nil)
	for site, port := range map[string]string{"events-north": ports["15140"], "events-south": ports["15141"]} {
		tr.until(site+" listens", 10*time.Second, func() bool { return tr.get(site, "/devices/syslog:state").GetValue().GetStringValue() == "ok" })
		for i := range 6 {
			devicetest.Command(t, needs.Program(t, "logger"), "--server", "127.0.0.2", "--tcp", "--port", port, "--octet-count", "-t", "sshd", "-p", "auth.info",
				fmt.Sprintf("Failed password for root from 198.51.100.7 port %d ssh2", 4000+i))
		}
	}
	var alert *apiv1.Event
	tr.until("the centre is alerted", 30*time.Second, func() bool {
		answer, err := tr.at("centre").Events.Read(t.Context(), &apiv1.ReadRequest{Log: "alert", Filter: &apiv1.EventFilter{Name: "incident"}})
		if err == nil && len(answer.GetEvents()) > 0 {
			alert = answer.GetEvents()[0]
		}
		return alert != nil
	})
	if alert.GetSeverity() != "critical" || alert.GetSource() != "198.51.100.7" || field(alert, "distinct") != "/sites/north/rules/guesses, /sites/south/rules/guesses" {
		t.Errorf("the alert is %v", alert)
	}
	sites, err := tr.at("centre").Events.Read(t.Context(), &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Name: "incident", Path: "/sites"}})
	if err != nil || len(sites.GetEvents()) != 2 || len(tr.behind(alert)) != 2 {
		t.Fatalf("%v, %v; behind the alert are %q", sites, err, tr.behind(alert))
	}
	for _, e := range sites.GetEvents() {
		lines := tr.behind(e)
		if len(lines) < 5 || !strings.Contains(lines[0], "Failed password for root from 198.51.100.7 port 4000") {
			t.Errorf("behind %s are %q", e.GetPath(), lines)
		}
	}
}
