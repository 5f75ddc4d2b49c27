package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"banyan/egress"

	"golang.org/x/net/http/httpguts"
)

// maxRetryAfter bounds how long a receiver can pause a channel.
const maxRetryAfter = time.Hour

// endpoint is an HTTP address with its credentials.
type endpoint struct {
	url    *url.URL
	header http.Header
	client *http.Client
}

// newEndpoint reads the address of a channel. example is shown in hints.
func newEndpoint(get settings, example string) (*endpoint, error) {
	setting := settingURL
	if get(settingSecretURL).Text() != "" {
		if get(settingURL).Text() != "" {
			return nil, invalid(settingSecretURL, "set one of them, and leave the other empty", "url is set too")
		}
		setting = settingSecretURL
	}
	address, err := parseURL(setting, get(setting).Text(), example)
	if err != nil {
		return nil, err
	}
	config, err := tlsConfig(get)
	if err != nil {
		return nil, err
	}
	e := &endpoint{url: address, client: &http.Client{
		Transport: &http.Transport{
			Proxy: egress.ProxyFromEnvironment, DialContext: egress.Dial, TLSClientConfig: config, MaxResponseHeaderBytes: 64 << 10,
			DisableKeepAlives: true, // notifications are rare, and an idle connection is often dead
		},
		// A redirect would send alerts and credentials to an address that no administrator set.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	if e.header, err = parseHeaders(get(settingHeaders).Text()); err != nil {
		return nil, err
	}
	if user := get(settingUsername).Text(); user != "" {
		(&http.Request{Header: e.header}).SetBasicAuth(user, get(settingPassword).Text())
	}
	if token := get(settingToken).Text(); strings.ContainsFunc(token, blank) {
		return nil, invalid(settingToken, "remove it; a file often ends with a line break", "it contains a space or a control character")
	}
	return e, nil
}

func blank(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }

// useBearer sends the setting token, if there is one, as a bearer token.
func (e *endpoint) useBearer(get settings) {
	if token := get(settingToken).Text(); token != "" {
		e.header.Set("Authorization", "Bearer "+token)
	}
}

// parseURL validates an address. Its errors never repeat the address, which may be secret.
func parseURL(setting, text, example string) (*url.URL, error) {
	hint := "write it like " + example
	if text == "" {
		return nil, invalid(setting, hint, "the channel needs an address")
	}
	if at := strings.IndexFunc(text, blank); at >= 0 {
		return nil, invalid(setting, "remove it, or write a space as %20", "character %d is a space or a control character", utf8.RuneCountInString(text[:at])+1)
	}
	scheme, _, _ := strings.Cut(strings.ToLower(text), "://")
	if scheme != "http" && scheme != "https" || scheme == strings.ToLower(text) {
		return nil, invalid(setting, hint, "at character 1: expected http:// or https://")
	}
	host := len(scheme) + len("://") + 1
	address, err := url.Parse(text)
	var escape url.EscapeError
	switch {
	case errors.As(err, &escape):
		return nil, invalid(setting, "write a percent sign as %25", "at character %d: invalid percent escape", strings.Index(text, string(escape))+1)
	case err != nil || address.Hostname() == "":
		return nil, invalid(setting, hint, "at character %d: expected a host and an optional port", host)
	case address.User != nil && setting == settingURL:
		return nil, invalid(setting, "set username and password, or use secret_url", "at character %d: every user who may view the channel could read these credentials", host)
	case address.Port() != "" && !validPort(address.Port()):
		return nil, invalid(setting, "use 1 to 65535", "at character %d: the port is out of range", strings.Index(text, ":"+address.Port())+2)
	}
	return address, nil
}

func validPort(text string) bool {
	port, err := strconv.ParseUint(text, 10, 16)
	return err == nil && port > 0
}

// parseHeaders reads one "Name: value" a line.
func parseHeaders(text string) (http.Header, error) {
	header := http.Header{}
	for i, line := range strings.Split(text, "\n") {
		if strings.TrimSpace(line) == "" {
			continue
		}
		name, value, found := strings.Cut(line, ":")
		name, value = strings.TrimSpace(name), strings.TrimSpace(value)
		if !found || !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
			return nil, invalid(settingHeaders, "write one header a line, like X-Api-Key: abc123", "line %d is not a header", i+1)
		}
		header.Add(name, value)
	}
	return header, nil
}

// post sends one request. Statuses 408, 425, 429 and 5xx are temporary; other refusals are not.
func (e *endpoint) post(ctx context.Context, body []byte, header http.Header) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url.String(), bytes.NewReader(body))
	if err != nil {
		return "", withoutURL(err)
	}
	request.Header.Set("User-Agent", "Banyan")
	maps.Copy(request.Header, e.header)
	maps.Copy(request.Header, header)
	response, err := e.client.Do(request)
	if err != nil {
		return "", withoutURL(err)
	}
	defer response.Body.Close()
	answer, _ := io.ReadAll(io.LimitReader(response.Body, 16<<10)) // the status alone decides
	code := response.StatusCode
	status := strings.TrimSpace("HTTP " + strconv.Itoa(code) + " " + http.StatusText(code))
	switch excerpt := strings.TrimSpace(string(answer)); {
	case code/100 == 2:
		return status, nil
	case code/100 == 3:
		status += ": redirects are not followed; set the final address"
	case excerpt != "":
		status += ": " + excerpt
	}
	temporary := code >= 500 || code == http.StatusRequestTimeout || code == http.StatusTooEarly || code == http.StatusTooManyRequests
	return "", &failure{text: status, permanent: !temporary, retryAfter: parseRetryAfter(response.Header.Get("Retry-After"), answer, time.Now())}
}

func withoutURL(err error) error {
	if wrapped := (*url.Error)(nil); errors.As(err, &wrapped) {
		return wrapped.Err
	}
	return err
}

// parseRetryAfter reads the header as seconds or a date (RFC 9110, section 10.2.3). Without it,
// the delay may be in the body, where Telegram puts it.
func parseRetryAfter(header string, body []byte, now time.Time) time.Duration {
	seconds, err := strconv.ParseFloat(header, 64)
	if date, bad := http.ParseTime(header); bad == nil {
		seconds = date.Sub(now).Seconds()
	} else if err != nil {
		var answer struct {
			Parameters struct {
				RetryAfter float64 `json:"retry_after"`
			} `json:"parameters"`
		}
		_ = json.Unmarshal(body, &answer) // any other body asks for nothing
		seconds = answer.Parameters.RetryAfter
	}
	if seconds > 0 {
		return time.Duration(min(seconds, maxRetryAfter.Seconds()) * float64(time.Second))
	}
	return 0
}
