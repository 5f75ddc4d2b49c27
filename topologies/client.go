package topologies

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"banyan/internal/net/httpclient"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/proto/modelv1"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/structpb"
)

// requestTimeout is the timeout of one request. It is short because the node answers these requests
// itself, without forwarding them.
const requestTimeout = 10 * time.Second

// Client calls the API of one node as one of its users.
type Client struct {
	Tree    apiv1connect.TreeServiceClient
	Events  apiv1connect.EventServiceClient
	Alerts  apiv1connect.AlertServiceClient
	Session apiv1connect.SessionServiceClient
	Node    apiv1connect.NodeServiceClient
	History apiv1connect.HistoryServiceClient
	Queries apiv1connect.QueryServiceClient
	Catalog apiv1connect.CatalogServiceClient

	Incidents apiv1connect.IncidentServiceClient

	name  string
	url   string
	http  *http.Client
	token atomic.Pointer[string]
}

type dialer func(ctx context.Context, network, address string) (net.Conn, error)

// newClient returns a client that connects on its first request. ca is the PEM certificate of the
// node's CA.
func newClient(name, address string, ca []byte, dial dialer) (*Client, error) {
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return nil, model.Errorf(model.KindCorrupt, "the certificate of %s is damaged", name)
	}
	c := &Client{name: name, url: "https://" + address}
	c.http = &http.Client{Transport: bearer{c, httpclient.Transport(httpclient.Config{
		TLS: &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: roots}, Dial: dial, Proxy: httpclient.Direct, HTTP2: true, KeepAlive: time.Hour,
	})}}
	limit := connect.WithReadMaxBytes(64 << 20)
	c.Tree = apiv1connect.NewTreeServiceClient(c.http, c.url, limit)
	c.Events = apiv1connect.NewEventServiceClient(c.http, c.url, limit)
	c.Alerts = apiv1connect.NewAlertServiceClient(c.http, c.url, limit)
	c.Session = apiv1connect.NewSessionServiceClient(c.http, c.url, limit)
	c.Node = apiv1connect.NewNodeServiceClient(c.http, c.url, limit)
	c.History = apiv1connect.NewHistoryServiceClient(c.http, c.url, limit)
	c.Queries = apiv1connect.NewQueryServiceClient(c.http, c.url, limit)
	c.Catalog = apiv1connect.NewCatalogServiceClient(c.http, c.url, limit)
	c.Incidents = apiv1connect.NewIncidentServiceClient(c.http, c.url, limit)
	return c, nil
}

// bearer authenticates requests with the client's session token.
type bearer struct {
	client *Client
	next   *http.Transport
}

// RoundTrip adds the token.
func (b bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	if token := b.client.token.Load(); token != nil {
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+*token)
	}
	return b.next.RoundTrip(r)
}

// Close closes idle connections.
func (c *Client) Close() { c.http.Transport.(bearer).next.CloseIdleConnections() }

// healthy calls the node's health check.
func (c *Client) healthy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.url+"/healthz", nil)
	if err != nil {
		return err
	}
	response, err := c.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return model.Errorf(model.KindUnavailable, "%s answers %s", c.name, response.Status)
	}
	return nil
}

// Metrics returns the node's metrics in the Prometheus text format.
func (c *Client) Metrics(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.url+"/metrics", nil)
	if err != nil {
		return "", err
	}
	response, err := c.http.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", model.Errorf(model.KindUnavailable, "%s answers %s", c.name, response.Status)
	}
	const maxBytes = 16 << 20
	text, err := io.ReadAll(io.LimitReader(response.Body, maxBytes))
	return string(text), err
}

// login opens a session.
func (c *Client) login(ctx context.Context, user, password string) (string, error) {
	c.token.Store(nil)
	response, err := callAPI(ctx, c, c.Session.Login, &apiv1.LoginRequest{Name: user, Password: password})
	if err != nil {
		return "", err
	}
	token := response.GetToken()
	c.token.Store(&token)
	return token, nil
}

// resume switches to an earlier session and reports whether it is still valid.
func (c *Client) resume(ctx context.Context, token string) bool {
	c.token.Store(&token)
	_, err := callAPI(ctx, c, c.Session.Who, &apiv1.WhoRequest{})
	return err == nil
}

// callAPI sends one request with a timeout, and converts a failure to a model error.
func callAPI[Q, S any](ctx context.Context, c *Client, method func(context.Context, *Q) (*S, error), q *Q) (*S, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	s, err := method(ctx, q)
	if err != nil {
		return nil, decodeError(c.name, err)
	}
	return s, nil
}

