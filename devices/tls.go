package devices

import (
	"crypto/tls"
	"slices"
	"strings"

	"banyan/model"
)

// Names of the settings that hold a device's client certificate.
const (
	SettingClientCertificate = "client_certificate"
	SettingClientKey         = "client_key"
)

// LegacyTLSSetting declares the setting that allows obsolete TLS versions and cipher suites.
func LegacyTLSSetting() model.Setting {
	return model.Option(SettingLegacyTLS, model.DirectsSecrets|model.Risk, model.Bool(false),
		"Also offer TLS 1.0 and 1.1, RSA key exchange and 3DES. They are weak, but some old equipment supports nothing else.")
}

// ClientTLSSettings are the settings that ClientTLS reads, apart from ca and server_name, which a
// driver declares itself.
func ClientTLSSettings() []model.Setting {
	return []model.Setting{
		model.Option(SettingClientCertificate, model.Connects, model.String(""), "Client certificate and its chain, as PEM text, for servers that request one."),
		model.SecretOption(SettingClientKey, "PEM text of the client certificate's private key, not encrypted."),
		model.Option(SettingInsecureSkipVerify, model.DirectsSecrets|model.Risk, model.Bool(false), "Accept any server certificate, which lets anyone on the network path impersonate the server."),
		LegacyTLSSetting(),
	}
}

// ClientTLS is the TLS configuration of a device that connects to host and does not monitor the
// server's certificate.
func ClientTLS(s Settings, host string) (*tls.Config, error) {
	v, err := NewVerification(s)
	if err != nil {
		return nil, err
	}
	config := v.Config(host, func(Certificate) {})
	certificate := s[SettingClientCertificate].Text()
	key := s[SettingClientKey].Text()
	switch {
	case certificate == "": // a key alone is unused, so that the two can be set one after the other
		return config, nil
	case key == "":
		return nil, BadSetting(SettingClientCertificate, "set %s first, or together with it", SettingClientKey)
	}
	pair, err := tls.X509KeyPair([]byte(certificate), []byte(key))
	if err != nil {
		return nil, BadSetting(SettingClientCertificate, "it and %s must be the PEM text of a certificate and its key: %v", SettingClientKey, err)
	}
	// Config.Certificates would withhold the client certificate from a server that advertises other
	// CAs.
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
	return config, nil
}

// allowLegacyTLS enables everything that crypto/tls implements. It still prefers the strongest.
func allowLegacyTLS(config *tls.Config) {
	config.MinVersion = tls.VersionTLS10
	config.Renegotiation = tls.RenegotiateOnceAsClient
	for _, suite := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
		if !strings.Contains(suite.Name, "RC4") {
			config.CipherSuites = append(config.CipherSuites, suite.ID)
		}
	}
}

// needsLegacyTLS reports whether a handshake failed in a way that old servers cause. crypto/tls has
// no exported types for these errors.
func needsLegacyTLS(err error) bool {
	return slices.ContainsFunc([]string{
		"tls: handshake failure", "tls: protocol version not supported", "tls: server selected unsupported protocol version",
		"tls: insufficient security", "tls: no renegotiation",
	}, func(text string) bool { return strings.Contains(err.Error(), text) })
}
