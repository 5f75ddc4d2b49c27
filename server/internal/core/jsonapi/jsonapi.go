// Package jsonapi sends requests to the JSON API of another system, and classifies their failures.
// It does not retry.
package jsonapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/net/egress"
	"banyan/internal/net/httpclient"
	"banyan/server/internal/core/controller"
)

// Limits of what is read. Exceeding one is an error.
const (
	maxResponseBytes = 16 << 20
	maxPages         = 100
)

// Client is an API's address with its credentials.
type Client struct {
	URL     string // a result of BaseURL
	HTTP    *http.Client
	Header  http.Header
	Secrets []string // masked in errors, in case the server repeats them

	Unauthorized string // a hint for the status 401; may be empty

	// Allowed returns the addresses that a request may reach now. If it is nil, all may be reached.
	Allowed func() *egress.List
}

// BaseURL validates the setting with an API's address, and returns it without a final slash.
func BaseURL(setting, text string) (string, error) {
	const hint = "write it like https://example.com, without credentials or a query"
	address, err := url.Parse(text)
	switch {
	case err != nil || address.Hostname() == "":
		return "", invalid.Setting(setting, hint, "expected a URL with a host")
	case address.Scheme != "http" && address.Scheme != "https":
		return "", invalid.Setting(setting, hint, "expected http:// or https://")
	case address.User != nil || strings.ContainsAny(text, "?# "):
		return "", invalid.Setting(setting, hint, "it has credentials, a query or a space")
	}
	return strings.TrimRight(address.String(), "/"), nil
}

// UseToken sends a token in a header, after a prefix.
func (c *Client) UseToken(header, prefix, token string) error {
	if strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r == 0x7f }) {
		return invalid.Input("remove it; a file often ends with a line break", "the token contains a space or a control character")
	}

	c.Header = http.Header{}
	c.Header.Set(header, prefix+token)
	c.Secrets = append(c.Secrets, token)
	return nil
}

// UsePassword selects HTTP basic authentication.
func (c *Client) UsePassword(user, password string) {
	encoded := base64.StdEncoding.EncodeToString([]byte(user + ":" + password))
	c.Header = http.Header{"Authorization": {"Basic " + encoded}}
	c.Secrets = append(c.Secrets, encoded, password)
}

// Error is a failed request.
type Error struct {
	Text       string
	Status     int  // 0 if there was no response
	Unknown    bool // it may have changed something
	General    bool // other requests would probably fail too
	RetryAfter time.Duration
}

func (e *Error) Error() string { return e.Text }

// Failure returns the Error in err, or the zero Error.
func Failure(err error) Error {
	if failure, is := errors.AsType[*Error](err); is {
		return *failure
	}
	return Error{}
}

// Get decodes the answer to a GET request. The path may have a query.
func (c *Client) Get(ctx context.Context, path string, answer any) error {
	return c.Do(ctx, http.MethodGet, path, nil, answer)
}

// Do sends one request. Both body and answer may be nil.
func (c *Client) Do(ctx context.Context, method, path string, body, answer any) error {
	if c.Allowed != nil {
		ctx = egress.With(ctx, c.Allowed())
	}
	var connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }})
	request, err := c.request(ctx, method, path, body)
	if err != nil {
		return err
	}

	writes := method != http.MethodGet
	response, err := c.HTTP.Do(request)
	if err != nil {
		return &Error{Text: c.excerpt(httpclient.WithoutURL(err).Error()), Unknown: writes && connected.Load(), General: true}
	}
	defer response.Body.Close()

	raw, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes+1))
	switch {
	case response.StatusCode/100 != 2:
		return c.statusError(response, raw, writes)
	case err != nil:
		return &Error{Text: "the answer broke off: " + err.Error(), Unknown: writes, General: true}
	case len(raw) > maxResponseBytes:
		return &Error{Text: "the answer exceeds 16 MiB", Unknown: writes}
	case answer != nil && json.Unmarshal(raw, answer) != nil:
		return &Error{Text: "the answer is not the expected JSON; check the address and the preset", Unknown: writes}
	}
	return nil
}

func (c *Client) request(ctx context.Context, method, path string, body any) (*http.Request, error) {
	var encoded bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&encoded).Encode(body); err != nil {
			return nil, err
		}
	}

	request, err := http.NewRequestWithContext(ctx, method, c.URL+path, &encoded)
	if err != nil {
		return nil, err
	}
	request.Header = http.Header{"Accept": {"application/json"}, "Content-Type": {"application/json"}, "User-Agent": {"Banyan"}}
	maps.Copy(request.Header, c.Header)
	return request, nil
}

// generalStatuses are those for which Error.General is set. 500 is not among them, because the
// content of a single request can cause it.
var generalStatuses = []int{
	http.StatusUnauthorized, http.StatusProxyAuthRequired, http.StatusTooManyRequests,
	http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout,
}

// statusError builds the error for a response whose status is not 2xx.
func (c *Client) statusError(response *http.Response, body []byte, writes bool) *Error {
	code := response.StatusCode
	e := &Error{
		Text: fmt.Sprintf("HTTP %d %s", code, http.StatusText(code)), Status: code,
		Unknown: writes && code >= 500, RetryAfter: cmp.Or(httpclient.RetryAfter(response.Header, time.Now()), httpclient.RateLimitReset(response)),
	}
	e.General = e.RetryAfter > 0 || slices.Contains(generalStatuses, code)

	if code == http.StatusUnauthorized && c.Unauthorized != "" {
		e.Text += " (" + c.Unauthorized + ")"
	}
	if code/100 == 3 {
		e.Text += ": redirects are not followed; set the final address"
	} else if json.Valid(body) {
		e.Text += ": " + c.excerpt(string(body))
	}
	return e
}

// excerpt prepares text for an error message: secrets masked, on one line, and truncated.
func (c *Client) excerpt(text string) string {
	for _, secret := range c.Secrets {
		if len(secret) >= 4 {
			text = strings.ReplaceAll(text, secret, "***")
		}
	}
	return controller.Clip(strings.Join(strings.Fields(strings.ToValidUTF8(text, "?")), " "), 300)
}

// Pages joins the pages of a list. fetch is given the number of items so far.
func Pages[T any](fetch func(offset int) (items []T, more bool, err error)) ([]T, error) {
	var all []T
	for range maxPages {
		items, more, err := fetch(len(all))
		if err != nil {
			return nil, err
		}

		all = append(all, items...)
		if !more {
			return all, nil
		}
	}
	return nil, fmt.Errorf("the list has more than %d pages", maxPages)
}