// decodeError converts a Connect error to the model error that the node sent.
func decodeError(node string, err error) error {
	var sent *connect.Error
	if !errors.As(err, &sent) {
		return err
	}
	for _, detail := range sent.Details() {
		value, bad := detail.Value()
		if bad != nil {
			continue
		}
		var e *model.Error
		if wire, is := value.(*modelv1.Error); is && errors.As(proto.ToError(wire), &e) {
			return e
		}
	}
	switch sent.Code() {
	case connect.CodeDeadlineExceeded:
		return &model.Error{Kind: model.KindTimeout, Detail: node + " does not answer in time"}
	case connect.CodeCanceled:
		return model.Errorf(model.KindCanceled, "%s was not waited for: %w", node, context.Canceled)
	case connect.CodeUnauthenticated:
		return &model.Error{Kind: model.KindUnauthenticated, Detail: node + ": " + sent.Message()}
	}
	return &model.Error{Kind: model.KindUnavailable, Detail: node + ": " + sent.Message()}
}

// describe returns a context with its settings and variables, or a not-found error.
func (c *Client) describe(ctx context.Context, path model.Path) (*apiv1.ContextInfo, error) {
	return callAPI(ctx, c, c.Tree.Describe, &apiv1.DescribeRequest{Path: path.String()})
}

// lookup returns a context and reports whether it exists.
func (c *Client) lookup(ctx context.Context, path model.Path) (*apiv1.ContextInfo, bool, error) {
	info, err := c.describe(ctx, path)
	if model.KindOf(err) == model.KindNotFound {
		return nil, false, nil
	}
	return info, err == nil, err
}

func (c *Client) create(ctx context.Context, path model.Path, kind, label string, settings map[string]model.Value) error {
	q := &apiv1.CreateRequest{Path: path.String(), Kind: kind, Label: label, Settings: map[string]*structpb.Value{}}
	for name, v := range settings {
		q.Settings[name] = toWire(v)
	}
	_, err := callAPI(ctx, c, c.Tree.Create, q)
	return err
}

func (c *Client) set(ctx context.Context, path model.Path, name string, v model.Value) error {
	_, err := callAPI(ctx, c, c.Tree.Set, &apiv1.SetRequest{Address: model.Address{Path: path, Name: name}.String(), Value: toWire(v)})
	return err
}

// toWire converts a value to its canonical JSON form.
func toWire(v model.Value) *structpb.Value {
	var wire structpb.Value
	if err := wire.UnmarshalJSON(v.JSON()); err != nil {
		return structpb.NewNullValue() // unreachable: Value.JSON returns valid JSON
	}
	return &wire
}

// remove deletes a context and its descendants. A missing context is not an error.
func (c *Client) remove(ctx context.Context, path model.Path) error {
	// Check first: the node would audit the removal of a missing context as refused, and raise a
	// warning.
	if _, there, err := c.lookup(ctx, path); err != nil || !there {
		return err
	}
	_, err := callAPI(ctx, c, c.Tree.Remove, &apiv1.RemoveRequest{Path: path.String(), Below: true})
	if model.KindOf(err) == model.KindNotFound {
		return nil
	}
	return err
}

// call calls a function and returns its results as text.
func (c *Client) call(ctx context.Context, path model.Path, function string, arguments map[string]string) (map[string]string, error) {
	response, err := callAPI(ctx, c, c.Tree.Call, &apiv1.CallRequest{Path: path.String(), Function: function, Texts: arguments})
	if err != nil {
		return nil, err
	}
	results := map[string]string{}
	for _, r := range response.GetResults() {
		results[r.GetName()] = r.GetValue().GetStringValue()
	}
	return results, nil
}

// valueOf returns the value of a reading, or the zero Value if it has none.
func valueOf(r *apiv1.Reading) model.Value {
	t, err := model.ParseType(r.GetType())
	if _, none := r.GetValue().GetKind().(*structpb.Value_NullValue); err != nil || none || r.GetValue() == nil {
		return model.Value{}
	}
	raw, err := r.GetValue().MarshalJSON()
	if err != nil {
		return model.Value{}
	}
	v, err := model.DecodeJSON(t, raw)
	if err != nil {
		return model.Value{}
	}
	return v
}

// settingOf finds a context's setting by name.
func settingOf(info *apiv1.ContextInfo, name string) (*apiv1.Reading, bool) {
	for _, s := range info.GetSettings() {
		if s.GetReading().GetName() == name {
			return s.GetReading(), true
		}
	}
	return nil, false
}

// variableOf returns the value of a context's variable, or the zero Value if it has none.
func variableOf(info *apiv1.ContextInfo, name string) model.Value {
	for _, v := range info.GetVariables() {
		if v.GetReading().GetName() == name {
			return valueOf(v.GetReading())
		}
	}
	return model.Value{}
}
