package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"

	"banyan/internal/httpclient"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/proto/modelv1"

	"connectrpc.com/connect"
)

const (
	// grace is how long the command waits beyond --timeout. The node gives up at --timeout, and its
	// error says more than "no answer".
	grace = 300 * time.Millisecond
	// maxAnswerBytes bounds one message from a node.
	maxAnswerBytes = 64 << 20
)

// target is a node's address, with the CA and credentials to use for it.
type target struct {
	what    string // for messages: "node hq of D", "profile default"
	url     string
	members []string // HOST:PORT of the members of a cluster
	ca      []byte   // CA certificates in PEM; nil for the system's
	caFrom  string   // the CA's file, for messages
	hint    string   // what to do when the node does not answer
	logins  logins
}

// logins stores the session token for a node.
type logins interface {
	// token returns the stored token, or "" if there is none.
	token() string
	// renew logs in again, or returns an error that tells the user how to.
	renew(ctx context.Context, at *client) (string, error)
}

// client calls the API of one node.
type client struct {
	target    *target
	over      *http.Client
	trees     apiv1connect.TreeServiceClient
	events    apiv1connect.EventServiceClient
	alerts    apiv1connect.AlertServiceClient
	status    apiv1connect.StatusServiceClient
	session   apiv1connect.SessionServiceClient
	nodes     apiv1connect.NodeServiceClient
	catalog   apiv1connect.CatalogServiceClient
	incidents apiv1connect.IncidentServiceClient
	sites     apiv1connect.SiteServiceClient
	account   apiv1connect.AccountServiceClient
	until     time.Time // deadline for the node's response; zero for none
	limit     time.Duration
	bearer    string
}

var errOverdue = errors.New("no answer in time")

// connect returns a client for the node that the flags select. The returned context ends just after
// --timeout; call stop when done.
func (c *cli) connect(ctx context.Context) (context.Context, *client, func(), error) {
	to, err := c.resolve()
	if err != nil {
		return ctx, nil, nil, err
	}
	at, err := c.dial(to)
	if err != nil {
		return ctx, nil, nil, err
	}
	ctx, stop := at.bound(ctx)
	return ctx, at, stop, nil
}

// dial makes a client; it connects with the first request.
func (c *cli) dial(to *target) (*client, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS13}
	if to.ca != nil {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(to.ca) {
			return nil, model.Errorf(model.KindInvalid, "%s holds no certificate", to.caFrom)
		}
	}
	transport := httpclient.Transport(httpclient.Config{TLS: config, Dial: to.dialAny, HTTP2: true, KeepAlive: time.Hour})
	transport.TLSHandshakeTimeout = 10 * time.Second
	transport.MaxResponseHeaderBytes = 10 << 20 // a report names each gap in a header
	// A watch can be idle for a long time, so use pings to tell an idle node from a dead one.
	transport.HTTP2 = &http.HTTP2Config{SendPingTimeout: 15 * time.Second, PingTimeout: 10 * time.Second}
	over := &http.Client{Transport: transport}
	limit := connect.WithClientOptions(connect.WithReadMaxBytes(maxAnswerBytes), connect.WithInterceptors(rateLimitRetry{}))
	at := &client{
		target: to, over: over, trees: apiv1connect.NewTreeServiceClient(over, to.url, limit),
		catalog: apiv1connect.NewCatalogServiceClient(over, to.url, limit), account: apiv1connect.NewAccountServiceClient(over, to.url, limit),
		incidents: apiv1connect.NewIncidentServiceClient(over, to.url, limit),
		sites:     apiv1connect.NewSiteServiceClient(over, to.url, limit),
		events:    apiv1connect.NewEventServiceClient(over, to.url, limit),
		alerts:    apiv1connect.NewAlertServiceClient(over, to.url, limit),
		status:    apiv1connect.NewStatusServiceClient(over, to.url, limit),
		session:   apiv1connect.NewSessionServiceClient(over, to.url, limit), nodes: apiv1connect.NewNodeServiceClient(over, to.url, limit),
	}
	if c.timeout > 0 {
		at.limit, at.until = c.timeout, c.began.Add(c.timeout)
	}
	return at, nil
}

