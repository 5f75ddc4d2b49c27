package prometheus

import (
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/net/httpclient"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "prometheus"

// Limits of one device.
const (
	MaxSeries      = 20_000    // the highest value of max_series, and its default
	maxBody        = 64 << 20  // maximum size after decompression
	maxParts       = 1_000_000 // lines and labels of a scrape; each takes up to 350 bytes once parsed, however short it is
	maxFilterNames = 100
)

// Profiles is where the driver finds device profiles.
type Profiles interface {
	Profile(kind, name string) (*profiles.Profile, error)
}

// Driver is the driver.
type Driver struct {
	Profiles Profiles
}

var _ devices.Driver = Driver{}

// Schema declares what all such devices have.
func (Driver) Schema() *model.Schema { return schema }

// The driver's variables.
const (
	variableSeries = iota
	variableLeftOut
	variableBytes
	variableDuration
	variablesOwn
)

var schema = &model.Schema{
	Kind:        Kind,
	Description: "A Prometheus scrape target.",
	Traits:      model.Traits{Tenants: model.Allowed, Testable: true},
	Form: model.Form{
		{Setting: "url", Basic: true, Example: "http://web1.example.org:9100/metrics"},
		{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile},
		{Setting: "metric_relabel_configs", Syntax: model.SyntaxLines},
	},
	Settings: slices.Concat([]model.Setting{
		model.TextOption("url", model.DirectsSecrets, "URL of the metrics, like http://host:9100/metrics."),
		model.Option("profile", model.Plain, model.String(""), "Device profile, which maps metrics to points. Without one, each series becomes a context."),
		model.Option("metrics", model.Plain, model.String("*"), "Without a profile: comma-separated names of the metrics to show. * matches any text, and a leading ! excludes a name."),
		model.Option("max_series", model.Plain, model.Int64(MaxSeries),
			"Without a profile: maximum number of series, 1 to 20000. At 20000, those beyond 2000 are added only while the node has memory for them."),
		model.SecretOption("token", "Bearer token, if the target requires one."),
		model.Option("user", model.Connects, model.String(""), "User name for basic authentication."),
		model.SecretOption("password", "Password for basic authentication."),
		model.Option("ca", model.DirectsSecrets, model.String(""), "Trusted CA certificates for the server, as PEM text. Empty uses the system's CAs."),
		model.Option("server_name", model.DirectsSecrets, model.String(""), "Server name to verify in the certificate, if it differs from the host in url."),
		model.Option("honor_timestamps", model.Plain, model.Bool(true), "Whether a sample's own timestamp is its source time; false uses the time of the scrape, for targets with a wrong clock."),
		model.Option("job", model.Plain, model.String(""), "The label job of its series. Empty uses the device's name."),
		model.Option("instance", model.Plain, model.String(""), "The label instance of its series. Empty uses the host and port of url."),
		model.Option("labels", model.Plain, model.String(""), "More labels for its series: name=value pairs, separated by commas or line breaks, or a JSON object."),
		model.Option("honor_labels", model.Plain, model.Bool(false), "Whether a series' own label wins over job, instance and labels, as a Pushgateway needs. Otherwise it gets the prefix exported_."),
		model.Option("keep_series", model.Plain, model.Bool(false), "With a profile: whether each series also becomes a context, so that PromQL has it. metrics and max_series then apply."),
		model.Option("metric_relabel_configs", model.Plain, model.String(""), "Rules that drop, rename or relabel series before metrics and max_series apply: a YAML or JSON list, as in prometheus.yml."),
	}, devices.ClientTLSSettings()),
	Variables: []model.Variable{
		variableSeries:   {Name: "series", Type: model.TypeInt64, Description: "Number of series in the last scrape."},
		variableLeftOut:  {Name: "left_out", Type: model.TypeInt64, Description: "Series that are not shown because max_series is reached, and samples that were duplicates or did not fit their type."},
		variableBytes:    {Name: "scrape_bytes", Type: model.TypeInt64, Unit: "B", Description: "Uncompressed size of the last scrape."},
		variableDuration: {Name: "scrape_duration", Type: model.TypeDuration, Description: "How long the last scrape took."},
	},
}

// Open makes a device.
func (d Driver) Open(s devices.Settings) (devices.Device, error) {
	target, err := url.Parse(s["url"].Text())
	isHTTP := err == nil && (target.Scheme == "http" || target.Scheme == "https")
	if !isHTTP || target.Host == "" {
		return nil, devices.BadSetting("url", "write http://HOST:PORT/PATH or https://HOST:PORT/PATH")
	}
	if target.User != nil {
		return nil, devices.BadSetting("url", "user and password have settings of their own")
	}
	config, err := devices.ClientTLS(s, target.Hostname())
	if err != nil {
		return nil, err
	}
	dev := &device{
		url: target.String(), token: s["token"].Text(), user: s["user"].Text(), password: s["password"].Text(), shape: schema,
		accept: acceptText, honorTimestamps: s["honor_timestamps"].Bool(),
		client: httpclient.New(httpclient.Config{
			TLS: config, Proxy: httpclient.Direct, HTTP2: true, Redirect: followRedirect,
			KeepAlive: devices.MaxPollInterval, // the connection is kept from one scrape to the next
		}),
	}
	if dev.target, err = targetOf(s, target); err != nil {
		return nil, err
	}
	if name := s["profile"].Text(); name != "" {
		if err := d.profiled(dev, name); err != nil || !s["keep_series"].Bool() && !dev.points.plan.keepSeries {
			return dev, err
		}
	} else if dev.detection = newDetection(d.Profiles); dev.detection != nil {
		dev.shape = nil
	}
	return dev, dev.unprofiled(s)
}

func (d Driver) profiled(dev *device, name string) error {
	if d.Profiles == nil {
		return devices.BadSetting("profile", "this node has no profiles")
	}
	p, err := d.Profiles.Profile(Kind, name)
	if err != nil {
		return &model.Error{Kind: model.KindInvalid, Name: "profile", Err: err}
	}
	plan, ok := p.Driver.(*plan)
	if !ok {
		return devices.BadSetting("profile", "the profile %s was not made for this driver", name)
	}
	dev.shape = p.Schema(schema)
	dev.points = newProfiled(plan)
	dev.FixedChecks = p.Checks
	if plan.utf8 {
		dev.accept = acceptUTF8
	}
	return nil
}

func (d *device) unprofiled(s devices.Settings) error {
	limit := s["max_series"].Int64()
	if limit < 1 || limit > MaxSeries {
		return devices.BadSetting("max_series", "%d is outside of 1 to %d", limit, MaxSeries)
	}
	f, err := parseFilter(s["metrics"].Text())
	if err != nil {
		return err
	}
	if slices.ContainsFunc(f.include, func(p string) bool { return needsUTF8(wildcards.Replace(p)) }) {
		d.accept = acceptUTF8
	}
	d.series = newSeriesView(f, int(limit), d.target)
	if check := leftOutCheck(limit); !slices.ContainsFunc(d.FixedChecks, func(c profiles.DeviceCheck) bool { return c.Name == check.Name }) {
		d.FixedChecks = append(slices.Clip(d.FixedChecks), check)
	}
	return nil
}

// Checks lists the driver's own check.
func (Driver) Checks() []profiles.DeviceCheck { return []profiles.DeviceCheck{leftOutCheck(MaxSeries)} }

// leftOutCheck warns of a target that has more series than max_series. Its delay is longer than it takes
// to store a new target's series, which count as left out until then.
func leftOutCheck(limit int64) profiles.DeviceCheck {
	if limit == MaxSeries {
		limit = assuredSeries
	}
	return profiles.DeviceCheck{
		Name: "series-left-out", Variable: "left_out", Warning: profiles.Level{When: fmt.Sprintf("value > 0 && vars.series > %d", limit)},
		Delay: 10 * time.Minute, Live: true, Message: "{device}: {value} of {vars.series} series are left out",
		Description: "The target has more series than max_series or the node's memory allows, so queries and rules do not see them all. Raise that limit, or narrow metrics.",
	}
}

// wildcards turns a pattern of the filter into a name of the same character set.
var wildcards = strings.NewReplacer("*", "_", "?", "_", "[", "_", "]", "_", "^", "_", "-", "_")

// needsUTF8 reports whether a target sends a name only to scrapers that accept UTF-8 names.
func needsUTF8(name string) bool { return escaped(name) != name }

// filter chooses metrics by name.
type filter struct{ include, exclude []string }

func parseFilter(text string) (filter, error) {
	var f filter
	parts := strings.Split(text, ",")
	if len(parts) > maxFilterNames {
		return f, devices.BadSetting("metrics", "%d names are given, at most %d can be", len(parts), maxFilterNames)
	}
	for _, part := range parts {
		part = strings.TrimSpace(part)
		pattern, leave := strings.CutPrefix(part, "!")
		if _, err := path.Match(pattern, ""); err != nil || pattern == "" {
			return f, devices.BadSetting("metrics", "%.80q is neither a name nor a name with *", part)
		}
		if leave {
			f.exclude = append(f.exclude, pattern)
		} else {
			f.include = append(f.include, pattern)
		}
	}
	if len(f.include) == 0 {
		f.include = []string{"*"}
	}
	return f, nil
}

func (f *filter) includes(name string) bool {
	return matches(f.include, name) && !matches(f.exclude, name)
}

func matches(patterns []string, name string) bool {
	name = strings.ReplaceAll(name, "/", "\x00") // path.Match's * stops at a slash
	for _, p := range patterns {
		if ok, _ := path.Match(strings.ReplaceAll(p, "/", "\x00"), name); ok { // the error is ignored because the patterns were validated
			return true
		}
	}
	return false
}
