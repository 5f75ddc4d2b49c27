package alerting

import (
	"context"
	"net/http"

	"banyan/cmd/banyan/internal/cli"
	"banyan/proto/apiv1"
)

// noteHealth warns of problems that no open alert may show, since a node that cannot write cannot
// raise one. It prints nothing about what the user may not read.
func noteHealth(ctx context.Context, c *cli.Invocation, client *cli.Client, cannotWrite bool) {
	if cannotWrite {
		c.NoteProblem("the node cannot write, so new alerts are missing here", "run `banyan doctor`")
	}
	if reading, err := client.Trees.Get(client.Prove(ctx), &apiv1.GetRequest{Address: "/system:cluster_problem"}); err == nil {
		if problem := reading.GetValue().GetStringValue(); problem != "" {
			c.NoteProblem("the cluster is degraded ("+problem+")", "run `banyan cluster status`")
		}
	}
}

// failsHealthCheck reports whether the node fails its health check.
func failsHealthCheck(ctx context.Context, client *cli.Client) bool {
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, client.Target.URL+"/healthz", nil)
	if err != nil {
		return false
	}
	answer, err := client.HTTP.Do(q)
	if err != nil {
		return false
	}
	_ = answer.Body.Close() // the status says it all
	return answer.StatusCode == http.StatusServiceUnavailable
}
