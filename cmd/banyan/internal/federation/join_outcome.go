package federation

import (
	"context"
	"slices"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/pki"
	"banyan/proto/apiv1"
)

// How long join waits for a new link to come up, and for a renewed one, whose peer may be in a
// backoff of up to 10 s.
const (
	newLinkTimeout     = 5 * time.Second
	renewedLinkTimeout = 12 * time.Second
)

// noteLinkDown waits for a link to connect, and says why if it does not. The join has succeeded
// either way, so it returns no error.
func noteLinkDown(ctx context.Context, c *cli.Invocation, client *cli.Client, link string, timeout time.Duration) {
	path, err := cli.LinksPath.Child(link)
	if err != nil {
		return
	}
	ctx, stop := client.Within(ctx, timeout)
	defer stop()
	read := func(name string) (string, error) {
		address := model.Address{Path: path, Name: name}
		r, err := cli.Ask(ctx, client, "get", address, client.Trees.Get, &apiv1.GetRequest{Address: address.String()})
		return r.GetValue().GetStringValue(), err
	}

	for end := time.Now().Add(timeout); ; backoff.Sleep(ctx, 50*time.Millisecond) {
		state, err := read("state")
		if err != nil || slices.Contains([]string{"up", "idle"}, state) {
			return
		}
		detail, _ := read("detail") // the state says enough
		if strings.Contains(detail, pki.AwaitsApproval) {
			c.Note("This probe is waiting for approval. The link comes up after `banyan probes approve` at the other node.")
			return
		}
		if state == "disabled" || time.Now().After(end) {
			c.Note("The link is not up. It is %s: %s. `banyan explain link %s` says what to do.", cli.Clean(state), cli.Clean(cli.OrDash(detail)), cli.Clean(link))
			return
		}
	}
}
