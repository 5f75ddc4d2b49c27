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
	return slices.Contains([]string{"url", "job", "instance", "labels", devices.SettingEnabled, devices.SettingParent}, s.Name)
})

func text(name string, means model.Meaning, defaultValue, description string) model.Setting {
	return model.Setting{Name: name, Means: means, Type: model.TypeString, Default: model.String(defaultValue), Right: model.RightConfigure, Description: description}
}

var schema = model.Schema{
	Kind: Kind, Description: "Prometheus scrape targets from static lists, files or HTTP service discovery. Each becomes a device below it.",
	Traits: model.Traits{
		Status: model.ByServiceState, Sends: model.SendsNothing, Stops: "its targets are no longer monitored",
		Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed,
		Summaries: []string{"detail"}, Counts: func(kind string) bool { return kind == prometheus.Kind },
	},
	Form: form,
	Settings: slices.Concat([]model.Setting{
		text("static_configs", model.Plain, "", "Fixed targets, as a YAML list like that of prometheus.yml."),
		{Name: "files", Means: model.Plain, Type: model.TypeString, Default: model.String(""), Right: model.RightAdminister, Local: true,
			Description: "Comma-separated absolute paths of .json, .yml or .yaml files. A * in a file name matches several."},
		text("url", model.Connects, "", "The URL of an HTTP service discovery, or several, one on each line."),
		{Name: "refresh_interval", Means: model.Plain, Type: model.TypeDuration, Default: model.Duration(30 * time.Second), Right: model.RightConfigure,
			Description: "How often the files or the URL are read, 1s to 24h."},
		{Name: "source_token", Type: model.TypeString, Secret: true, Right: model.RightConfigure,
			Description: "Bearer token for url. A text with a space, like Token abc, is the whole Authorization header."},
		text("source_user", model.Plain, "", "User name for basic authentication at url."),
		{Name: "source_password", Type: model.TypeString, Secret: true, Right: model.RightConfigure, Description: "Password for basic authentication at url."},
		text("source_ca", model.Plain, "", "Trusted CA certificates for url, as PEM text. Empty uses the system's CAs."),
		text("job", model.Plain, "", "The label job of targets that have none. Empty uses the name of this context."),
		text("scheme", model.Connects, "http", "Scheme of targets without the label __scheme__: http or https.").WeakenedBy("http"),
		text("metrics_path", model.Plain, "/metrics", "Path of targets without the label __metrics_path__."),
		text("params", model.Plain, "", "URL parameters of each scrape, as a YAML mapping like that of prometheus.yml."),
		text("relabel_configs", model.Plain, "", "Rules that rewrite or drop targets, as a YAML list like that of prometheus.yml."),
		text("credentials_for", model.Plain, "", "Comma-separated hosts that get token, password and client_key: names, *.DOMAIN, addresses, prefixes like 10.0.0.0/8, or * for all.").WeakenedBy("*"),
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
