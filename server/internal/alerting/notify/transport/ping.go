package transport

import (
	"context"
	"errors"
	"net/http"
	"net/url"

	"banyan/internal/net/egress"
	"banyan/internal/net/httpclient"
)

// Ping tries to get an answer from a sender's receiver without sending a message. Its errors are
// like those of Send.
func Ping(ctx context.Context, s Sender) error {
	switch s := s.(type) {
	case interface{ ping(context.Context) error }:
		return s.ping(ctx)
	case Prober:
		return s.Probe(ctx)
	}
	return errors.ErrUnsupported
}

// ping sends OPTIONS * (RFC 9110, section 9.3.7), which concerns no resource, and accepts any
// status. Probe is not enough: a proxy or a forwarded port accepts connections for a server that is
// gone.
func (e *Endpoint) ping(ctx context.Context) error {
	server := url.URL{Scheme: e.url.Scheme, Host: e.url.Host, Path: "/"}
	request, err := http.NewRequestWithContext(ctx, http.MethodOptions, server.String(), nil)
	if err != nil {
		return err
	}
	request.Header.Set("User-Agent", "Banyan")

	proxy, err := egress.ProxyFromEnvironment(request)
	if err != nil {
		return err
	}
	if proxy == nil || server.Scheme == "https" { // without a tunnel, a proxy would answer * itself
		request.URL.Opaque = "*"
	}

	response, err := e.client.Do(request)
	if err != nil {
		return httpclient.WithoutURL(err)
	}
	return response.Body.Close()
}
