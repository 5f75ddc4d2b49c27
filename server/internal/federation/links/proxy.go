package links

import (
	"context"
	"slices"

	"banyan/model"
	"banyan/peering"
	"banyan/peering/dialing"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// A link's proxy settings. The invite and join functions have parameters of the same names.
const (
	SettingProxy         = "proxy"
	SettingProxyUser     = "proxy_user"
	settingProxyPassword = "proxy_password"
)

var ProxySettings = []model.Setting{
	model.TextOption(SettingProxy, model.Plain,
		"Proxy for outgoing connections: http://HOST:PORT, https://HOST:PORT or none. If empty, HTTPS_PROXY and NO_PROXY from the node's environment apply.").ForAdministrators(),
	model.TextOption(SettingProxyUser, model.Plain, "User name for the proxy, if it requires one.").ForAdministrators(),
	model.SecretOption(settingProxyPassword, "Password for the proxy.").ForAdministrators(),
}

var ProxyParameters = []model.Field{
	{Name: SettingProxy, Type: model.TypeString, Optional: true, Description: "Proxy to use if this node dials: http://HOST:PORT, https://HOST:PORT or none."},
	{Name: SettingProxyUser, Type: model.TypeString, Optional: true, Description: "User name for the proxy."},
	{Name: settingProxyPassword, Type: model.TypeString, Optional: true, Secret: true, Description: "Password for the proxy."},
}

// dialer returns the dialer for outgoing link connections.
func (l *Links) dialer() peering.Dialer {
	if l.Config.Options.Dial != nil {
		return peering.DialEach(l.Config.Options.Dial)
	}
	if why := dialing.IgnoredProxy(); why != "" {
		l.Log.Warn("links are dialled without the environment's proxy", "reason", why)
	}
	return dialing.New(l.Config.Options.Dialling)
}

// CheckProxy validates proxy settings. A user may remain set while the proxy is "none".
func CheckProxy(url, user string) error {
	if err := dialing.CheckProxy(url); err != nil {
		return err
	}
	return dialing.CheckUser(user)
}

// ProxyGiven returns the proxy in a call's arguments, and the corresponding settings.
func ProxyGiven(g controller.Arguments) (peering.Proxy, []store.Setting, error) {
	p := peering.Proxy{URL: g.Text(SettingProxy, ""), User: g.Text(SettingProxyUser, ""), Password: g[settingProxyPassword].Text()}
	if err := CheckProxy(p.URL, p.User); err != nil {
		return p, nil, err
	}
	if p.User != "" && (p.URL == "" || p.URL == dialing.None) {
		return p, nil, &model.Error{Kind: model.KindInvalid, Detail: "proxy_user requires a proxy", Remedy: "give proxy as well"}
	}
	if p.Password != "" && p.User == "" {
		return p, nil, model.Errorf(model.KindInvalid, "proxy_password requires proxy_user")
	}
	var settings []store.Setting
	for name, text := range map[string]string{SettingProxy: p.URL, SettingProxyUser: p.User, settingProxyPassword: p.Password} {
		if text != "" {
			settings = append(settings, store.Setting{Name: name, Value: model.String(text)})
		}
	}
	return p, settings, nil
}

// ProxyOf returns a link's proxy, including its password.
func (l *Links) ProxyOf(ctx context.Context, c *tree.Context) peering.Proxy {
	p := peering.Proxy{URL: c.SettingNamed(SettingProxy).Text(), User: c.SettingNamed(SettingProxyUser).Text()}
	if p.User == "" {
		return p
	}
	word, err := l.Store.Secret(ctx, c.ID, settingProxyPassword)
	if err != nil {
		l.Log.Error("the password for a link's proxy cannot be read", "link", c.Path.Base(), "error", err)
	}
	p.Password = word.Text()
	return p
}

// ReplaceProxy completes the settings from ProxyGiven so that they replace a link's proxy. The
// credentials for the former proxy must not go to the new one.
func ReplaceProxy(given []store.Setting) []store.Setting {
	if len(given) == 0 {
		return nil
	}
	for _, s := range ProxySettings {
		if !slices.ContainsFunc(given, func(other store.Setting) bool { return other.Name == s.Name }) {
			given = append(given, store.Setting{Name: s.Name})
		}
	}
	return given
}
