package http

import (
	"slices"

	"banyan/devices"
	"banyan/model"
)

// The driver's variables, by their index in the schema.
const (
	variableStatus = iota
	variableLatency
	variableDNSTime
	variableConnectTime
	variableTLSTime
	variableFirstByteTime
	variableBodyTime
	variableSize
	variableBodyComplete
	variableBodyMatches
	variableProtocol
	variableRedirects
	variableFinalURL
	variableServerAddress
	firstCertificate
)

// These follow the variables of the certificate.
var (
	variableUnreadable    = firstCertificate + len(devices.CertificateVariables())
	variableFirstExpiry   = variableUnreadable + 1
	variableRedirectHost  = variableFirstExpiry + len(devices.FirstExpiryVariables())
	variableDeadAddresses = variableRedirectHost + 1
)

// Limits of what is sent and read.
const (
	maxURL       = 8 << 10
	maxText      = 64 << 10 // limit for the headers, the request body and the expected text
	maxErrorText = 300
	maxRows      = 1000 // of one table
)

var schema = &model.Schema{
	Kind:        Kind,
	Description: "A web page or HTTP service to monitor.",
	Traits:      model.Traits{Tenants: model.Allowed, Summaries: []string{"unreadable"}, OptionalParts: true, Testable: true},
	Form: model.Form{
		{Setting: "url", Basic: true, Example: "https://www.example.org"},
		{Setting: "body_contains", Basic: true},
		{Setting: "body_excludes", Basic: true},
		{Setting: "poll_interval", Basic: true},
		{Setting: "method", Choices: []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}},
		{Setting: "body", Syntax: model.SyntaxLines},
		{Setting: "headers", Syntax: model.SyntaxLines},
		{Setting: "secret_headers", Syntax: model.SyntaxLines},
		{Setting: "max_body", Min: "0", Max: "4194304", Unit: "bytes"},
		{Setting: "max_redirects", Min: "0", Max: "20"},
		{Setting: "profile", Syntax: model.SyntaxProfile},
		devices.EncodingControl,
	},
	Settings: slices.Concat([]model.Setting{
		model.Option("url", model.DirectsSecrets, model.String(""), "URL to request, beginning with http:// or https://, without a user name or password."),
		model.Option("method", model.Plain, model.String("GET"), "HTTP method: GET, HEAD, POST, PUT, PATCH, DELETE or OPTIONS."),
		model.Option("body", model.Plain, model.String(""), "Request body, at most 64 KiB."),
		model.Option("headers", model.DirectsSecrets, model.String(""), "Request headers, one \"Name: value\" per line. Put headers with secrets in secret_headers."),
		model.SecretOption("secret_headers", "Header fields with secrets, such as \"Authorization: Bearer ...\", one in each line."),
		model.Option("username", model.Connects, model.String(""), "User name for basic or digest authentication; empty for none."),
		model.SecretOption("password", "Password for basic or digest authentication."),
		model.Option("expected_status", model.Plain, model.String("200-399"), "Accepted status codes, as comma-separated numbers and ranges like 200,204,300-399."),
		model.Option("body_contains", model.Plain, model.String(""), "Text that has to be in the body."),
		model.Option("body_pattern", model.Plain, model.String(""), "RE2 regular expression that has to match the body."),
		model.Option("body_excludes", model.Plain, model.String(""), "Text that must not be in the body, such as an error message."),
		model.Option("quote_errors", model.Risk, model.Bool(false), "Whether last_error, and so the alert, quotes the beginning of an error page. A device that sends credentials never does."),
		model.Option("max_body", model.Plain, model.Int64(1<<20), "Maximum number of body bytes to read, 0 to 4194304. The rest is ignored.").In("B"),
		model.Option("max_redirects", model.Plain, model.Int64(5), "Maximum number of redirects to follow, 0 to 20. With 0, the redirect itself is the response."),
		model.Option("http2", model.Connects, model.Bool(true), "Whether HTTP/2 is offered, over TLS."),
		model.Option("keep_alive", model.Plain, model.Bool(false), "Whether the connection is kept for the next poll, which then has no connect and TLS times of its own."),
		model.Option("proxy", model.DirectsSecrets, model.String(""), "Proxy URL, like http://proxy.example.org:3128. The word environment uses the node's proxy environment variables. Empty connects directly."),
		model.Option("proxy_username", model.Connects, model.String(""), "User name for the proxy; empty for none."),
		model.SecretOption("proxy_password", "Password for the proxy."),
	}, devices.CertificateSettings(), []model.Setting{
		model.Option(devices.SettingProfile, model.Plain, model.String(""), "Device profile, which maps a JSON body to points and tables; empty for none."),
		devices.EncodingSetting,
	}),
	Variables: slices.Concat([]model.Variable{
		variableStatus:        {Name: "status", Type: model.TypeInt64, Description: "HTTP status code of the final response."},
		variableLatency:       {Name: "latency", Type: model.TypeDuration, Description: "Total time until the body was read, including redirects."},
		variableDNSTime:       {Name: "dns_time", Type: model.TypeDuration, Description: "Time for resolving names; 0 for addresses."},
		variableConnectTime:   {Name: "connect_time", Type: model.TypeDuration, Description: "Time for connecting; 0 when a connection was kept."},
		variableTLSTime:       {Name: "tls_time", Type: model.TypeDuration, Description: "Time for TLS handshakes."},
		variableFirstByteTime: {Name: "first_byte_time", Type: model.TypeDuration, Description: "Time from sending the request to the first byte of the response."},
		variableBodyTime:      {Name: "body_time", Type: model.TypeDuration, Description: "Time from the first byte of the response until the body was read."},
		variableSize:          {Name: "size", Type: model.TypeInt64, Unit: "B", Description: "Number of body bytes read."},
		variableBodyComplete:  {Name: "body_complete", Type: model.TypeBool, Description: "Whether the whole body was read; false if it is longer than max_body."},
		variableBodyMatches:   {Name: "body_matches", Type: model.TypeBool, Description: "Whether the body is as expected."},
		variableProtocol:      {Name: "protocol", Type: model.TypeString, Description: "HTTP/1.1, HTTP/2.0 or another version that the server chose."},
		variableRedirects:     {Name: "redirects", Type: model.TypeInt64, Description: "How many redirects were followed."},
		variableFinalURL:      {Name: "final_url", Type: model.TypeString, Description: "URL of the final response, without its query string."},
		variableServerAddress: {Name: "server_address", Type: model.TypeString, Description: "The address and port that were connected to last; with a proxy, the proxy's."},
	}, devices.CertificateVariables(), []model.Variable{
		{Name: "unreadable", Type: model.TypeString, Description: "Points and tables of the profile that the last poll could not read, and why."},
	}, devices.FirstExpiryVariables(), []model.Variable{
		{Name: "redirect_host", Type: model.TypeString, Description: "The other host at which the redirects ended; empty if the site answered itself."},
		{Name: "dead_addresses", Type: model.TypeString, Description: "The addresses of its name that take no connections while another does."},
	}),
}
