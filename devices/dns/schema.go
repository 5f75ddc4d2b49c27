package dns

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"banyan/devices"
	"banyan/model"
)

// The driver's variables, by their index in the schema.
const (
	variableRcode = iota
	variableLatency
	variableAnswers
	variableCount
	variableTTLMin
	variableAuthoritative
	variableSOASerial
	variableMatches
	variableTruncated
	variableAttemptsUsed
	variableServerAddress
	firstCertificate
)

var variableFirstExpiry = firstCertificate + len(devices.CertificateVariables())

var schema = &model.Schema{
	Kind:        Kind,
	Description: "A name server, monitored with a DNS query.",
	Traits:      model.Traits{Tenants: model.Allowed, Testable: true},
	Form: model.Form{
		{Setting: "server", Basic: true, Example: "192.0.2.53"},
		{Setting: "name", Basic: true, Example: "www.example.org"},
		{Setting: "type", Basic: true, Choices: []string{"A", "AAAA", "MX", "TXT", "NS", "SOA", "PTR", "SRV", "CNAME", "CAA"}},
		{Setting: "transport", Choices: []string{"udp", "tcp", "tls"}},
		{Setting: "attempts", Min: "1", Max: "10"},
		{Setting: "expected_rcode", Choices: []string{"NOERROR", "NODATA", "NXDOMAIN", "REFUSED"}, Open: true},
		{Setting: "expected_answers", Syntax: model.SyntaxLines},
	},
	Settings: slices.Concat([]model.Setting{
		model.Option("server", model.Connects, model.String(""), "Address or host name of the name server, with an optional port. The default is 53, or 853 for TLS."),
		model.Option("name", model.Plain, model.String(""), "Name to query. For the type PTR it can be an IP address."),
		model.Option("type", model.Plain, model.String("A"), "Record type: A, AAAA, MX, TXT, NS, SOA, PTR, SRV, CNAME or CAA."),
		model.Option("transport", model.Connects, model.String(transportUDP), "Transport: udp (with TCP fallback for truncated responses), tcp or tls."),
		model.Option("recursion", model.Plain, model.Bool(true), "Request recursion. Set to false for authoritative servers."),
		model.Option("attempts", model.Plain, model.Int64(2), "Number of attempts for a UDP query within the timeout, 1 to 10."),
		model.Option("expected_rcode", model.Plain, model.String("NOERROR"), "Expected response code: NOERROR (with records of the type), NODATA (NOERROR without any), NXDOMAIN, REFUSED or another DNS code."),
		model.Option("expected_answers", model.Plain, model.String(""), "Records that the response must contain, one per line, written as in the variable answers. Empty accepts any."),
		model.Option("answers_exactly", model.Plain, model.Bool(false), "Fail if the response has records other than those in expected_answers."),
	}, devices.CertificateSettings()),
	Variables: slices.Concat([]model.Variable{
		variableRcode:         {Name: "rcode", Type: model.TypeString, Description: "Response code, such as NOERROR, NXDOMAIN or SERVFAIL."},
		variableLatency:       {Name: "latency", Type: model.TypeDuration, Description: "Response time of the query that was answered. For TCP and TLS it includes connecting."},
		variableAnswers:       {Name: "answers", Type: model.TypeString, Description: "Records of the requested type, sorted, one per line."},
		variableCount:         {Name: "count", Type: model.TypeInt64, Description: "Number of records of the requested type."},
		variableTTLMin:        {Name: "ttl_min", Type: model.TypeDuration, Description: "The shortest time to live among all records of the answer."},
		variableAuthoritative: {Name: "authoritative", Type: model.TypeBool, Description: "Whether the response is authoritative."},
		variableSOASerial:     {Name: "soa_serial", Type: model.TypeInt64, Description: "The zone's serial number, with the type SOA."},
		variableMatches:       {Name: "matches", Type: model.TypeBool, Description: "Whether the records are those that are expected."},
		variableTruncated:     {Name: "truncated", Type: model.TypeBool, Description: "Whether the UDP response was truncated, so that the query was repeated over TCP."},
		variableAttemptsUsed:  {Name: "attempts_used", Type: model.TypeInt64, Description: "Number of attempts until the query was answered."},
		variableServerAddress: {Name: "server_address", Type: model.TypeString, Description: "Address and port that were queried."},
	}, devices.CertificateVariables(), devices.FirstExpiryVariables()),
}

