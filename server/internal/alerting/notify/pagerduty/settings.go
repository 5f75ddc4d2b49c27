// Package pagerduty polls PagerDuty for acknowledgements, and acknowledges the alerts that they are
// about. It does not send events: the webhook preset does.
package pagerduty

import (
	"slices"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/net/httpclient"
	"banyan/model"
	"banyan/server/internal/alerting/notify/transport"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/jsonapi"
	"banyan/server/internal/core/runas"
)

// SettingURL turns polling on.
const SettingURL = "api_url"

const (
	settingToken    = "api_token"
	settingInterval = "api_interval"

	variableProblem = "api_problem"
)

// Extend adds the settings and the variable of polling to the schema of webhooks.
func Extend(s model.Schema) model.Schema {
	s.Settings = slices.Concat(s.Settings, []model.Setting{
		model.TextOption(SettingURL, model.HoldsAddress, "The REST API from which acknowledgements are read back, like https://api.pagerduty.com (pagerduty).").ForAdministrators(),
		model.SecretOption(settingToken, "A read-only key of that API. Alerts are acknowledged with the rights of whoever sets it (pagerduty).").ForAdministrators(),
		model.Option(settingInterval, model.Plain, model.Duration(30*time.Second), "How often acknowledgements are read, 1s to 1h (pagerduty)."),
	}, runas.Settings)
	s.Variables = slices.Concat(s.Variables, []model.Variable{
		{Name: variableProblem, Type: model.TypeString, Description: "Why acknowledgements do not come back from PagerDuty; otherwise empty."},
	})
	return s
}

// Check validates a proposed channel, whose settings get returns with their secrets. Whoever decides
// where acknowledgements come from becomes the author.
func Check(p *controller.Proposal, get func(string) model.Value) error {
	isPagerDuty := get(transport.SettingPreset).Text() == transport.PresetPagerDuty
	if wanted := get(SettingURL).Text() != "" || isPagerDuty && get(settingToken).Text() != ""; !wanted {
		return nil
	}
	if !isPagerDuty {
		return invalid.Setting(SettingURL, "leave it empty", "it applies only to the preset pagerduty")
	}
	if _, inside := isolation.Above(p.Tree, p.Path); inside {
		return invalid.Setting(SettingURL, "leave it empty", "a tenant's channel cannot read acknowledgements back")
	}
	if _, err := newClient(get); err != nil {
		return err
	}

	deciding := []string{SettingURL, settingToken, transport.SettingCA}
	if slices.ContainsFunc(p.Settings, func(a model.Argument) bool { return slices.Contains(deciding, a.Name) }) {
		return runas.Sign(p)
	}
	return nil
}

// newClient accepts an address without a token, so that the two can be set one after the other.
func newClient(get func(string) model.Value) (*client, error) {
	if get(SettingURL).Text() == "" {
		return nil, invalid.Setting(SettingURL, "use https://api.pagerduty.com or https://api.eu.pagerduty.com", "%s needs it", settingToken)
	}
	if interval := get(settingInterval).Duration(); interval < time.Second || interval > time.Hour {
		return nil, invalid.Setting(settingInterval, "use 1s to 1h", "%s is out of range", interval)
	}
	url, err := jsonapi.BaseURL(SettingURL, get(SettingURL).Text())
	if err != nil {
		return nil, err
	}
	tls, err := httpclient.TLS{CA: get(transport.SettingCA).Text()}.Config()
	if err != nil {
		return nil, err
	}

	api := &jsonapi.Client{URL: url, HTTP: httpclient.New(httpclient.Config{TLS: tls, Timeout: get(transport.SettingTimeout).Duration()})}
	if err := api.UseToken("Authorization", "Token token=", get(settingToken).Text()); err != nil {
		return nil, invalid.In(settingToken, err)
	}
	api.Header.Set("Accept", "application/vnd.pagerduty+json;version=2")
	return &client{api: api, known: map[string]map[string][]acknowledgement{}}, nil
}
