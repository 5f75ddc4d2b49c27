package server

import (
	"strconv"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/isolation"
	"banyan/store"
)

// admitCommit refuses a commit that would exceed the limits on contexts or devices. It runs for
// every commit, and costs nothing if the commit creates no context.
func (n *Node) admitCommit(changes []store.Change) error {
	contexts, newDevices, ofTenant := 0, 0, false
	for _, change := range changes {
		if create, is := change.(store.Create); is && create.Schema != n.kinds[alerts.KindOpen].Schema.Hash { // alerts are never refused
			contexts++
			if _, inside := isolation.Above(n.tree, create.Path); inside {
				ofTenant = true
			}
			if n.deviceSchemas[create.Schema] {
				newDevices++
			}
		}
	}
	if contexts == 0 {
		return nil
	}
	err := n.checkLimits(contexts, newDevices)
	switch {
	case !ofTenant:
		return err
	case err != nil: // the totals would reveal something about other tenants
		return &model.Error{Kind: model.KindExhausted, Detail: "the node is full", Remedy: "the provider can raise limits in its configuration file"}
	}
	return n.tenants.Admit(changes, n.deviceSchemas)
}

func (n *Node) checkLimits(contexts, newDevices int) error {
	if have, _ := n.tree.Count(); have+contexts > n.cfg.Ceilings.Contexts {
		return limitReached("contexts", have, n.cfg.Ceilings.Contexts)
	}
	if newDevices > 0 {
		if have := n.devices.Count(); have+newDevices > n.cfg.Ceilings.Devices {
			return limitReached("devices", have, n.cfg.Ceilings.Devices)
		}
	}
	return nil
}

func limitReached(what string, have, limit int) error {
	return &model.Error{
		Kind: model.KindExhausted, Detail: "there are " + strconv.Itoa(have) + " " + what + ", and at most " + strconv.Itoa(limit) + " may be",
		Remedy: "remove some, or raise limits: " + what + " in the node's configuration file and start it again",
	}
}
