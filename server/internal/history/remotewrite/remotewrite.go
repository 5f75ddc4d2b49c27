// Package remotewrite sends samples by Prometheus Remote-Write 1.0. It has no queue and does not
// retry: its caller reads from history, and knows where it was.
package remotewrite

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"banyan/model"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/prompb"
	"golang.org/x/net/http/httpguts"
)

const timeout = 30 * time.Second

// Config is the address of a store and its credentials.
type Config struct {
	URL, CA                   string
	Token, Username, Password string
	Tenant                    string // sent as X-Scope-OrgID
}

// Client is safe for concurrent use.
type Client struct {
	cfg    Config
	header http.Header
	client *http.Client
}

// ErrRejected is wrapped by the error of a request that the store would refuse again.
var ErrRejected = errors.New("the store rejected samples")

// New validates a configuration. It opens no connection.
func New(cfg Config) (*Client, error) {
	invalid := func(detail, hint string) (*Client, error) {
		return nil, &model.Error{Kind: model.KindInvalid, Detail: detail, Remedy: hint}
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if cfg.CA != "" {
		config.RootCAs = x509.NewCertPool()
	}
	switch address, err := url.Parse(cfg.URL); {
	case err != nil || address.Scheme != "http" && address.Scheme != "https" || address.Hostname() == "":
		return invalid("url: expected an http or https address", "write it like http://metrics.example:8428/api/v1/write")
	case address.User != nil:
		return invalid("url: every user who may view this context could read its credentials", "set username and password")
	case cfg.CA != "" && !config.RootCAs.AppendCertsFromPEM([]byte(cfg.CA)):
		return invalid("ca: it contains no certificate", "give the content of a PEM file")
	case !httpguts.ValidHeaderFieldValue(cfg.Token + cfg.Tenant):
		return invalid("token or tenant: it contains a control character", "remove it; a file often ends with a line break")
	}
	c := &Client{cfg: cfg, header: http.Header{}, client: &http.Client{
		Timeout:   timeout,
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, MaxResponseHeaderBytes: 64 << 10, IdleConnTimeout: 2 * time.Minute},
		// A redirect would send samples and credentials to an address that no administrator set.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	c.header.Set("Content-Type", "application/x-protobuf")
	c.header.Set("Content-Encoding", "snappy")
	c.header.Set("User-Agent", "Banyan")
	c.header.Set("X-Prometheus-Remote-Write-Version", "0.1.0")
	if cfg.Tenant != "" {
		c.header.Set("X-Scope-Orgid", cfg.Tenant)
	}
	if cfg.Token != "" {
		c.header.Set("Authorization", "Bearer "+cfg.Token)
	} else if cfg.Username != "" {
		(&http.Request{Header: c.header}).SetBasicAuth(cfg.Username, cfg.Password)
	}
	return c, nil
}

// Close ends idle connections.
func (c *Client) Close() { c.client.CloseIdleConnections() }

// Write sends one request. The labels of each series must be sorted by name.
func (c *Client) Write(ctx context.Context, series []prompb.TimeSeries) error {
	encoded, err := (&prompb.WriteRequest{Timeseries: series}).Marshal()
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.cfg.URL, bytes.NewReader(snappy.Encode(nil, encoded)))
	if err != nil {
		return err
	}
	request.Header = c.header.Clone()
	response, err := c.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode/100 == 2 {
		return nil
	}
	answer, _ := io.ReadAll(io.LimitReader(response.Body, 16<<10)) // the status alone decides
	text := string(answer)
	_, credential, _ := strings.Cut(c.header.Get("Authorization"), " ")
	for _, secret := range []string{credential, c.cfg.Password} {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, "(secret)")
		}
	}
	err = fmt.Errorf("HTTP %d %s: %.300q", response.StatusCode, http.StatusText(response.StatusCode), strings.TrimSpace(text))
	// The specification forbids retrying any 4xx but 429. A wrong address or token can be corrected,
	// though, and must not cost the samples of the meantime. TLS servers answer plain HTTP with 400.
	switch code := response.StatusCode; {
	case code == http.StatusBadRequest && (strings.Contains(text, "HTTPS") || strings.Contains(text, "unsupported path")):
	case code == http.StatusBadRequest, code == http.StatusConflict, code == http.StatusUnprocessableEntity:
		return fmt.Errorf("%w: %w", ErrRejected, err)
	}
	return err
}
