package coap

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"math"
	"net"
	"net/url"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/net/egress"

	"github.com/pion/dtls/v4"
	"github.com/pion/dtls/v4/pkg/crypto/ciphersuite"
	"github.com/pion/dtls/v4/pkg/protocol"
	coapdtls "github.com/plgd-dev/go-coap/v3/dtls"
	"github.com/plgd-dev/go-coap/v3/options"
	"github.com/plgd-dev/go-coap/v3/udp"
	"github.com/plgd-dev/go-coap/v3/udp/client"
)

// target is where a device is and how the connection is secured.
type target struct {
	endpoint devices.Endpoint
	dtls     []dtls.ClientOption // nil for plain UDP
}

func targetOf(s devices.Settings) (to target, err error) {
	u, err := url.Parse(s["url"].Text())
	ports := map[string]uint16{"coap": 5683, "coaps": 5684}
	knownScheme := err == nil && ports[u.Scheme] != 0
	hostOnly := knownScheme && len(u.Path) <= 1 && u.RawQuery == ""
	if !hostOnly || u.User != nil {
		return to, devices.BadSetting("url", "write coap://HOST:PORT or coaps://HOST:PORT, and give paths in resources")
	}
	if to.endpoint, err = devices.ParseEndpoint("url", u.Host, ports[u.Scheme]); err != nil {
		return to, err
	}
	identity := s["psk_identity"].Text()
	key := s["psk"].Text()
	switch {
	case u.Scheme == "coap" && identity+s[devices.SettingCA].Text()+s[devices.SettingClientCertificate].Text() != "":
		err = devices.BadSetting("url", "keys and certificates need coaps://")
	case u.Scheme == "coap":
	case identity != "" || key != "":
		to.dtls, err = pskOptions(identity, key)
	default:
		to.dtls, err = certificateOptions(s, to.endpoint.Host)
	}
	return to, err
}

// pskOptions returns the DTLS options for a pre-shared key, given as text or as hex:DIGITS.
func pskOptions(identity, text string) ([]dtls.ClientOption, error) {
	key := []byte(text)
	if digits, isHex := strings.CutPrefix(text, "hex:"); isHex {
		var err error
		if key, err = hex.DecodeString(digits); err != nil {
			return nil, devices.BadSetting("psk", "hex: must be followed by pairs of hexadecimal digits")
		}
	}
	if identity == "" || len(key) == 0 {
		return nil, devices.BadSetting("psk", "set it together with psk_identity")
	}
	return []dtls.ClientOption{
		dtls.WithPSK(func() ([]dtls.PSK, error) { return []dtls.PSK{{Identity: []byte(identity), Key: key}}, nil }, nil),
		dtls.WithMaxVersion(protocol.Version1_2),
		dtls.WithCipherSuites(ciphersuite.TLS_PSK_WITH_AES_128_GCM_SHA256, ciphersuite.TLS_PSK_WITH_AES_128_CCM, ciphersuite.TLS_PSK_WITH_AES_128_CCM_8,
			ciphersuite.TLS_PSK_WITH_AES_128_CBC_SHA256),
	}, nil
}

// certificateOptions returns the DTLS options for certificates. They verify the device's certificate
// in the same way as the TLS drivers do, instead of with pion's own check.
func certificateOptions(s devices.Settings, host string) ([]dtls.ClientOption, error) {
	config, err := devices.ClientTLS(s, host)
	if err != nil {
		return nil, err
	}
	list := []dtls.ClientOption{
		dtls.WithMaxVersion(protocol.Version1_2), dtls.WithServerName(host), dtls.WithInsecureSkipVerify(true),
		dtls.WithVerifyPeerCertificate(func(raw [][]byte, _ [][]*x509.Certificate) error {
			var state tls.ConnectionState
			for _, der := range raw {
				certificate, err := x509.ParseCertificate(der)
				if err != nil {
					return err
				}
				state.PeerCertificates = append(state.PeerCertificates, certificate)
			}
			if len(raw) == 0 {
				return errors.New("the device has no certificate")
			}
			return config.VerifyConnection(state)
		}),
		dtls.WithCipherSuites(ciphersuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, ciphersuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
			ciphersuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, ciphersuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
			ciphersuite.TLS_ECDHE_ECDSA_WITH_AES_128_CCM, ciphersuite.TLS_ECDHE_ECDSA_WITH_AES_128_CCM_8),
	}
	if config.GetClientCertificate != nil {
		list = append(list, dtls.WithGetClientCertificate(func(*dtls.CertificateRequestInfo) (*tls.Certificate, error) { return config.GetClientCertificate(nil) }))
	}
	return list, nil
}

// dial opens a connection that outlives ctx.
func (t *target) dial(ctx context.Context, held *acks) (*client.Conn, error) {
	socket, err := egress.Dial(ctx, "udp", t.endpoint.String())
	if err != nil {
		return nil, devices.NetworkError("connecting to "+t.endpoint.String(), err)
	}
	common := []udp.Option{
		options.WithCloseSocket(), options.WithErrors(func(error) {}), options.WithPeriodicRunner(retransmit),
		options.WithProcessReceivedMessageFunc(held.process), options.WithRequestMonitor(held.monitor),
		options.WithBlockwise(false, maxExponent, 0),
		options.WithMTU(math.MaxUint16), // the library drops larger datagrams silently
	}
	if t.dtls == nil {
		return udp.Client(socket.(*net.UDPConn), common...), nil //nolint:forcetypeassert // it was dialled as UDP
	}
	secure, err := dtls.Client(connected{socket}, socket.RemoteAddr(), t.dtls...)
	if err == nil {
		if err = secure.HandshakeContext(ctx); err != nil {
			_ = secure.Close()
		}
	}
	if err != nil {
		_ = socket.Close()
		return nil, devices.NetworkError("the DTLS handshake with "+t.endpoint.String(), err)
	}
	return coapdtls.ClientV4(secure, common...), nil
}

// connected lets DTLS use a socket that has been dialled, on which WriteTo would fail.
type connected struct{ net.Conn }

func (c connected) ReadFrom(b []byte) (int, net.Addr, error) {
	n, err := c.Read(b)
	return n, c.RemoteAddr(), err
}

func (c connected) WriteTo(b []byte, _ net.Addr) (int, error) { return c.Write(b) }

// retransmit runs the library's periodic check every 250 ms. With the default of 4 s, a lost datagram
// would not be sent again within the default timeout of a poll.
func retransmit(check func(time.Time) bool) {
	go func() {
		for check(time.Now()) {
			time.Sleep(250 * time.Millisecond)
		}
	}()
}
