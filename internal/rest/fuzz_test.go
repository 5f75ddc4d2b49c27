package rest

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"banyan/model"
	"banyan/proto/apiv1"
)

// careful is a core that returns nothing, and checks that each path or address that it gets is either
// canonical or invalid to the model's parser.
type careful struct {
	Core
	t *testing.T
}

var errNothing = model.Errorf(model.KindNotFound, "nothing is there that you may see")

func (c *careful) rooted(text string) error {
	if !strings.HasPrefix(text, "/") {
		c.t.Errorf("the core is asked for %q", text)
	}
	return errNothing
}

func (c *careful) Get(_ context.Context, q *apiv1.GetRequest) (*apiv1.Reading, error) {
	return nil, c.rooted(q.GetAddress())
}
func (c *careful) History(_ context.Context, q *apiv1.HistoryRequest) (*apiv1.HistoryResponse, error) {
	return nil, c.rooted(q.GetAddress())
}
func (c *careful) ImportHistory(_ context.Context, q *apiv1.ImportHistoryRequest) (*apiv1.ImportHistoryResponse, error) {
	return nil, c.rooted(q.GetAddress())
}
func (c *careful) DeleteHistory(_ context.Context, q *apiv1.DeleteHistoryRequest) (*apiv1.DeleteHistoryResponse, error) {
	return nil, c.rooted(q.GetAddress())
}
func (c *careful) Describe(_ context.Context, q *apiv1.DescribeRequest) (*apiv1.ContextInfo, error) {
	return nil, c.rooted(q.GetPath())
}
func (c *careful) List(_ context.Context, q *apiv1.ListRequest) (*apiv1.ListResponse, error) {
	if q.GetLimit() < 1 || q.GetLimit() > 1000 {
		c.t.Errorf("a limit of %d", q.GetLimit())
	}
	return nil, c.rooted(q.GetPath())
}
func (c *careful) Watch(_ context.Context, q *apiv1.WatchRequest, _ func(*apiv1.WatchResponse, Phase) error) error {
	if len(q.GetAddresses()) == 0 || len(q.GetAddresses()) > 1000 {
		c.t.Errorf("%d addresses", len(q.GetAddresses()))
	}
	return c.rooted(q.GetAddresses()[0])
}
func (c *careful) Export(_ context.Context, q *apiv1.ExportRequest, _ func(*apiv1.ExportResponse) error) error {
	return c.rooted(q.GetPath())
}
func (c *careful) Read(_ context.Context, q *apiv1.ReadRequest) (*apiv1.ReadResponse, error) {
	if q.GetLimit() > 1000 {
		c.t.Errorf("a limit of %d", q.GetLimit())
	}
	return nil, errNothing
}
func (c *careful) Tail(_ context.Context, q *apiv1.TailRequest, _ func(*apiv1.TailResponse) error) error {
	if q.GetLast() > 1000 {
		c.t.Errorf("the last %d", q.GetLast())
	}
	return errNothing
}
func (c *careful) Search(_ context.Context, q *apiv1.SearchRequest) (*apiv1.SearchResponse, error) {
	if q.GetLimit() > 1000 {
		c.t.Errorf("a limit of %d", q.GetLimit())
	}
	return nil, errNothing
}
func (c *careful) Count(_ context.Context, q *apiv1.CountRequest) (*apiv1.CountResponse, error) {
	if q.GetLimit() > 1000 {
		c.t.Errorf("a limit of %d", q.GetLimit())
	}
	return nil, errNothing
}
func (c *careful) Set(_ context.Context, q *apiv1.SetRequest) (*apiv1.SetResponse, error) {
	return nil, c.expected(q.GetAddress(), q.GetExpected())
}
func (c *careful) Call(_ context.Context, q *apiv1.CallRequest) (*apiv1.CallResponse, error) {
	return nil, c.rooted(q.GetPath())
}
func (c *careful) Create(_ context.Context, q *apiv1.CreateRequest) (*apiv1.CreateResponse, error) {
	return nil, c.rooted(q.GetPath())
}
func (c *careful) Remove(_ context.Context, q *apiv1.RemoveRequest) (*apiv1.RemoveResponse, error) {
	return nil, c.expected(q.GetPath(), q.GetExpected())
}
func (c *careful) Apply(_ context.Context, q *apiv1.ApplyRequest) (*apiv1.ApplyResponse, error) {
	for _, e := range q.GetEdits() {
		_ = c.rooted(e.GetPath())
	}
	return nil, errNothing
}
func (c *careful) Login(context.Context, *apiv1.LoginRequest) (*apiv1.LoginResponse, error) {
	return nil, errNothing
}
func (c *careful) Logout(context.Context, *apiv1.LogoutRequest) (*apiv1.LogoutResponse, error) {
	return &apiv1.LogoutResponse{}, nil
}
func (c *careful) Who(context.Context, *apiv1.WhoRequest) (*apiv1.WhoResponse, error) {
	return &apiv1.WhoResponse{}, nil
}
func (c *careful) Info(context.Context, *apiv1.InfoRequest) (*apiv1.InfoResponse, error) {
	return &apiv1.InfoResponse{}, nil
}