// bound returns a context that ends just after the client's deadline.
func (at *client) bound(ctx context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	if at.until.IsZero() {
		return ctx, func() { cancel(nil) }
	}
	timer := time.AfterFunc(time.Until(at.until)+grace, func() { cancel(errOverdue) })
	return earlyDeadline{ctx, at.until}, func() { timer.Stop(); cancel(nil) }
}

// within gives one of several requests its own timeout; together they may exceed --timeout.
func (at *client) within(ctx context.Context, answer time.Duration) (context.Context, func()) {
	at.limit = answer + transitAllowance
	at.until = time.Now().Add(at.limit)
	return at.bound(ctx)
}

// transitAllowance is the allowance for network transit and a preceding login.
const transitAllowance = 15 * time.Second

// earlyDeadline is a context that reports an earlier deadline than it enforces. The node receives the
// reported one; if both gave up at the same moment, the node's error would arrive too late.
type earlyDeadline struct {
	context.Context //nolint:containedctx // it is a context
	until           time.Time
}

// Deadline is the time by which the node must respond.
func (p earlyDeadline) Deadline() (time.Time, bool) { return p.until, true }

// ask makes an authenticated request, and logs in again if the session has expired. Errors name op
// and address.
func ask[Q, S any](
	ctx context.Context, at *client, op string, address model.Address,
	method func(context.Context, *Q) (*S, error), q *Q,
) (*S, error) {
	if err := at.authenticate(ctx, false); err != nil {
		return nil, loginError(op, address, err)
	}
	response, err := method(at.prove(ctx), q)
	if connect.CodeOf(err) == connect.CodeUnauthenticated && err != nil {
		// Authentication fails before anything is executed, so the retry is safe.
		if err := at.authenticate(ctx, true); err != nil {
			return nil, loginError(op, address, err)
		}
		response, err = method(at.prove(ctx), q)
	}
	if err != nil {
		return nil, at.failure(ctx, op, address, err)
	}
	return response, nil
}

// loginError attributes the error of an implicit login: to the request if the node is unreachable, and
// otherwise to the login.
func loginError(op string, address model.Address, err error) error {
	var e *model.Error
	if errors.As(err, &e) && (e.Kind == model.KindUnavailable || e.Kind == model.KindTimeout) {
		e.Op, e.Path, e.Name = op, address.Path, address.Name
	}
	return err
}

// prove adds the bearer token to the request's context.
func (at *client) prove(ctx context.Context) context.Context {
	ctx, call := connect.NewClientContext(ctx)
	if at.bearer != "" {
		call.RequestHeader().Set("Authorization", "Bearer "+at.bearer)
	}
	return ctx
}

// authenticate uses the stored token, or logs in if there is none or renew is set.
func (at *client) authenticate(ctx context.Context, renew bool) error {
	if at.bearer != "" && !renew {
		return nil
	}
	if at.bearer = at.target.logins.token(); at.bearer != "" && !renew {
		return nil
	}
	at.bearer = ""
	token, err := at.target.logins.renew(ctx, at)
	at.bearer = token
	return err
}

// login opens a session.
func (at *client) login(ctx context.Context, name, password string) (*apiv1.LoginResponse, error) {
	response, err := at.session.Login(at.prove(ctx), &apiv1.LoginRequest{Name: name, Password: password})
	if err != nil {
		return nil, at.failure(ctx, "login", model.Address{}, err)
	}
	return response, nil
}

// failure converts the error of a request: the node's own if it responded, otherwise the reason why
// it did not.
func (at *client) failure(ctx context.Context, op string, address model.Address, err error) error {
	var e *model.Error
	var sent *connect.Error
	switch {
	case errors.As(err, &sent) && connect.IsWireError(err):
		e = told(sent)
	case errors.Is(context.Cause(ctx), errOverdue):
		e = &model.Error{
			Kind: model.KindTimeout, Detail: fmt.Sprintf("no answer from %s within %s", at.target.what, at.limit), Remedy: "it may still have been done",
		}
		if op == "get" || op == "ls" || op == "watch" || op == "login" {
			e.Remedy = at.target.hint
		}
	case ctx.Err() != nil:
		e = &model.Error{Kind: model.KindCanceled, Detail: "interrupted"}
	default:
		e = at.unreachable(err)
	}
	if e.Op == "" {
		e.Op = op
	}
	if e.Path.IsRoot() && e.Name == "" {
		e.Path, e.Name = address.Path, address.Name
	}
	return e
}

