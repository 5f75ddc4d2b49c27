// Package desktest has mocks of ServiceNow, Jira, Zammad and Redmine, with short pages, a lagging
// search and injected failures, and one of PagerDuty. The product does not use it.
package desktest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"sync"
	"time"
)

// What every mock expects.
const (
	Token   = "desk-token"
	Project = "ops"
)

// Ticket is a ticket in any of the mocks.
type Ticket struct {
	ID                         int
	Title, Text, Reference     string
	Status, Priority, Assignee string
	Fields                     map[string]any // as it was created
	Comments                   []Comment
	Resolution                 string // Jira
	MergedInto                 int    // Zammad; see Desk.Merge
	Deleted                    bool
	movedIDs                   map[int]int // the IDs of comments that came from another ticket, by position
	created                    time.Time
}

// Comment is a comment on a ticket.
type Comment struct{ Author, Text string }

// Account is the author of what comes through the API.
const Account = "banyan"

// commentTime is when every comment was written.
var commentTime = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// Fault replaces the answer to a request.
type Fault struct {
	Status     int  // 0 closes the connection
	Applied    bool // the request takes effect all the same
	RetryAfter int  // seconds
}

// Desk is a mock. While it serves, use its fields only within Do.
type Desk struct {
	Tickets   []*Ticket
	Requests  int
	SearchLag time.Duration
	// Fail may be nil, and may return nil. The operation is search, create, read, write or other.
	Fail           func(operation string, body map[string]any) *Fault
	IgnoreStatus   bool
	IgnoreComments bool
	// Statuses are the names for open, in progress, done, and cancelled. Zammad has none for the
	// second and the last. Jira and ServiceNow have a fifth: closed for good.
	Statuses []string

	Jira Jira
	// These imitate ServiceNow's access rules, which can hide the rows of the journal, and fields of a ticket.
	HideJournal bool
	HideFields  []string

	mu                 sync.Mutex
	mux                http.ServeMux
	header, credential string
}

// New returns the mock of a preset, or of jira-datacenter.
func New(preset string) *Desk {
	d := &Desk{}
	map[string]func(){
		"redmine": d.redmine, "zammad": d.zammad, "servicenow": d.serviceNow,
		"jira": func() { d.jira("/search/jql") }, "jira-datacenter": func() { d.jira("/search") },
	}[preset]()
	return d
}

// Do runs a function between requests.
func (d *Desk) Do(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f()
}

func (d *Desk) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	d.Do(func() {
		d.Requests++
		d.mux.ServeHTTP(w, r)
	})
}

// RoundTrip serves a request without a network, for tests in virtual time.
func (d *Desk) RoundTrip(r *http.Request) (*http.Response, error) {
	recorder := httptest.NewRecorder()
	d.ServeHTTP(recorder, r)
	return recorder.Result(), nil
}

type object = map[string]any

// call is a request, with the ticket that its path names.
type call struct {
	*http.Request
	body   object
	ticket *Ticket
}

// refusal is an answer that is an error.
type refusal struct {
	status int
	Error  any `json:"error"`
}

func (d *Desk) handle(pattern, operation string, answer func(call) any) {
	d.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		c := call{Request: r, ticket: d.ticket(r.PathValue("id"))}
		_ = json.NewDecoder(r.Body).Decode(&c.body) // a GET has none
		var fault *Fault
		if d.Fail != nil {
			fault = d.Fail(operation, c.body)
		}

		var result any
		switch {
		case d.Jira.Expired:
			result = anonymousAnswer(r, operation)
		case r.Header.Get(d.header) != d.credential:
			result = refusal{http.StatusUnauthorized, "wrong credentials: " + r.Header.Get(d.header)}
		case r.PathValue("id") != "" && c.ticket == nil:
			result = refusal{http.StatusNotFound, "no such ticket"}
		case fault == nil || fault.Applied:
			result = answer(c)
		}

		if fault != nil {
			if fault.Status == 0 {
				panic(http.ErrAbortHandler)
			}
			w.Header().Set("Retry-After", strconv.Itoa(fault.RetryAfter))
			result = refusal{fault.Status, "injected"}
		}
		respond(w, result)
	})
}

func respond(w http.ResponseWriter, result any) {
	switch result := result.(type) {
	case nil:
		w.WriteHeader(http.StatusNoContent)
		return
	case refusal:
		w.WriteHeader(result.status)
	}
	_ = json.NewEncoder(w).Encode(result) // the client may be gone
}

// constant serves a fixed answer at a path.
func (d *Desk) constant(path string, answer any) {
	d.handle("GET "+path, "other", func(call) any { return answer })
}

func (d *Desk) ticket(id string) *Ticket {
	if n := number(id); n >= 1 && n <= len(d.Tickets) && !d.Tickets[n-1].Deleted {
		return d.Tickets[n-1]
	}
	return nil
}

func (d *Desk) add(t *Ticket) *Ticket {
	d.Tickets = append(d.Tickets, t)
	t.ID = len(d.Tickets)
	t.Status = d.Statuses[0]
	t.created = time.Now()
	return t
}

// change applies those of its arguments that are not empty.
func (d *Desk) change(t *Ticket, status, priority, comment string) {
	if slices.Contains(d.Statuses, status) && !d.IgnoreStatus {
		t.Status = status
	}
	if priority != "" {
		t.Priority = priority
	}
	if comment != "" && !d.IgnoreComments {
		t.Comments = append(t.Comments, Comment{Account, comment})
	}
}

func (d *Desk) search(show func(*Ticket) object, matches func(*Ticket) bool) []object {
	found := []object{}
	for _, t := range d.Tickets {
		if !t.Deleted && time.Since(t.created) >= d.SearchLag && matches(t) {
			found = append(found, show(t))
		}
	}
	return found
}

func (t *Ticket) comments(show func(id int, c Comment) object) []object {
	all := []object{}
	for i, c := range t.Comments {
		all = append(all, show(i+1, c))
	}
	return all
}

// shortPage is the size of a page at servers that may return less than they were asked for.
const shortPage = 3

func page(all []object, offset, size int) []object {
	return all[min(offset, len(all)):min(offset+size, len(all))]
}

// number returns the number with which a text begins, or 0.
func number(text string) (n int) {
	_, _ = fmt.Sscanf(text, "%d", &n)
	return n
}

// text returns a value within the body, or "".
func (c call) text(path ...string) string {
	var value any = c.body
	for _, name := range path {
		within, _ := value.(object)
		value = within[name]
	}
	if value == nil {
		return ""
	}
	return fmt.Sprint(value)
}
