package acme

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	rfc8555 "golang.org/x/crypto/acme"

	"banyan/internal/net/httpclient"
)

const orderTimeout = 5 * time.Minute

// renew orders a certificate with a new key, stores it, and serves it.
func (m *Manager) renew(ctx context.Context) (*tls.Certificate, error) {
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	client, err := m.register(ctx)
	if err != nil {
		return nil, fmt.Errorf("registering the account: %w", err)
	}
	order, err := client.AuthorizeOrder(ctx, rfc8555.DomainIDs(m.hosts...))
	if err != nil {
		return nil, fmt.Errorf("placing the order: %w", err)
	}
	for _, authorization := range order.AuthzURLs {
		if err := m.completeChallenge(ctx, client, authorization); err != nil {
			return nil, err
		}
	}
	if _, err := client.WaitOrder(ctx, order.URI); err != nil {
		return nil, fmt.Errorf("waiting for the order: %w", err)
	}
	next := state{Account: m.state.Account, Directory: m.cfg.Options.Directory, Hosts: m.hosts}
	key, encoded, err := generateKey()
	if err != nil {
		return nil, err
	}
	next.Key = encoded
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: m.hosts}, key)
	if err != nil {
		return nil, err
	}
	if next.Chain, _, err = client.CreateCertFromOrder(ctx, order, request, true); err != nil {
		return nil, fmt.Errorf("fetching the certificate: %w", err)
	}
	c, err := next.certificate()
	if err != nil {
		return nil, err
	}
	m.state = next
	if err := m.save(ctx); err != nil {
		m.log.Warn("the new certificate was not stored; the next start orders another", "error", err)
	}
	m.serve(c)
	return c, nil
}

func generateKey() (*ecdsa.PrivateKey, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	encoded, err := x509.MarshalECPrivateKey(key)
	return key, encoded, err
}

// register returns a client with an account. The account's key is stored before the authority learns
// of it, because an external account binding often works only once.
func (m *Manager) register(ctx context.Context) (*rfc8555.Client, error) {
	key, err := x509.ParseECPrivateKey(m.state.Account)
	if err != nil {
		if key, m.state.Account, err = generateKey(); err != nil {
			return nil, err
		}
	}
	if err := m.save(ctx); err != nil {
		return nil, err
	}
	options := m.cfg.Options
	transport, err := httpClient(options.CA)
	if err != nil {
		return nil, err
	}
	client := &rfc8555.Client{Key: key, DirectoryURL: options.Directory, HTTPClient: transport, UserAgent: "banyan/" + m.cfg.Version, RetryBackoff: retryRequest}
	if _, err := client.GetReg(ctx, ""); !errors.Is(err, rfc8555.ErrNoAccount) {
		return client, err
	}
	account := &rfc8555.Account{}
	if options.Email != "" {
		account.Contact = []string{"mailto:" + options.Email}
	}
	if options.EABKeyID != "" {
		text, err := os.ReadFile(options.EABKeyFile)
		if err != nil {
			return nil, err
		}
		secret, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(strings.TrimSpace(string(text)), "="))
		if err != nil {
			return nil, fmt.Errorf("%s holds no key in base64url: %w", options.EABKeyFile, err)
		}
		account.ExternalAccountBinding = &rfc8555.ExternalAccountBinding{KID: options.EABKeyID, Key: secret}
	}
	_, err = client.Register(ctx, account, func(string) bool { return options.AcceptTerms })
	return client, err
}

// retryRequest repeats a request a few times after a stale nonce or a server error. A rate limit ends
// the order at once, so that it is reported.
func retryRequest(attempt int, _ *http.Request, response *http.Response) time.Duration {
	if attempt > 8 || response != nil && response.StatusCode == http.StatusTooManyRequests {
		return 0
	}
	return time.Duration(attempt) * 250 * time.Millisecond
}

func httpClient(caFile string) (*http.Client, error) {
	var pem []byte
	if caFile != "" {
		var err error
		if pem, err = os.ReadFile(caFile); err != nil {
			return nil, err
		}
	}
	config, err := httpclient.TLS{CA: string(pem)}.Config()
	if err != nil || caFile != "" && len(pem) == 0 {
		return nil, fmt.Errorf("%s holds no PEM certificate", caFile)
	}
	client := httpclient.New(httpclient.Config{TLS: config, Timeout: time.Minute})
	client.CheckRedirect = nil // a directory may have moved, and requests carry no secret
	return client, nil
}

// completeChallenge answers the tls-alpn-01 challenge for one host, unless the authority still has
// a valid authorization for it.
func (m *Manager) completeChallenge(ctx context.Context, client *rfc8555.Client, url string) error {
	authorization, err := client.GetAuthorization(ctx, url)
	if err != nil || authorization.Status == rfc8555.StatusValid {
		return err
	}
	host := authorization.Identifier.Value
	at := slices.IndexFunc(authorization.Challenges, func(c *rfc8555.Challenge) bool { return c.Type == "tls-alpn-01" })
	if at < 0 {
		return fmt.Errorf("the authority does not offer the challenge tls-alpn-01 for %s", host)
	}
	answer, err := client.TLSALPN01ChallengeCert(authorization.Challenges[at].Token, host)
	if err != nil {
		return err
	}
	m.setChallenge(host, &answer)
	defer m.setChallenge(host, nil)
	if _, err = client.Accept(ctx, authorization.Challenges[at]); err == nil {
		_, err = client.WaitAuthorization(ctx, url)
	}
	if err != nil {
		return fmt.Errorf("proving control of %s: %w", host, err)
	}
	return nil
}

// setChallenge sets the certificate that answers a host's challenge. nil removes it.
func (m *Manager) setChallenge(host string, answer *tls.Certificate) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.challenges[host] = answer
}
