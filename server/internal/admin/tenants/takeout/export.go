package takeout

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/rest"
	"banyan/model"
)

const (
	writeTimeout = time.Minute
	maxMissing   = 1000 // lines in the README
)

// export writes one archive. A part that cannot be read is noted for the README, and the export goes on.
type export struct {
	*Config
	who          access.Principal
	tenant, home model.Path

	zip      *zip.Writer
	response *http.ResponseController
	name     string // of the file that is being written
	file     io.Writer
	failed   error // of a write
	missing  map[string]bool
}

// begin starts the next file.
func (e *export) begin(name string) {
	if e.failed == nil {
		e.name = name
		e.file, e.failed = e.zip.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: e.Now()})
	}
}

func (e *export) write(parts ...[]byte) {
	_ = e.response.SetWriteDeadline(time.Now().Add(writeTimeout)) // a writer without deadlines cannot stall
	if e.failed == nil {
		_, e.failed = e.file.Write(slices.Concat(parts...))
	}
	_ = e.response.SetWriteDeadline(time.Time{}) // reading the next part may take longer
}

// lines writes JSON objects, one a line, each with further members at its start.
func (e *export) lines(members string, objects ...json.RawMessage) {
	for _, object := range objects {
		e.write([]byte("{"+members), bytes.TrimSpace(object)[1:], []byte("\n"))
	}
}

// note records something that the current file lacks.
func (e *export) note(format string, arguments ...any) {
	if len(e.missing) < maxMissing {
		e.missing["- "+e.name+": "+fmt.Sprintf(format, arguments...)+"\n"] = true
	} else {
		e.missing["- There is more, which is not listed.\n"] = true
	}
}

// recorder is a response in memory.
type recorder struct {
	bytes.Buffer
	header http.Header
	status int
}

func (r *recorder) Header() http.Header    { return r.header }
func (r *recorder) WriteHeader(status int) { r.status = status }

// get returns the response of a REST operation, or nil after noting why there is none. It waits while the node is busy.
func (e *export) get(ctx context.Context, path string, query url.Values) []byte {
	for attempt := 0; e.failed == nil && ctx.Err() == nil; attempt++ {
		target := url.URL{Path: rest.Prefix + path, RawQuery: query.Encode()}
		request, _ := http.NewRequestWithContext(ctx, http.MethodGet, target.String(), http.NoBody) // the URL is well-formed
		response := &recorder{header: http.Header{}, status: http.StatusOK}
		e.REST().ServeHTTP(response, request)
		if response.status == http.StatusOK {
			return response.Bytes()
		}
		if response.status == http.StatusNotFound && strings.HasPrefix(path, "/history/") { // the variable is hidden from the caller
			break
		}
		if response.status != http.StatusTooManyRequests || attempt == 10 {
			var problem rest.Problem
			_ = json.Unmarshal(response.Bytes(), &problem) // the status is enough
			e.note("%s could not be read: %s", path, cmp.Or(problem.Detail, http.StatusText(response.status)))
			break
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
	}
	return nil
}

// page has what the export reads of any response of the REST API.
type page struct {
	Events, Alerts, Incidents, Timeline, Samples, Rollups []json.RawMessage

	Next, Cursor, Unit    string
	MoreEntries           bool   `json:"more_entries"`
	SamplesFrom           string `json:"samples_from"`
	Missing               []rest.MissingNode
	Gaps                  []rest.EventGap
	Damaged               int64
	Warnings, Unreachable []string
}

// pageAt returns one page, and notes what it says is missing.
func (e *export) pageAt(ctx context.Context, path string, query url.Values) (p page) {
	if body := e.get(ctx, path, query); body != nil {
		if err := json.Unmarshal(body, &p); err != nil {
			e.note("%s could not be read: %v", path, err)
		}
	}
	for _, node := range p.Missing {
		if node.Reason == "damaged" {
			e.note("the node %s was restored or has lost event files, so some of its events may be missing", node.Name)
			continue
		}
		e.note("the node %s did not answer in full (%s), so there is only what was copied from it", node.Name, node.Reason)
	}
	for _, gap := range p.Gaps {
		e.note("the node %s may lack events from %s to %s (%s)", gap.Node, cmp.Or(gap.From, "the beginning"), gap.Until, gap.Reason)
	}
	for _, node := range p.Unreachable {
		e.note("the node %s is unreachable", node)
	}
	for _, warning := range p.Warnings {
		e.note("%s: %s", path, warning)
	}
	if p.Damaged > 0 {
		e.note("some events are damaged on disk")
	}
	return p
}

// pages visits every page of a list. parameter is the one that takes the position of the next page.
func (e *export) pages(ctx context.Context, path string, query url.Values, parameter string, visit func(*page)) {
	for {
		p := e.pageAt(ctx, path, query)
		visit(&p)
		next := cmp.Or(p.Next, p.Cursor)
		if next == "" {
			return
		}
		if next == query.Get(parameter) {
			e.note("%s did not get beyond %s", path, next)
			return
		}
		query.Set(parameter, next)
	}
}

const readme = `Data of the tenant %s, exported at %s with the rights of %s.

settings/        Settings as YAML, for "banyan apply". Each probe has a file.
users.csv        The users and their rights.
history.jsonl    Samples, including those of probes and of removed devices.
rollups.jsonl    Hourly summaries, for times whose samples have expired.
events.jsonl     Events, including what has happened to alerts.
alerts.jsonl     The open alerts.
alert-log.jsonl  The entries of the alert log, which devices and other systems write.
incidents.jsonl  Each incident, followed by the entries of its timeline.
usage/           Daily counts of devices, probes, users and storage, as CSV, by year.

A .jsonl file has one JSON object a line, with the fields of the REST API. Times are in UTC.
The parts were read one after another, so they are not of one instant.

Never included: passwords, tokens and other secrets, which cannot be read; whatever has expired, is not
exported by a probe, or is hidden from that user; the audit log, notification logs, undo entries and stored runs of reports.

Missing from this export:
%s`

func (e *export) writeReadme() {
	e.begin("README.txt")
	missing := cmp.Or(strings.Join(slices.Sorted(maps.Keys(e.missing)), ""), "Nothing.\n")
	e.write(fmt.Appendf(nil, readme, e.tenant.Base(), e.Now().UTC().Format(time.RFC3339), e.who.Chain.String(), missing))
}