// expected is a revision in the form that the model writes.
func (c *careful) expected(path, revision string) error {
	if at, err := model.ParsePosition(revision); err != nil || at.String() != revision {
		c.t.Errorf("the core is to expect the revision %q: %v", revision, err)
	}
	return c.rooted(path)
}

// FuzzRequest checks that any request gets a result or a client error, never a server error.
func FuzzRequest(f *testing.F) {
	for _, seed := range [][4]string{
		{"GET", "/contexts/devices/local", "", ""}, {"GET", "/children/%2F?limit=5&after=a", "", ""}, {"GET", "/watch?address=/a:b&address=c", "", ""},
		{"PUT", "/values/a:b", `"7-0123456789abcdef@42"`, `{"value":1}`}, {"PUT", "/settings/a", "*", `{"settings":{"a":{"columns":[],"rows":[]}}}`},
		{"PATCH", "/settings/a", "", `{"settings":{"a":null},"texts":{"b":"1"}}`}, {"POST", "/edits", "", `{"edits":[{"path":"/a","remove":{"below":true}}]}`},
		{"POST", "/contexts", "", `{"path":"a","kind":"b","settings":{"x":[1,"2",null]}}`}, {"POST", "/functions/a:b", "", `{"arguments":{"a":1e999}}`},
		{"DELETE", "/contexts/a?below=maybe", "W/\"\"", ""}, {"POST", "/session", "", `{"name":"a","password":"b"}`}, {"GET", "/export/", "", ""}, {"HEAD", "/node", "", ""}, {"GET", "/events?limit=7&severity=error&text=a*", "", ""}, {"GET", "/tail?last=7&severity=error", "", ""}, {"GET", "/search?newest=true&timeout=1s&after=5_0", "", ""}, {"GET", "/count?by=source&every=1h&limit=3", "", ""}, {"PATCH", "/settings", "", `{}`},
	} {
		f.Add(seed[0], seed[1], seed[2], seed[3])
	}
	core := &careful{}
	h := New(Config{Core: core, History: core, Enter: letIn})
	f.Fuzz(func(t *testing.T, method, target, ifMatch, body string) {
		core.t = t
		u, err := url.ParseRequestURI(Prefix + target)
		if err != nil {
			return // net/http has refused it
		}
		request := httptest.NewRequest(http.MethodGet, "/", strings.NewReader(body))
		request.Method, request.URL = method, u
		request.Header.Set("If-Match", ifMatch)
		request.Header.Set("Content-Type", "application/json")
		answer := httptest.NewRecorder()
		h.ServeHTTP(answer, request)
		if answer.Code >= http.StatusInternalServerError {
			t.Errorf("%s %s: %d %s", method, target, answer.Code, answer.Body)
		}
		if kind := answer.Header().Get("Content-Type"); kind != "application/openapi+yaml" && method != http.MethodHead && !json.Valid(answer.Body.Bytes()) {
			t.Errorf("%s %s: %d %s %s", method, target, answer.Code, kind, answer.Body)
		}
	})
}