// told decodes the error that a node sent.
func told(sent *connect.Error) *model.Error {
	for _, detail := range sent.Details() {
		value, err := detail.Value()
		if err != nil {
			continue
		}
		var e *model.Error
		if wire, is := value.(*modelv1.Error); is && errors.As(proto.ToError(wire), &e) {
			return e
		}
	}
	e := &model.Error{Kind: model.KindInternal, Detail: sent.Message()}
	if kind, known := kindOf[sent.Code()]; known {
		e.Kind = kind
	}
	return e
}

// kindOf maps status codes to error kinds, for responses without details, such as a proxy's.
var kindOf = map[connect.Code]model.ErrorKind{
	connect.CodeCanceled: model.KindCanceled, connect.CodeInvalidArgument: model.KindInvalid, connect.CodeDeadlineExceeded: model.KindTimeout,
	connect.CodeNotFound: model.KindNotFound, connect.CodeAlreadyExists: model.KindExists, connect.CodePermissionDenied: model.KindDenied,
	connect.CodeResourceExhausted: model.KindExhausted, connect.CodeAborted: model.KindConflict, connect.CodeUnimplemented: model.KindUnsupported,
	connect.CodeUnavailable: model.KindUnavailable, connect.CodeDataLoss: model.KindCorrupt, connect.CodeUnauthenticated: model.KindUnauthenticated,
}

// unreachable explains why a request got no response, with a hint.
func (at *client) unreachable(err error) *model.Error {
	e := &model.Error{Kind: model.KindUnavailable, Detail: at.target.what + " does not answer at " + at.target.url, Remedy: at.target.hint}
	var authority x509.UnknownAuthorityError
	var host x509.HostnameError
	var certificate x509.CertificateInvalidError
	var name *net.DNSError
	switch {
	case errors.As(err, &authority):
		e.Detail = fmt.Sprintf("the certificate of %s is not signed by %s", at.target.url, at.trusted())
		e.Remedy = "give the ca.pem from the node's data directory with `banyan login URL --ca FILE`; that file changes some weeks after the node's root CA is rotated"
	case errors.As(err, &host):
		e.Detail = fmt.Sprintf("the certificate of %s is for other names: %v", at.target.url, host)
		e.Remedy = "add the host to /system:api_hosts, and restart the node"
	case errors.As(err, &certificate):
		e.Detail = fmt.Sprintf("the certificate of %s is not valid: %v", at.target.url, certificate)
		e.Remedy = "compare the clocks of this machine and the node's"
	case errors.Is(err, syscall.ECONNREFUSED):
		e.Detail += ": nothing listens there"
	case errors.As(err, &name):
		e.Detail += ": " + name.Error()
		e.Remedy = "check the host name"
	default:
		var sent *connect.Error
		var inner *url.Error
		cause := err
		if errors.As(err, &sent) {
			cause = sent.Unwrap()
		}
		if errors.As(cause, &inner) {
			cause = inner.Err
		}
		e.Detail += ": " + cause.Error()
	}
	return e
}

func (at *client) trusted() string {
	if at.target.ca == nil {
		return "a CA that this machine trusts"
	}
	return at.target.caFrom
}

// apiURL normalises https://HOST:PORT or HOST:PORT to the URL of an API.
func apiURL(text string) (string, error) {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return "", fmt.Errorf("%q is not the address of a node: write https://HOST:PORT", text)
	}
	if u.Scheme != "https" {
		return "", fmt.Errorf("%q is not encrypted: a node accepts only https", text)
	}
	return strings.TrimRight(u.String(), "/"), nil
}
