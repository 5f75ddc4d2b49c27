package pki

import (
	"testing"
	"time"

	"banyan/model"
)

func TestTokenCarriesAsks(t *testing.T) {
	for asks, valid := range map[Asks]bool{
		{}:                       true,
		{Right: model.RightView}: true,
		{Right: model.RightConfigure, Secrets: true, Support: true, Tunnels: "192.0.2.0/24:22"}: true,
		{Secrets: true}: false,
		{Right: model.RightOperate, Support: true}:        false,
		{Right: model.RightConfigure, Tunnels: "\x1b[2J"}: false,
	} {
		token, err := NewReusableToken(model.NodeID{1}, []string{"192.0.2.1:7443"}, asks, time.Now(), time.Hour)
		if (err == nil) != valid {
			t.Fatalf("%+v: %v", asks, err)
		}
		if !valid {
			continue
		}
		if parsed, err := ParseToken(token.Reveal()); err != nil || parsed.Asks != asks {
			t.Errorf("%+v came back as %+v: %v", asks, parsed.Asks, err)
		}
	}
}