// The values of the setting transport.
const (
	transportUDP = "udp"
	transportTCP = "tcp"
	transportTLS = "tls"
)

// noData is what expected_rcode calls an answer without an error and without records.
const noData = "NODATA"

const maxExpected = 64 << 10

var types = []string{"A", "AAAA", "MX", "TXT", "NS", "SOA", "PTR", "SRV", "CNAME", "CAA"}

// options are the settings in Go's types.
type options struct {
	endpoint     devices.Endpoint
	name         string // fully qualified, with a trailing dot
	recordType   uint16
	transport    string
	recursion    bool
	attempts     int
	rcode        string
	expected     []string // expected answers, normalised for comparison
	exactly      bool
	verification devices.Verification
}

func parse(s devices.Settings) (options, error) {
	o := options{
		transport: s["transport"].Text(), recursion: s["recursion"].Bool(), attempts: int(min(s["attempts"].Int64(), 100)),
		rcode: s["expected_rcode"].Text(), exactly: s["answers_exactly"].Bool(),
	}
	port := map[string]uint16{transportUDP: 53, transportTCP: 53, transportTLS: 853}[o.transport]
	_, known := dns.StringToRcode[o.rcode]
	switch {
	case port == 0:
		return o, devices.BadSetting("transport", "%q is not a transport: use udp, tcp or tls", o.transport)
	case !slices.Contains(types, s["type"].Text()):
		return o, devices.BadSetting("type", "%q is not a type that can be asked for: use one of %s", s["type"].Text(), strings.Join(types, ", "))
	case !known && o.rcode != noData:
		return o, devices.BadSetting("expected_rcode", "%q is not a code: use NOERROR, NODATA, NXDOMAIN, REFUSED, SERVFAIL or another one of DNS", o.rcode)
	case len(s["expected_answers"].Text()) > maxExpected:
		return o, devices.BadSetting("expected_answers", "it has more than %d bytes", maxExpected)
	}
	o.recordType = dns.StringToType[s["type"].Text()]
	var err error
	if o.endpoint, err = devices.ParseEndpoint("server", s["server"].Text(), port); err != nil {
		return o, err
	}
	if o.name, err = nameOf(s["name"].Text(), o.recordType); err != nil {
		return o, err
	}
	for line := range strings.Lines(s["expected_answers"].Text()) {
		if line = strings.TrimSpace(line); line != "" {
			o.expected = append(o.expected, normalize(o.recordType, line))
		}
	}
	switch {
	case o.exactly && len(o.expected) == 0:
		return o, devices.BadSetting("expected_answers", "it is empty, and answers_exactly is set")
	case len(o.expected) > 0 && o.rcode != "NOERROR":
		return o, devices.BadSetting("expected_answers", "there are none with %s", o.rcode)
	}
	o.verification, err = devices.NewVerification(s)
	return o, err
}

func nameOf(text string, kind uint16) (string, error) {
	if text == "" {
		return "", devices.BadSetting("name", "it is missing: give the name to ask for, or a dot for the root")
	}
	if at, err := netip.ParseAddr(text); err == nil && kind == dns.TypePTR {
		return dns.ReverseAddr(at.WithZone("").String())
	}
	if _, ok := dns.IsDomainName(text); !ok {
		return "", devices.BadSetting("name", "%q is not a name", text)
	}
	return dns.Fqdn(text), nil
}
