package tcp

import (
	"regexp"
	"slices"

	"banyan/devices"
	"banyan/internal/text/charset"
	"banyan/model"
)

// The driver's variables, by their index in the schema.
const (
	variableOpen = iota
	variableConnectTime
	variableServerAddress
	variableTLSTime
	variableResponseTime
	variableBanner
	variableMatches
	firstCertificate
)

var variableFirstExpiry = firstCertificate + len(devices.CertificateVariables())

// The values of the setting wanted.
const (
	wantedOpen   = "open"
	wantedClosed = "closed"
)

// maxText bounds what is sent and what is read: a greeting, not a file.
const maxText = 64 << 10

// maxBanner bounds what is shown of what was read.
const maxBanner = 1024

var schema = &model.Schema{
	Kind:        Kind,
	Description: "A TCP port to monitor.",
	Traits:      model.Traits{Tenants: model.Allowed, Testable: true},
	Form: model.Form{
		{Setting: "address", Basic: true, Example: "mail.example.org:25"},
		{Setting: "tls", Basic: true},
		{Setting: "starttls", Basic: true, Choices: []string{"smtp", "imap", "pop3", "ftp", "ldap", "postgres"}},
		{Setting: "wanted", Choices: []string{"open", "closed"}},
		{Setting: "send", Syntax: model.SyntaxLines},
		{Setting: "expect_pattern", Syntax: model.SyntaxCode},
		devices.EncodingControl,
	},
	Settings: slices.Concat([]model.Setting{
		model.Option("address", model.Connects, model.String(""), "Host and port to connect to, like 192.0.2.1:25 or mail.example.org:25."),
		model.Option("wanted", model.Plain, model.String(wantedOpen), "Expected state of the port: open, or closed (connections are refused). Any other result is a failure."),
		model.Option("tls", model.Connects|model.Safeguard, model.Bool(false), "Start TLS immediately after connecting."),
		model.Option("send", model.Plain, model.String(""), "Text to send once connected, 64 KiB at most."),
		model.Option("expect", model.Plain, model.String(""), "Text that the first 64 KiB of the response must contain."),
		model.Option("expect_pattern", model.Plain, model.String(""), "RE2 regular expression that the response must match."),
		model.Option("read_banner", model.Plain, model.Bool(false), "Require the server to send something, even if expect and expect_pattern are empty."),
	}, devices.CertificateSettings(), []model.Setting{
		model.Option("starttls", model.Connects|model.Safeguard, model.String(""), "Protocol in which to ask for TLS after connecting: "+startTLSProtocols+". Empty for none."),
		devices.EncodingSetting,
	}),
	Variables: slices.Concat([]model.Variable{
		variableOpen: {Name: "open", Type: model.TypeBool,
			Description: "Whether the connection was accepted. If not, state and last_error show whether it was refused or timed out."},
		variableConnectTime:   {Name: "connect_time", Type: model.TypeDuration, Description: "Duration of the TCP handshake."},
		variableServerAddress: {Name: "server_address", Type: model.TypeString, Description: "The address and port that were connected to."},
		variableTLSTime:       {Name: "tls_time", Type: model.TypeDuration, Description: "Time for the TLS handshake."},
		variableResponseTime: {Name: "response_time", Type: model.TypeDuration,
			Description: "Time from connecting, after any TLS handshake, until the expected response arrived."},
		variableBanner:  {Name: "banner", Type: model.TypeString, Description: "Start of the response, at most 1024 bytes."},
		variableMatches: {Name: "matches", Type: model.TypeBool, Description: "Whether the response is as expected."},
	}, devices.CertificateVariables(), devices.FirstExpiryVariables()),
}

// options are the settings in Go's types.
type options struct {
	endpoint      devices.Endpoint
	wanted        string
	tls           bool
	startTLS      string // a key of upgrades, or empty
	verification  devices.Verification
	encoding      charset.Encoding
	send          string // in that encoding
	expect        string
	pattern       *regexp.Regexp // nil for none
	wantsResponse bool           // a response is expected
}

func parse(s devices.Settings) (options, error) {
	o := options{
		wanted: s["wanted"].Text(), tls: s["tls"].Bool(), send: s["send"].Text(), expect: s["expect"].Text(), wantsResponse: s["read_banner"].Bool(),
		startTLS: s["starttls"].Text(),
	}
	var err error
	if o.endpoint, err = devices.ParseEndpoint("address", s["address"].Text(), 0); err != nil {
		return o, err
	}
	if o.verification, err = devices.NewVerification(s); err != nil {
		return o, err
	}
	if o.encoding, err = devices.EncodingOf(s); err != nil {
		return o, err
	}
	if o.send, err = o.encoding.Encode(o.send); err != nil {
		return o, devices.BadSetting("send", "it has characters that %s lacks", o.encoding.Name())
	}
	if text := s["expect_pattern"].Text(); text != "" {
		if len(text) > maxText {
			return o, devices.BadSetting("expect_pattern", "it has more than %d bytes", maxText)
		}
		if o.pattern, err = regexp.Compile(text); err != nil {
			return o, devices.BadSetting("expect_pattern", "it is not a regular expression of RE2: %v", err)
		}
	}
	o.wantsResponse = o.wantsResponse || o.expects()
	converses := o.wantsResponse || o.tls || o.send != ""
	switch {
	case o.wanted != wantedOpen && o.wanted != wantedClosed:
		return o, devices.BadSetting("wanted", "%q is neither open nor closed", o.wanted)
	case o.startTLS != "" && upgrades[o.startTLS] == nil:
		return o, devices.BadSetting("starttls", "%.40q is not one of %s", o.startTLS, startTLSProtocols)
	case o.startTLS != "" && (o.tls || o.wanted == wantedClosed):
		return o, devices.BadSetting("starttls", "it cannot be combined with tls, which starts TLS at once, or with wanted=closed")
	case o.startTLS != "" && o.wantsResponse && o.send == "":
		return o, devices.BadSetting("starttls", "a server sends no greeting after STARTTLS: set send, or expect no response")
	case len(o.send) > maxText:
		return o, devices.BadSetting("send", "it has %d bytes, at most %d are allowed", len(o.send), maxText)
	case len(o.expect) > maxText:
		return o, devices.BadSetting("expect", "it has %d bytes, at most %d are read", len(o.expect), maxText)
	case o.wanted == wantedClosed && converses:
		return o, devices.BadSetting("wanted", "a port that has to be closed takes no send, expect or tls")
	}
	return o, nil
}

// expects reports whether the reply is checked against a text or a pattern.
func (o *options) expects() bool { return o.expect != "" || o.pattern != nil }

// isMatch reports whether text satisfies both the expected text and the pattern.
func (o *options) isMatch(text []byte) bool {
	return contains(text, o.expect) && (o.pattern == nil || o.pattern.Match(text))
}
