package contexts

import (
	"context"
	"fmt"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
)

// channelsInUse returns warnings about the routes and heartbeats that would lose a channel if path were
// removed. It skips what it cannot read, since the node raises an alert for such a route anyway.
func channelsInUse(ctx context.Context, client *cli.Client, path model.Path, below bool) (warnings []string) {
	if !strings.Contains(path.String()+"/", "/channels/") {
		return nil
	}
	address := model.Address{Path: path, Name: "used_by"}
	got, err := cli.Ask(ctx, client, "get", address, client.Trees.Get, &apiv1.GetRequest{Address: address.String()})
	if users := got.GetValue().GetStringValue(); err == nil && users != "" {
		warnings = append(warnings, fmt.Sprintf("%s is still named by %s; nothing is delivered there until you change that or create the channel again", path, users))
	}
	for after, more := "", below; more; {
		page, _ := cli.Ask(ctx, client, "list", model.Address{Path: path}, client.Trees.List, &apiv1.ListRequest{Path: path.String(), After: after})
		more = page.GetMore() && len(page.GetEntries()) > 0
		for _, entry := range page.GetEntries() {
			child, err := model.ParsePath(entry.GetPath())
			if err != nil {
				return warnings
			}
			after = child.Base()
			warnings = append(warnings, channelsInUse(ctx, client, child, entry.GetParent())...)
		}
	}
	return warnings
}
