package main

import (
	"context"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"
)

// warnOfRoute says what is wrong with a route that has just been saved. It only warns, so it is silent
// if the path is no route, or if the owner is too old to tell.
func (c *cli) warnOfRoute(ctx context.Context, at *client, path model.Path) {
	if !strings.Contains(path.String(), "/routes/") {
		return
	}
	got, err := at.describe(ctx, path)
	if err != nil || got.GetKind() != "route" {
		return
	}

	address := model.Address{Path: path, Name: "check"}
	answer, err := ask(ctx, at, "call", address, at.trees.Call, &apiv1.CallRequest{Path: path.String(), Function: address.Name})
	if err != nil {
		return
	}
	for _, result := range answer.GetResults() {
		if detail := result.GetValue().GetStringValue(); result.GetName() == "detail" && detail != "" {
			c.note("warning: %s: %s", path, clean(detail))
		}
	}
}
