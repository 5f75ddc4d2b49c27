package targets

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

var (
	targetSecrets = []string{"token", "password", devices.SettingClientKey}
	// credentials are the settings that only a trusted target gets.
	credentials = append([]string{"user", devices.SettingClientCertificate}, targetSecrets...)
)

func hasCredentials(s devices.Settings) bool {
	return slices.ContainsFunc(targetSecrets, func(name string) bool { return s[name].Text() != "" })
}

// checkCredentials demands credentials_for with any credentials. Otherwise whoever can write to the
// source would get them by listing a server of their own.
func checkCredentials(s devices.Settings) error {
	const hint = "write it like 10.0.0.0/8, *.example.com; or * to trust whatever the source lists"
	entries := controller.SplitList(s["credentials_for"].Text())
	if len(entries) == 0 && hasCredentials(s) {
		return invalid.Setting("credentials_for", hint, "it must say which hosts may get the credentials")
	}
	for _, entry := range entries {
		if _, err := netip.ParsePrefix(entry); err != nil && entry != "*" && devices.CheckHost("", strings.TrimPrefix(entry, "*.")) != nil {
			return invalid.Setting("credentials_for", hint, "%.80q is not a host, *.DOMAIN or a prefix", entry)
		}
	}
	return nil
}

// trusts reports whether a target gets the credentials. Hosts are compared as relabeling leaves them,
// without DNS, and __scheme__ cannot take credentials from HTTPS to HTTP.
func trusts(s devices.Settings, target string) bool {
	u, err := url.Parse(target)
	if err != nil || u.Scheme != "https" && u.Scheme != s["scheme"].Text() {
		return false
	}
	host := strings.ToLower(u.Hostname())
	address, notAddress := netip.ParseAddr(host)
	return slices.ContainsFunc(controller.SplitList(strings.ToLower(s["credentials_for"].Text())), func(entry string) bool {
		if prefix, err := netip.ParsePrefix(entry); err == nil {
			return prefix.Contains(address)
		}
		wildcardMatches := notAddress != nil && strings.HasPrefix(entry, "*.") && strings.HasSuffix(host, entry[1:])
		return entry == "*" || entry == host || wildcardMatches
	})
}

// redirects lists, for the secrets of the source and of the targets, the settings that decide who gets them.
var redirects = []struct{ secrets, by []string }{
	{[]string{"source_token", "source_password"}, []string{"url", "source_ca"}},
	{targetSecrets, []string{
		"url", "source_ca", "files", "credentials_for", "scheme", "metrics_path", "static_configs", "params", "relabel_configs",
		devices.SettingCA, devices.SettingServerName, devices.SettingInsecureSkipVerify, devices.SettingLegacyTLS,
	}},
}

// checkRedirect applies the same rule to a list as to devices: only an administrator at the node may
// send stored secrets elsewhere without entering them again.
func checkRedirect(p *controller.Proposal, stored devices.Settings) error {
	trusted := access.Question{Principal: p.By, Entity: access.Entity{Path: p.Path, Kind: Kind}, Need: model.RightAdminister, Acting: true}
	if p.At == nil || p.By.Link == "" && p.Rights.Decide(trusted).Allowed {
		return nil
	}
	for _, r := range redirects {
		moved := slices.IndexFunc(r.by, func(name string) bool { return !p.After(name).Equal(stored[name]) })
		kept := slices.DeleteFunc(slices.Clone(r.secrets), func(name string) bool {
			_, given := p.Given(name)
			return given || stored[name].Text() == ""
		})
		if moved >= 0 && len(kept) > 0 {
			return &model.Error{
				Kind: model.KindDenied, Name: r.by[moved], Remedy: "enter " + strings.Join(kept, ", ") + " again in the same request",
				Detail: "changing it would send the stored secrets to another destination, which only an administrator of its node may do",
			}
		}
	}
	return nil
}
