package contexts

import (
	"context"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
)

// warnOfRoute prints what is wrong with a route that has just been saved. It prints nothing if the
// path is not a route.
func warnOfRoute(ctx context.Context, c *cli.Invocation, client *cli.Client, path model.Path) {
	if !strings.Contains(path.String(), "/routes/") {
		return
	}
	got, err := client.Describe(ctx, path)
	if err != nil || got.GetKind() != "route" {
		return
	}

	address := model.Address{Path: path, Name: "check"}
	answer, err := cli.Ask(ctx, client, "call", address, client.Trees.Call, &apiv1.CallRequest{Path: path.String(), Function: address.Name})
	if err != nil {
		return
	}
	for _, result := range answer.GetResults() {
		if detail := result.GetValue().GetStringValue(); result.GetName() == "detail" && detail != "" {
			c.Note("warning: %s: %s", path, cli.Clean(detail))
		}
	}
}
