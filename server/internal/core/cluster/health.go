package cluster

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"banyan/failover"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// Variables declares the cluster's variables of /system. The built-in alerts cluster-degraded and
// cluster-diverged watch them.
var Variables = []model.Variable{{
	Name: variableProblem, Type: model.TypeString,
	Description: "Which members of the cluster are down, and whether its fault tolerance is lost. Empty if all is well, and on a single node.",
}, {
	Name: variableDiverged, Type: model.TypeString,
	Description: "Which members of the cluster hold other data than the rest, and what to do. Empty if none does, and on a single node.",
}}

const (
	variableProblem  = "cluster_problem"
	variableDiverged = "cluster_diverged"
	watchEvery       = time.Second
)

// OnlyPaths is the prefix of a cluster_problem that consists only of missing network paths.
// Alerting uses it to recognize a problem for which older releases raised no alert.
const OnlyPaths = "network paths are missing: "

// problemsOf describes all problems of a cluster, and separately the members whose data has
// diverged. Each text is empty if there are none.
func problemsOf(members []failover.MemberStatus) (all, diverged string) {
	var problems, differing []string
	paths := 0
	for _, m := range members {
		problem, next := m.Problem()
		if problem == "" {
			continue
		}
		problems = append(problems, problem)
		if m.LacksOnlyPaths() {
			paths++
		}
		if m.State == failover.StateDiverged || m.State == failover.StateDisputed {
			differing = append(differing, problem+" ("+next+")")
		}
	}

	if paths > 0 && paths == len(problems) {
		problems[0] = OnlyPaths + problems[0]
	}
	if problem := toleranceProblem(members); problem != "" {
		problems = append(problems, problem)
	}
	return strings.Join(problems, "; "), strings.Join(differing, "; ")
}

// toleranceProblem describes a loss of fault tolerance, or returns "".
func toleranceProblem(members []failover.MemberStatus) string {
	voters := 0
	for _, m := range members {
		if m.Voter {
			voters++
		}
	}
	lacksPaths := slices.ContainsFunc(members, func(m failover.MemberStatus) bool { return len(m.Unreachable) > 0 })
	switch tolerance := failover.Tolerance(members); {
	case tolerance < 0:
		return "no majority of the voters is working, so nothing can be written"
	case tolerance == 0 && voters > 1 && lacksPaths: // it depends on which one
		return "the cluster may stop if a voter fails"
	case tolerance == 0 && voters > 1: // one voter is a deliberate choice: a server with a standby
		return "the cluster stops if another voter fails"
	}
	return ""
}

// watch publishes the cluster's health until ctx ends.
func (c *Cluster) watch(ctx context.Context) error {
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	for published := ""; ; {
		changed := c.cfg.Term.Changed()
		if err := errors.Join(c.storeHosts(ctx), c.cfg.HostsChanged(ctx)); err != nil && ctx.Err() == nil {
			c.cfg.Log.Warn("the API's certificate does not name every member", "error", err)
		}
		c.announce()
		problem, diverged := problemsOf(c.cfg.Term.Health())
		c.publish(problem, diverged)
		if problem != published {
			c.cfg.Log.Warn("the cluster's health changed", "problem", cmp.Or(problem, "none"))
			published = problem
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		case <-changed:
		}
	}
}

// announce notifies peers when a member was added. That costs each peer a reconnection, so a
// removal is only announced with the next addition.
func (c *Cluster) announce() {
	addresses := leadership{c.cfg.Term}.LinkAddresses()
	if slices.ContainsFunc(addresses, func(address string) bool { return !slices.Contains(c.announced, address) }) {
		c.cfg.Announce()
	}
	c.announced = addresses
}

func (c *Cluster) publish(problem, diverged string) {
	system, there := c.cfg.Tree.Lookup(controller.SystemPath)
	if !there {
		return
	}
	var batch tree.Batch
	for name, text := range map[string]string{variableProblem: problem, variableDiverged: diverged} {
		if at := system.Schema.VariableIndex(name); at >= 0 {
			batch.Add(system.Slots.First+tree.Slot(at), model.Sample{Value: model.String(text), Source: model.TimeOf(c.cfg.Now())})
		}
	}
	c.cfg.Tree.Publish(&batch)
}
