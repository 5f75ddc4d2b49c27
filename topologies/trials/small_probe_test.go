package trials

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server"
	"banyan/store/backup"
	"banyan/topologies"
	"banyan/topologies/internal/refsite"

	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

const (
	smallLimit    = 256 << 20
	smallSwitches = 25
	smallPorts    = smallSwitches * 48
	// mostSteps of all ports are just within the default of limits.query_samples.
	mostSteps = 3800
)

const smallNetwork = `network: small
nodes:
  hq: {}
  probe: {}
links:
  - {provider: probe, consumer: hq, dials: provider, export: {paths: ["/**"], right: view}, mount: /sites/probe}
`

// smallProbe is the real program in a cgroup, and its HQ outside.
type smallProbe struct {
	*trial
	group      cgroup
	http       *http.Client
	url, token string
}

// TestHeavyMachineSmallProbeSurvives asks a probe with 25 switches in 256 MiB for the most that the
// limits allow. Each request is answered or refused with a remedy, and only the test's own kill ends it.
func TestHeavyMachineSmallProbeSurvives(t *testing.T) {
	needs.Time(t)
	needs.Root(t)
	p := startSmallProbe(t)
	pid := p.pid("probe")

	p.queries()
	p.listingsAndReports()
	p.backup()
	if now := p.pid("probe"); now != pid {
		t.Fatalf("the probe was process %d, and is %d", pid, now)
	}

	p.kill(pid)
	p.restart("probe")
	p.awaitPorts(time.Now())
	p.answers("a chart after the restart", p.rangeQuery("in_rate", 300))
	p.survives("the largest query after the restart", p.rangeQuery("in_rate", mostSteps))
}

func startSmallProbe(t *testing.T) *smallProbe {
	site, err := refsite.Start(refsite.Config{Switches: smallSwitches})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(site.Close)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	program := uncachedProgram(t)
	p := &smallProbe{group: newCgroup(t, smallLimit)}
	p.http = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	p.trial = start(t, smallNetwork, func(config string) []string {
		if filepath.Base(filepath.Dir(config)) == "hq" {
			return []string{self, "serve", config}
		}
		return p.group.command(program, "serve", "--config", config)
	})

	var edits []*apiv1.Edit
	for _, d := range site.Devices() {
		create := &apiv1.CreateEdit{Kind: "snmp", Texts: map[string]string{"address": d.Address(), "poll_interval": "10s"}}
		edits = append(edits, &apiv1.Edit{Path: "/devices/" + d.Name, Operation: &apiv1.Edit_Create{Create: create}})
	}
	if _, err := p.at("probe").Tree.Apply(t.Context(), &apiv1.ApplyRequest{Edits: edits}); err != nil {
		t.Fatal(err)
	}
	p.awaitPorts(time.Now())
	return p
}

// uncachedProgram returns a copy of banyan that is not in the page cache, so that its pages count
// against the group that runs it. It builds one unless BANYAN_PROGRAM names one.
func uncachedProgram(t *testing.T) string {
	program := filepath.Join(t.TempDir(), "banyan")
	command := exec.Command("go", "build", "-o", program, "banyan/cmd/banyan")
	if built := os.Getenv("BANYAN_PROGRAM"); built != "" {
		command = exec.Command("cp", built, program)
	}
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	file, err := os.Open(program)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := file.Sync(); err != nil {
		t.Fatal(err)
	}
	if err := unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED); err != nil {
		t.Fatal(err)
	}
	return program
}

// awaitPorts waits until HQ finds rates of all ports that are newer than a time, and signs in at the probe.
func (p *smallProbe) awaitPorts(since time.Time) {
	p.until("all ports have new rates", 5*time.Minute, func() bool {
		time.Sleep(time.Second)
		query := fmt.Sprintf("count(timestamp(in_rate) > %d)", since.Unix())
		answer, _ := p.at("hq").Queries.Query(p.Context(), &apiv1.QueryRequest{Query: query})
		return len(answer.GetSeries()) == 1 && answer.GetSeries()[0].GetValues()[0] >= smallPorts
	})

	status, err := p.network.Status(p.Context())
	if err != nil {
		p.Fatal(err)
	}
	row := status.Rows[slices.IndexFunc(status.Rows, func(r topologies.Row) bool { return r.Node == "probe" })]
	password, err := os.ReadFile(row.Password)
	if err != nil {
		p.Fatal(err)
	}
	login := &apiv1.LoginRequest{Name: server.AdminName, Password: strings.TrimSpace(string(password))}
	session, err := apiv1connect.NewSessionServiceClient(p.http, row.API).Login(p.Context(), login)
	if err != nil {
		p.Fatal(err)
	}
	p.url, p.token = row.API, session.GetToken()
}

