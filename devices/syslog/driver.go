package syslog

import (
	"crypto/tls"
	"net"
	"time"

	"banyan/devices"
	"banyan/internal/net/capool"
	"banyan/internal/text/shipper"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "syslog"

// Bounds of the setting max_message. RFC 5424, section 6.1, requires receivers to accept 480 bytes.
const (
	maxMessage = 64 << 10
)

// Driver is the syslog driver.
type Driver struct {
	// Certificate supplies the node's certificate, for devices that have none in their settings.
	Certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	// Listen opens TCP listeners. If it is nil, package net does.
	Listen func(address string) (net.Listener, error)
}

var _ devices.Driver = Driver{}

// Schema declares what all such devices have.
func (Driver) Schema() *model.Schema { return schema }

// The driver's variables.
const (
	variableReceived = iota
	variableKept
	variableUnparsed
	variableSplit
	variableLost
	variableLostByKernel
	variableConnections
	variableRefused
	variableUnknownTime
	variableUnknownEncoding
	variableExpired
)

var schema = &model.Schema{
	Kind:        Kind,
	Description: "A syslog server. Each message becomes an event.",
	Traits:      model.Traits{Tenants: model.Refused, Lossy: true},
	Form: model.Form{
		{Setting: "udp", Basic: true, Example: "0.0.0.0:514"},
		{Setting: "tcp", Basic: true},
		{Setting: "tls", Basic: true},
		{Setting: "certificate", Syntax: model.SyntaxLines},
		{Setting: "key", Syntax: model.SyntaxLines},
		{Setting: "client_ca", Syntax: model.SyntaxLines},
		{Setting: "max_message", Min: "480", Max: "65536", Unit: "bytes"},
		{Setting: "timezone", Syntax: model.SyntaxTimeZone},
		devices.EncodingControl,
	},
	Settings: []model.Setting{
		model.Option("udp", model.Plain, model.String(""), "Address and port for messages over UDP, like 0.0.0.0:514, or [::]:514 for IPv6 as well; empty for none."),
		model.Option("tcp", model.Plain, model.String(""), "Address and port for messages over TCP, like 0.0.0.0:514; empty for none."),
		model.Option("tls", model.Connects, model.String(""), "Address and port for messages over TLS, like 0.0.0.0:6514; empty for none."),
		model.Option("certificate", model.Connects, model.String(""), "TLS certificate and its intermediate certificates, as PEM text. Empty uses the node's certificate."),
		model.SecretOption("key", "Private key of the TLS certificate, as PEM text."),
		model.Option("client_ca", model.Safeguard, model.String(""), "CA certificates, as PEM text. If set, TLS senders must present a certificate signed by one of them."),
		model.Option("max_message", model.Plain, model.Int64(8192), "Maximum message size per event, 480 to 65536 bytes. Longer messages are split into several events."),
		model.Option("timezone", model.Plain, model.String(""), "Time zone for timestamps that have none, like Europe/Berlin or UTC. Empty uses the machine's."),
		devices.EncodingSetting,
		devices.SenderEncodingsSetting,
		shipper.Setting("Whether the line breaks and tabs that rsyslog forwards as #012 and #011 are restored."),
	},
	Variables: []model.Variable{
		variableReceived:     counter("received", "Messages received since the device started. Each piece of a split message counts as one."),
		variableKept:         counter("kept", "Messages stored as events."),
		variableUnparsed:     counter("unparsed", "Messages that begin with neither a priority nor a timestamp. They are stored unchanged."),
		variableSplit:        counter("split", "Messages that were longer than max_message, and became several events."),
		variableLost:         counter("lost", "Messages that were received but could not be stored."),
		variableLostByKernel: counter("lost_by_kernel", "Datagrams that the kernel dropped because they arrived faster than they could be stored."),
		variableConnections:  counter("connections", "Open TCP and TLS connections."),
		variableRefused:      counter("refused", "Connections refused because of a connection limit, a failed TLS handshake, or a missing client certificate."),

		variableUnknownTime:     counter("unknown_time", "Messages whose time zone or date could not be interpreted for certain."),
		variableUnknownEncoding: counter("unknown_encoding", "Messages that are not valid in the expected encoding; their raw bytes are stored as well."),
		variableExpired:         counter("expired_certificates", "Connections refused because a client certificate from the trusted CA has expired."),
	},
}

func counter(name, description string) model.Variable {
	return model.Variable{Name: name, Type: model.TypeInt64, Description: description}
}

// options are the parsed settings.
type options struct {
	udp, tcp, tls string // HOST:PORT, empty for none
	tlsConfig     *tls.Config
	maxSize       int // maximum bytes of a message per event
	zone          *time.Location
	encodings     devices.SenderEncodings
	unescape      bool                                       // see Parser
	listen        func(address string) (net.Listener, error) // see Driver
}

// Open makes a device.
func (d Driver) Open(s devices.Settings) (devices.Device, error) {
	o := options{maxSize: int(s["max_message"].Int64()), unescape: s[shipper.SettingName].Bool(), listen: d.Listen}
	given := false
	for _, l := range []struct {
		name string
		to   *string
	}{{"udp", &o.udp}, {"tcp", &o.tcp}, {"tls", &o.tls}} {
		if s[l.name].Text() == "" {
			continue
		}
		at, err := devices.ParseEndpoint(l.name, s[l.name].Text(), 0)
		if err != nil {
			return nil, err
		}
		*l.to, given = at.String(), true
	}
	if !given {
		return nil, devices.BadSetting("udp", "give at least one of udp, tcp and tls, like udp 0.0.0.0:514")
	}
	if o.tcp != "" && o.tcp == o.tls {
		return nil, devices.BadSetting("tls", "tcp already uses this port: the usual one for TLS is 6514")
	}
	var err error
	if o.zone, err = zoneOf(s["timezone"].Text()); err != nil {
		return nil, err
	}
	if o.encodings, err = devices.SenderEncodingsOf(s); err != nil {
		return nil, err
	}
	if o.encodings.HasUTF16() {
		return nil, devices.BadSetting("encoding", "syslog cannot be sent in UTF-16")
	}
	if o.tlsConfig, err = d.tlsConfig(s); err != nil {
		return nil, err
	}
	return &device{options: o}, nil
}

func zoneOf(name string) (*time.Location, error) {
	if name == "" {
		return time.Local, nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil, devices.BadSetting("timezone", "%q is not a known time zone: use a name like Europe/Berlin, or UTC", name)
	}
	return zone, nil
}

// tlsConfig returns the TLS configuration: RFC 5425, with TLS 1.2 or later.
func (d Driver) tlsConfig(s devices.Settings) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: d.Certificate, SessionTicketsDisabled: true}
	certificate := s["certificate"].Text()
	key := s["key"].Text()
	switch {
	case certificate == "" && key != "":
		return nil, devices.BadSetting("certificate", "there is a key, and no certificate for it")
	case certificate != "" && key == "":
		return nil, devices.BadSetting("key", "the certificate needs its private key")
	case certificate != "":
		pair, err := tls.X509KeyPair([]byte(certificate), []byte(key))
		if err != nil {
			return nil, devices.BadSetting("certificate", "it is no certificate in PEM with the private key in key: both are texts that begin with -----BEGIN, not names of files")
		}
		c.GetCertificate = nil
		c.Certificates = []tls.Certificate{pair}
	}
	authorities, err := capool.Parse("client_ca", s["client_ca"].Text())
	if err != nil {
		return nil, err
	}
	if authorities != nil {
		c.ClientCAs = authorities
		c.ClientAuth = tls.RequireAndVerifyClientCert
	}
	return c, nil
}
