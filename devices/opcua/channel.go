package opcua

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"slices"
	"syscall"
	"time"

	"banyan/internal/net/egress"

	"github.com/gopcua/opcua/ua"
	"github.com/gopcua/opcua/uacp"
	"github.com/gopcua/opcua/uapolicy"
	"github.com/gopcua/opcua/uasc"
)

const (
	channelLifetime = time.Hour
	nonceBytes      = 32
)

// channel is a secure channel with at most one session. It replaces gopcua's Client, which has two leaks.
// Client does not close a channel that fails to open, so its reader spins on the closed socket forever.
// It also does not close a session whose user is rejected, and a PLC has only a few sessions.
type channel struct {
	conn   *uacp.Conn
	secure *uasc.SecureChannel
	token  *ua.NodeID // the session's authentication token
}

var _ client = (*channel)(nil)

// dial opens a channel to an endpoint, or one without security if own is nil. It uses the configured
// URL, not the endpoint's: that often has a name that only the server knows.
func (s *server) dial(ctx context.Context, endpoint *ua.EndpointDescription, own *identity) (*channel, error) {
	config := &uasc.Config{
		SecurityPolicyURI: ua.SecurityPolicyURINone, SecurityMode: ua.MessageSecurityModeNone,
		Lifetime: uint32(channelLifetime.Milliseconds()), RequestTimeout: requestWithin,
	}
	if own != nil {
		config.SecurityPolicyURI = endpoint.SecurityPolicyURI
		config.SecurityMode = endpoint.SecurityMode
		config.RemoteCertificate = endpoint.ServerCertificate
		config.Thumbprint = uapolicy.Thumbprint(endpoint.ServerCertificate)
		config.Certificate = slices.Clip(own.certificate.Raw) // gopcua appends to it
		config.LocalKey = own.key
	}

	dialer := &uacp.Dialer{ClientACK: uacp.DefaultClientACK, Dialer: &net.Dialer{
		Control: func(_, resolved string, _ syscall.RawConn) error { return egress.Check(ctx, resolved) },
	}}
	conn, err := dialer.Dial(ctx, s.url)
	if err != nil {
		return nil, err
	}

	failures := make(chan error, 1)
	c := &channel{conn: conn}
	if c.secure, err = uasc.NewSecureChannel(s.url, conn, config, failures); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	if err = c.secure.Open(ctx); err == nil {
		return c, nil
	}

	if len(failures) > 0 {
		err = <-failures // the server's reason, if it sent one before it closed the connection
	}
	c.close(ctx)
	if ctx.Err() == nil && own != nil {
		err = errors.New("the secure channel was refused, perhaps because the server does not trust the client certificate yet: " + err.Error())
	}
	return nil, err
}

func (c *channel) send(ctx context.Context, request ua.Request, handle func(ua.Response) error) error {
	if err := ctx.Err(); err != nil {
		return err // gopcua would skip a sequence number, for which servers close the channel
	}
	return c.secure.SendRequest(ctx, request, c.token, handle)
}

// close ignores errors: the server ends whatever is left when it times out.
func (c *channel) close(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeWithin)
	defer cancel()

	_ = c.conn.SetWriteDeadline(time.Now().Add(2 * closeWithin))
	if c.token != nil {
		_, _ = send[*ua.CloseSessionResponse](ctx, c, &ua.CloseSessionRequest{DeleteSubscriptions: true})
	}
	_ = c.secure.Close()
	_ = c.conn.Close()
}

func (s *server) endpoints(ctx context.Context) ([]*ua.EndpointDescription, error) {
	c, err := s.dial(ctx, nil, nil)
	if err != nil {
		return nil, err
	}
	defer c.close(ctx)

	response, err := send[*ua.GetEndpointsResponse](ctx, c, &ua.GetEndpointsRequest{EndpointURL: s.url})
	if err != nil {
		return nil, err
	}
	return response.Endpoints, nil
}

// createSession opens a channel and a session, in which the server proves that it has the key of the
// endpoint's certificate.
func (s *server) createSession(ctx context.Context, endpoint *ua.EndpointDescription, own *identity) (*channel, *ua.CreateSessionResponse, error) {
	request := &ua.CreateSessionRequest{
		ClientDescription: &ua.ApplicationDescription{
			ApplicationURI: "urn:banyan:client", ProductURI: "urn:banyan", ApplicationName: ua.NewLocalizedText("Banyan"), ApplicationType: ua.ApplicationTypeClient,
		},
		EndpointURL: s.url, SessionName: "Banyan", ClientNonce: make([]byte, nonceBytes), RequestedSessionTimeout: float64(sessionTimeout.Milliseconds()),
	}
	_, _ = rand.Read(request.ClientNonce) // it never fails
	if own != nil {
		request.ClientCertificate = own.certificate.Raw
		request.ClientDescription.ApplicationURI = own.certificate.URIs[0].String()
	}

	c, err := s.dial(ctx, endpoint, own)
	if err != nil {
		return nil, nil, err
	}
	created, err := send[*ua.CreateSessionResponse](ctx, c, request)
	if err == nil {
		c.token = created.AuthenticationToken
		if c.secure.VerifySessionSignature(endpoint.ServerCertificate, request.ClientNonce, created.ServerSignature.Signature) != nil {
			err = errors.New("the server's session signature is wrong")
		}
	}
	if err != nil {
		c.close(ctx)
		return nil, nil, err
	}
	return c, created, nil
}

// activate signs in to a session.
func (s *server) activate(ctx context.Context, c *channel, endpoint *ua.EndpointDescription, created *ua.CreateSessionResponse) error {
	token, policy, err := s.token(endpoint)
	if user, named := token.(*ua.UserNameIdentityToken); named {
		user.Password, user.EncryptionAlgorithm, err = c.secure.EncryptUserPassword(policy, s.password, endpoint.ServerCertificate, created.ServerNonce)
	}
	if err != nil {
		return err
	}

	signature, algorithm, err := c.secure.NewSessionSignature(slices.Clip(created.ServerCertificate), created.ServerNonce)
	if err != nil {
		return err
	}
	_, err = send[*ua.ActivateSessionResponse](ctx, c, &ua.ActivateSessionRequest{
		ClientSignature: &ua.SignatureData{Algorithm: algorithm, Signature: signature}, LocaleIDs: []string{"en-us"},
		UserIdentityToken: ua.NewExtensionObject(token), UserTokenSignature: &ua.SignatureData{},
	})
	return err
}
