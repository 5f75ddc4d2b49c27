package alerting

import (
	"context"
	"fmt"
	"strconv"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
)

// countWaitingProbes returns 0 for a user who may not approve probes. It asks
// for that right first, because a refused call would be audited.
func countWaitingProbes(ctx context.Context, client *cli.Client) int {
	who, err := client.Session.Who(client.Prove(ctx), &apiv1.WhoRequest{Address: "/links:approve"})
	if err != nil || !who.GetExplanation().GetAllowed() {
		return 0
	}

	answer, err := client.Call(ctx, model.Address{Path: cli.LinksPath, Name: "probes"}, cli.Named{})
	if err != nil {
		return 0
	}
	waiting, _ := strconv.Atoi(cli.Result(answer, "waiting")) // 0 if it is missing
	return waiting
}

// probeSections returns the line for `status`, if any probe is waiting.
func probeSections(waiting int) []*cli.Table {
	t := &cli.Table{}
	switch waiting {
	case 0:
		return nil
	case 1:
		t.Add("1 probe is waiting for approval; see `banyan probes`")
	default:
		t.Add(fmt.Sprintf("%d probes are waiting for approval; see `banyan probes`", waiting))
	}
	return []*cli.Table{t}
}
