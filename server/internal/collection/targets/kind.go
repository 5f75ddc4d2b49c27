package targets

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"banyan/devices"
	"banyan/devices/prometheus"
	"banyan/internal/prometheus/promtargets"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// Kind is the kind of a list of targets.
const Kind = "prometheus-targets"

// States of a list.
const (
	stateOK         = "ok"
	stateIncomplete = "incomplete"
	stateFailing    = "failing"
)

// inherited are the settings of the driver that a list has too, and hands to its devices.
var inherited = slices.DeleteFunc(devices.Complete(prometheus.Driver{}.Schema()).Settings, func(s model.Setting) bool {
	return slices.Contains([]string{"url", "job", "instance", "labels", devices.SettingEnabled, devices.SettingParent}, s.Name) || devices.IsOfSuccession(s.Name)
})

var schema = model.Schema{
	Kind: Kind, Description: "Prometheus scrape targets from static lists, files or HTTP service discovery. Each becomes a device below it.",
	Traits: model.Traits{
		Status: model.ByServiceState, Sends: model.SendsNothing, Stops: "its targets are no longer monitored",
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed, Watches: true,
		Summaries: []string{"detail"}, Counts: func(kind *model.Schema) bool { return kind.Kind == prometheus.Kind },
	},
	Form: model.Form{
		{Setting: "static_configs", Basic: true, Syntax: model.SyntaxLines, Example: "- targets: [web1:9100, web2:9100]"},
		{Setting: "files", Basic: true},
		{Setting: "url", Basic: true, Syntax: model.SyntaxLines},
		{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile, Kinds: []string{"prometheus"}},
		{Setting: "refresh_interval", Min: "1s", Max: "24h"},
		{Setting: "scheme", Choices: []string{"http", "https"}},
		{Setting: "params", Syntax: model.SyntaxLines, Example: "module: [http_2xx]"},
		{Setting: "relabel_configs", Syntax: model.SyntaxLines, Example: "- {source_labels: [__address__], target_label: instance}"},
		{Setting: "metric_relabel_configs", Syntax: model.SyntaxLines},
		{Setting: "source_ca", Syntax: model.SyntaxLines},
		{Setting: "ca", Syntax: model.SyntaxLines},
		{Setting: "client_certificate", Syntax: model.SyntaxLines},
		{Setting: "client_key", Syntax: model.SyntaxLines},
	},
	Settings: slices.Concat([]model.Setting{
		model.Option("static_configs", model.Plain, model.String(""), "Fixed targets, as a YAML list like that of prometheus.yml."),
		model.Option("files", model.Plain, model.String(""), "Comma-separated absolute paths of .json, .yml or .yaml files. A * in a file name matches several.").AtItsNode(),
		model.Option("url", model.Connects, model.String(""), "The URL of an HTTP service discovery, or several, one on each line."),
		model.Option("refresh_interval", model.Plain, model.Duration(30*time.Second), "How often the files or the URL are read, 1s to 24h."),
		model.SecretOption("source_token", "Bearer token for url. A text with a space, like Token abc, is the whole Authorization header."),
		model.Option("source_user", model.Plain, model.String(""), "User name for basic authentication at url."),
		model.SecretOption("source_password", "Password for basic authentication at url."),
		model.Option("source_ca", model.Plain, model.String(""), "Trusted CA certificates for url, as PEM text. Empty uses the system's CAs."),
		model.Option("job", model.Plain, model.String(""), "The label job of targets that have none. Empty uses the name of this context."),
		model.Option("scheme", model.Connects, model.String("http"), "Scheme of targets without the label __scheme__: http or https.").WeakenedBy("http"),
		model.Option("metrics_path", model.Plain, model.String("/metrics"), "Path of targets without the label __metrics_path__."),
		model.Option("params", model.Plain, model.String(""), "URL parameters of each scrape, as a YAML mapping like that of prometheus.yml."),
		model.Option("relabel_configs", model.Plain, model.String(""), "Rules that rewrite or drop targets, as a YAML list like that of prometheus.yml."),
		model.Option("credentials_for", model.Plain, model.String(""), "Comma-separated hosts that get token, password and client_key: names, *.DOMAIN, addresses, prefixes like 10.0.0.0/8, or * for all.").WeakenedBy("*"),
	}, inherited, runas.Settings),
	Variables: []model.Variable{
		{Name: "state", Type: model.TypeString, Description: "ok; incomplete if some targets are not scraped as listed; failing if a source cannot be read, and no device is removed."},
		{Name: "detail", Type: model.TypeString, Description: "What is wrong."},
		{Name: "targets", Type: model.TypeInt64, Description: "Number of devices below it."},
		{Name: "last_read", Type: model.TypeTime, Description: "When the list was last read without an error."},
		{Name: "dropped", Type: model.TypeInt64, Description: "Number of targets that relabel_configs dropped when the list was last read."},
	},
	Functions: []model.Function{{Name: "refresh", Right: model.RightOperate, Idempotent: true, Description: "Reads the list now, and returns when the devices match it."}},
}

// Check validates a list, and makes whoever changes it its author.
func (m *module) Check(ctx context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if err := cmp.Or(runas.RefuseGiven(p), checkPlace(p)); err != nil {
		return err
	}
	stored, err := m.settingsOf(ctx, p.At)
	if err != nil {
		return err
	}
	s := maps.Clone(stored)
	for _, declared := range schema.Settings {
		if _, given := p.Given(declared.Name); given || !declared.Secret {
			s[declared.Name] = p.After(declared.Name)
		}
	}
	if err := cmp.Or(checkSource(s), checkJob(s), checkRedirect(p, stored), checkCredentials(s)); err != nil {
		return err
	}
	sample := devices.Settings{"url": model.String("https://target/")}
	for _, declared := range inherited {
		if v := s[declared.Name]; !v.IsNone() {
			sample[declared.Name] = v
		}
	}
	if err := m.CheckDevice(prometheus.Kind, sample); err != nil {
		return err
	}
	return runas.Sign(p)
}

// settingsOf returns all settings of a list, with defaults and secrets; for nil, none.
func (m *module) settingsOf(ctx context.Context, c *tree.Context) (s devices.Settings, err error) {
	s = devices.Settings{}
	for i := 0; c != nil && i < len(c.Schema.Settings) && err == nil; i++ {
		declared := &c.Schema.Settings[i]
		s[declared.Name] = c.Setting(i)
		if declared.Secret {
			s[declared.Name], err = m.Store.Secret(ctx, c.ID, declared.Name)
		}
	}
	return s, err
}

func checkPlace(p *controller.Proposal) error {
	if p.Op != controller.OpCreate {
		return nil
	}
	folder := controller.DevicesPath
	if tenant, inside := isolation.Above(p.Tree, p.Path); inside {
		folder, _ = tenant.Path.Join(folder) // three segments always fit
	}
	if !folder.Contains(p.Path.Parent()) {
		return model.Errorf(model.KindInvalid, "a %s must be below %s", Kind, folder)
	}
	lists := 0
	p.Tree.Walk(folder, nil, func(c *tree.Context) bool {
		if c.Schema.Kind == Kind && controller.Own(c) {
			lists++
		}
		return true
	})
	if lists >= promtargets.MaxJobs {
		return model.Errorf(model.KindExhausted, "%s has %d lists of targets, which is the limit", folder, lists)
	}
	return nil
}
