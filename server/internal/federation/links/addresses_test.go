package links

import (
	"testing"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

func TestAddAddresses(t *testing.T) {
	schema := &model.Schema{Settings: []model.Setting{{Name: SettingAddresses, Type: model.TypeString}}}
	for _, c := range []struct{ own, reached, offered, want string }{
		{"a:1,b:1", "b:1", "c:1,b:1", "a:1,b:1"},
		{"a:1", "c:1", "b:1,c:1", "c:1,a:1,b:1"},
		{"a:1", "", "b:1,a:1", "a:1,b:1"},
		{"", "", "b:1", "b:1"},
		{"a:1,a:2,a:3,a:4,a:5,a:6,a:7,a:8", "", "b:1,b:2", "a:1,a:2,a:3,a:4,b:1,b:2,a:5,a:6"},
		{"a:1", "b:8", "b:1,b:2,b:3,b:4,b:5,b:6,b:7,b:8", "b:8,a:1,b:1,b:2,b:3,b:4,b:5,b:6"},
	} {
		link := &tree.Context{Schema: schema, Settings: []model.Value{model.String(c.own)}}
		if got := AddAddresses(link, c.reached, controller.SplitList(c.offered)).Value.Text(); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestAddressesFromABrowser(t *testing.T) {
	for text, want := range map[string]string{
		"https://hq.example.org/#/network":            "hq.example.org:443",
		"https://hq.example.org./":                    "hq.example.org:443",
		"https://münchen.example.org:8443":            "xn--mnchen-3ya.example.org:8443",
		"https://[2001:db8::1]/banyan/?a=b#/":         "[2001:db8::1]:443/banyan",
		"https://hq.example.org/it/noc%20/index.html": "hq.example.org:443/it/noc%20",
		"hq.example.org:443/banyan":                   "hq.example.org:443/banyan",
	} {
		if got := SplitAddresses(text); got[0] != want || CheckAddresses(text) != nil {
			t.Errorf("%s gives %s, %v", text, got, CheckAddresses(text))
		}
	}
	for _, text := range []string{
		"http://hq.example.org", "https://hq.example.org/a;b", "hq.example.org/banyan", "hq:443/a b", "hq:443/",
		"hq:443/a/../b", "hq:443/%2e%2e", "hq:443/restart%3F", "hq:443/a%0d%0a", "hq:443/a%253F", "hq:443//a", "hq:443/a%",
	} {
		if CheckAddresses(text) == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}