func (p *smallProbe) queries() {
	const everything = `{kind=~".+"}`
	chart, largest := p.rangeQuery("in_rate", 300), p.rangeQuery("in_rate", mostSteps)
	p.answers("a chart", chart)
	p.answers("a million points", p.rangeQuery("in_rate", 800))
	p.survives("the largest query", largest)
	p.survives("an operator on two large inputs", p.rangeQuery("in_rate + out_rate", mostSteps/3))
	p.survives("a series for each value", p.rangeQuery(`count_values("v", vector(time()))`, 11_000))
	p.survives("every variable", p.request("/prometheus/api/v1/query?query="+url.QueryEscape(everything)))
	p.survives("every variable over time", p.rangeQuery(everything, 70))
	p.survives("the largest query four times", largest, largest, largest, largest)

	for _, steps := range []int{300, 800, mostSteps} {
		p.survives(fmt.Sprint(steps, " steps in protobuf"), p.rpc("in_rate", steps, "proto", proto.Marshal))
		p.survives(fmt.Sprint(steps, " steps in JSON"), p.rpc("in_rate", steps, "json", protojson.Marshal))
	}
	p.survives("every variable in JSON", p.rpc(everything, 1, "json", protojson.Marshal))
	p.answers("eight charts", slices.Repeat([]request{chart}, 8)...)
}

func (p *smallProbe) listingsAndReports() {
	series := p.request("/prometheus/api/v1/series?match[]=" + url.QueryEscape(`{kind=~".+"}`))
	p.survives("all series four times", series, series, series, series)
	p.answers("all paths", p.request("/prometheus/api/v1/label/path/values"))

	for _, format := range []string{"json", "csv", "xlsx", "html", "pdf"} {
		table := p.request("/v1/report?type=table&paths=/devices/**&variables=in_*,out_*&format=" + format)
		p.survives("two tables of all ports in "+format, table, table)
	}
}

func (p *smallProbe) backup() {
	key, err := backup.NewKey()
	if err != nil {
		p.Fatal(err)
	}
	call := &apiv1.CallRequest{Path: "/system", Function: "set_recovery", Texts: map[string]string{"recipient": key.Recipient()}}
	if _, err := p.at("probe").Tree.Call(p.Context(), call); err != nil {
		p.Fatal(err)
	}

	whole := p.request("/backup?history&events")
	p.answers("a backup", whole)
	p.survives("a backup beside the largest query", whole, p.rangeQuery("in_rate", mostSteps))
}

// request is a GET, or a POST if it has a body.
type request struct{ url, contentType, body string }

func (p *smallProbe) request(path string) request { return request{url: p.url + path} }

// lastSteps returns a range that ends now. Its steps are a millisecond, since the probe has little history.
func lastSteps(steps int) (start, end string) {
	now := time.Now().UTC().Truncate(time.Millisecond)
	return now.Add(-time.Duration(steps-1) * time.Millisecond).Format(time.RFC3339Nano), now.Format(time.RFC3339Nano)
}

func (p *smallProbe) rangeQuery(query string, steps int) request {
	start, end := lastSteps(steps)
	return p.request("/prometheus/api/v1/query_range?" + url.Values{"query": {query}, "start": {start}, "end": {end}, "step": {"1ms"}}.Encode())
}

func (p *smallProbe) rpc(query string, steps int, format string, encode func(proto.Message) ([]byte, error)) request {
	start, end := lastSteps(steps)
	body, err := encode(&apiv1.QueryRequest{Query: query, From: start, Time: end, Step: "1ms"})
	if err != nil {
		p.Fatal(err)
	}
	return request{url: p.url + apiv1connect.QueryServiceQueryProcedure, contentType: "application/" + format, body: string(body)}
}

// answers sends requests at the same time, and fails unless all are answered.
func (p *smallProbe) answers(what string, requests ...request) {
	p.Helper()
	if refused := p.survives(what, requests...); refused > 0 {
		p.Errorf("%s: %d were refused", what, refused)
	}
}

// refusal matches the errors for a lack of memory, and those for a lack of time, which a busy machine causes.
var refusal = regexp.MustCompile("give the node more memory|waited too long|ran out of time|not listed in time")

// survives sends requests at the same time, and returns how many were refused.
func (p *smallProbe) survives(what string, requests ...request) (refused int) {
	p.Helper()
	began, done := time.Now(), make(chan error, len(requests))
	var sending sync.WaitGroup
	for _, r := range requests {
		sending.Go(func() { done <- p.send(r) })
	}
	var peak int64
	for ; len(done) < len(requests); time.Sleep(5 * time.Millisecond) {
		peak = max(peak, p.group.anonymous())
	}
	sending.Wait()

	if p.group.kills() > 0 {
		p.Fatalf("%s: the probe was killed for lack of memory", what)
	}
	for range requests {
		switch err := <-done; {
		case err == nil:
		case refusal.MatchString(err.Error()):
			refused++
		default:
			p.Errorf("%s: %v", what, err)
		}
	}
	p.Logf("%s: %d of %d refused, %d MiB of anonymous memory at most, %.1f s", what, refused, len(requests), peak>>20, time.Since(began).Seconds())
	return refused
}

func (p *smallProbe) send(r request) error {
	method := http.MethodGet
	if r.body != "" {
		method = http.MethodPost
	}
	q, err := http.NewRequestWithContext(p.Context(), method, r.url, strings.NewReader(r.body))
	if err != nil {
		return err
	}
	q.Header = http.Header{"Authorization": {"Bearer " + p.token}, "Content-Type": {r.contentType}}
	response, err := p.http.Do(q)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(response.Body)
		return fmt.Errorf("%s: %s", response.Status, text)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}
