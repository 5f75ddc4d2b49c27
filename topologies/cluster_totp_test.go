package topologies

import (
	"os"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server"

	"github.com/pquerna/otp/totp"
)

func TestHeavyClusterKeepsTOTP(t *testing.T) {
	c := upClusters(t, "network: totp\nnodes:\n  hq: {members: 3}\n")
	raw, err := os.ReadFile(c.n.passwordFile("hq", server.AdminName))
	c.must(err)
	password, leader := strings.TrimSpace(string(raw)), c.whole("hq")
	var secret string
	var recovery []string
	c.at("hq", "turning TOTP on", func(client *Client) error {
		service := apiv1connect.NewTotpServiceClient(client.http, client.url)
		begun, err := callAPI(t.Context(), client, service.BeginTotp, &apiv1.BeginTotpRequest{Password: password})
		if err != nil {
			return err
		}
		secret = begun.GetSecret()
		code, _ := totp.GenerateCode(secret, time.Now())
		done, err := callAPI(t.Context(), client, service.ConfirmTotp, &apiv1.ConfirmTotpRequest{Code: code})
		recovery = done.GetRecoveryCodes()
		return err
	})
	expect := func(code string, accepted bool) {
		t.Helper()
		c.at("hq", "logging in", func(client *Client) error {
			_, err := callAPI(t.Context(), client, client.Session.Login, &apiv1.LoginRequest{Name: server.AdminName, Password: password, Code: code})
			if err != nil && model.KindOf(err) != model.KindUnauthenticated {
				return err
			}
			if (err == nil) != accepted {
				t.Errorf("with the code %q: %v", code, err)
			}
			return nil
		})
	}
	next, _ := totp.GenerateCode(secret, time.Now().Add(30*time.Second))
	expect(next, true)
	expect(recovery[0], true)
	c.kill("hq", leader)
	expect("", false)
	expect(next, false)
	expect(recovery[0], false)
	expect(recovery[1], true)
}
