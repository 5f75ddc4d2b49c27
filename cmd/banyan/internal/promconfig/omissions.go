package promconfig

// omission says why a key of Prometheus is not converted, or what to do instead.
type omission struct {
	reason    string
	harmless  string // a value that needs no report, since a node behaves that way anyway
	essential bool   // without it the job would be scraped wrongly or less securely, so it is refused
}

// omissions maps Prometheus keys to their omission. A map key may list several, separated by spaces.
type omissions map[string]omission

var serverKeys = omissions{
	"alerting":        {reason: "create a channel of the kind alertmanager, and a route to it"},
	"remote_write":    {reason: "create a context of the kind remote-write for each URL"},
	"remote_read":     {reason: "a node queries its own history and that of its mounted sites"},
	"storage":         {reason: "a node has its own settings for history"},
	"otlp":            {reason: "a context of the kind metrics-receiver takes OTLP"},
	"runtime tracing": {reason: "it configures the Prometheus process"},
}

var globalKeys = omissions{
	"external_labels":   {reason: "give the site these tags, or add the labels in relabel_configs"},
	"rule_query_offset": {reason: "set query_offset in each group of rules"},
	"query_log_file query_max_series query_max_samples_read query_max_duration": {reason: "queries have fixed limits, and no log"},
}

// scrapeKeys may be global or in a job.
var scrapeKeys = omissions{
	"sample_limit": {harmless: "0", reason: "max_series limits a target's series, and does not fail its scrape"},
	"body_size_limit target_limit label_limit label_name_length_limit label_value_length_limit": {harmless: "0", reason: "a node has fixed limits"},
	"keep_dropped_targets":                                       {reason: "dropped targets are only counted"},
	"scrape_protocols fallback_scrape_protocol":                  {reason: "a node asks for text, and reads whichever format it gets"},
	"scrape_failure_log_file":                                    {reason: "each device has last_error, and events for its state"},
	"extra_scrape_metrics":                                       {harmless: "false", reason: "each device has scrape_bytes"},
	"metric_name_validation_scheme metric_name_escaping_scheme":  {reason: "a node asks for names with underscores"},
	"always_scrape_classic_histograms scrape_classic_histograms": {harmless: "true", reason: "classic histograms are always stored"},
	"scrape_native_histograms convert_classic_histograms_to_nhcb native_histogram_bucket_limit native_histogram_min_bucket_factor": {
		harmless: "false", reason: "native histograms are not scraped",
	},
}

var jobKeys = omissions{
	"enable_compression":         {harmless: "true", reason: "gzip is always accepted"},
	"track_timestamps_staleness": {harmless: "true", reason: "a node always tracks it"},
}

// clientKeys may be in a job or in an HTTP service discovery.
var clientKeys = omissions{
	"oauth2":                        {essential: true, reason: "use a bearer token, basic authentication or a client certificate"},
	"http_headers":                  {essential: true, reason: "remove it if the server does not need them"},
	"proxy_url":                     {essential: true, reason: "remove it, and apply the job at a node that reaches the targets"},
	"proxy_from_environment":        {essential: true, harmless: "false", reason: "remove it, and apply the job at a node that reaches the targets"},
	"no_proxy proxy_connect_header": {reason: "no proxy is used"},
	"follow_redirects":              {reason: "a scrape follows redirects within its server, and a service discovery none"},
	"enable_http2":                  {harmless: "true", reason: "the version of HTTP is negotiated"},
}

var referenceKeys = omissions{
	"username_ref password_ref credentials_ref ca_ref cert_ref key_ref": {essential: true, reason: "give the value or a file"},
}

var tlsKeys = omissions{
	"min_version": {harmless: "TLS12", reason: "a node accepts TLS 1.2 and 1.3, and older versions with legacy_tls"},
	"max_version": {harmless: "TLS13", reason: "a node offers TLS 1.3"},
}

var discoveryTLSKeys = omissions{
	"cert cert_file key key_file server_name": {essential: true, reason: "a service discovery takes only a CA"},
	"insecure_skip_verify":                    {essential: true, harmless: "false", reason: "give the service discovery's ca_file"},
}
