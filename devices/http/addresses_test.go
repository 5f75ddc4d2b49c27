package http

import (
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"testing"

	"banyan/internal/net/egress"
	"banyan/internal/net/httpclient"
)

func TestAddressThatRefusesBesideOneThatWorksIsDead(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	works := netip.MustParseAddrPort(l.Addr().String())
	at := func(ip string) netip.AddrPort { return netip.AddrPortFrom(netip.MustParseAddr(ip), works.Port()) }
	refuses := at("127.0.0.2")

	for name, c := range map[string]struct {
		addresses []netip.AddrPort
		dead      []string
	}{
		"first":              {[]netip.AddrPort{refuses, works}, []string{refuses.String()}},
		"second":             {[]netip.AddrPort{works, refuses}, []string{refuses.String()}},
		"another IP version": {[]netip.AddrPort{at("::1"), works}, nil},
		"none works":         {[]netip.AddrPort{refuses, at("127.0.0.3")}, nil},
	} {
		if got := deadAmong(t.Context(), c.addresses); !slices.Equal(got, c.dead) {
			t.Errorf("%s: %v are dead, want %v", name, got, c.dead)
		}
	}
}

func TestAddressOutsideTheAllowListIsNotProbed(t *testing.T) {
	list, err := egress.Parse("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	for endpoint, want := range map[string]int{"127.0.0.1:80": 1, "127.0.0.2:80": 0} {
		if got, err := lookUp(egress.With(t.Context(), list), endpoint); len(got) != want || err != nil {
			t.Errorf("%s: got %v, %v", endpoint, got, err)
		}
	}
}

func TestSiteBehindAProxyIsNotProbed(t *testing.T) {
	request := &http.Request{URL: &url.URL{Scheme: "https", Host: "shop.test"}}
	for want, proxy := range []httpclient.Proxy{http.ProxyURL(&url.URL{Host: "proxy.test"}), httpclient.Direct} {
		x := exchange{device: &device{options: options{proxy: proxy}}}
		x.noteName(request)
		if len(x.names) != want {
			t.Errorf("the names are %v, want %d", x.names, want)
		}
	}
}
