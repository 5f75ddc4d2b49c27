package topologies

import (
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

func TestHeavyClusterKeepsDisplays(t *testing.T) {
	needs.Time(t)
	c := upClusters(t, "network: displays\nnodes:\n  hq: {members: 3}\n")
	leader, tokens := c.whole("hq"), map[string]string{}
	for _, path := range []string{"/displays/kept", "/displays/revoked"} {
		c.at("hq", "adding a display", func(client *Client) error {
			_, err := callAPI(t.Context(), client, client.Tree.Create, &apiv1.CreateRequest{Path: path, Kind: "display", Texts: map[string]string{"paths": "/"}})
			if err != nil && model.KindOf(err) != model.KindExists {
				return err
			}
			issued, err := callAPI(t.Context(), client, client.Tree.Call, &apiv1.CallRequest{Path: path, Function: "issue"})
			if err == nil {
				tokens[path] = issued.GetResults()[0].GetValue().GetStringValue()
			}
			return err
		})
	}
	c.at("hq", "revoking", func(client *Client) error {
		_, err := callAPI(t.Context(), client, client.Tree.Call, &apiv1.CallRequest{Path: "/displays/revoked", Function: "revoke"})
		return err
	})
	c.kill("hq", leader)
	for path, token := range tokens {
		client := c.clientAt("hq", -1)
		client.token.Store(&token)
		c.until("asking the new leader", func() error {
			_, err := callAPI(t.Context(), client, client.Session.Who, &apiv1.WhoRequest{})
			if err != nil && model.KindOf(err) != model.KindUnauthenticated {
				return err
			}
			if (err == nil) != (path == "/displays/kept") {
				t.Errorf("%s: %v", path, err)
			}
			return nil
		})
		client.Close()
	}
}
