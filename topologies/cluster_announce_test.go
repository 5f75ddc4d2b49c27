package topologies

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

func TestHeavyClustersKeepAnAnnouncedAddress(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, `
network: announce
nodes: {hq: {members: 3}, berlin: {members: 3}}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/devices/**"], right: view}, mount: /berlin}
`)
	leader, members := c.whole("hq"), c.state.Nodes["hq"].processes()
	_, port, _ := net.SplitHostPort(members[(leader+1)%3].Links)
	name, links := net.JoinHostPort("localhost", port), model.MustPath("/links")
	listed := func(check, want string) {
		c.at("hq", "listing the peers", func(client *Client) error {
			got, err := callAPI(t.Context(), client, client.Tree.Call, &apiv1.CallRequest{Path: "/links", Function: "announced", Texts: map[string]string{"check": check}})
			if err == nil && !strings.Contains(got.String(), `"`+want+`"`) {
				err = fmt.Errorf("got %v, want %s", got, want)
			}
			return err
		})
	}

	c.at("hq", "announcing", func(client *Client) error { return client.set(t.Context(), links, "announce", model.String(name)) })
	listed("false", "learned")
	c.reads("berlin", "/links/hq:peer_members", containing(name+","+members[0].Links))

	// The next leader of hq knows what the site has learned, and so does the site's.
	c.kill("berlin", 0, 1, 2)
	c.kill("hq", leader)
	listed("false", "learned")
	c.whole("berlin")
	listed("true", "reachable")
}
