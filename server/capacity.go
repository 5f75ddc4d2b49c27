package server

import (
	"strconv"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/isolation"
	"banyan/store"
)

// room refuses a commit that would make more contexts or devices than there may be. It is asked for each commit, and costs nothing where none is made.
func (n *Node) room(changes []store.Change) error {
	contexts, machines, ofTenant := 0, 0, false
	for _, change := range changes {
		if create, is := change.(store.Create); is && create.Schema != n.kinds[alerts.KindOpen].Schema.Hash { // alerts are never refused
			contexts++
			if _, inside := isolation.Above(n.tree, create.Path); inside {
				ofTenant = true
			}
			if n.deviceSchemas[create.Schema] {
				machines++
			}
		}
	}
	if contexts == 0 {
		return nil
	}
	err := n.belowCeilings(contexts, machines)
	switch {
	case !ofTenant:
		return err
	case err != nil: // its figures would tell of other tenants
		return &model.Error{Kind: model.KindExhausted, Detail: "the node is full", Remedy: "the provider can raise limits in its configuration file"}
	}
	return n.tenants.Admit(changes, n.deviceSchemas)
}

func (n *Node) belowCeilings(contexts, machines int) error {
	if have, _ := n.tree.Count(); have+contexts > n.cfg.Ceilings.Contexts {
		return reached("contexts", have, n.cfg.Ceilings.Contexts)
	}
	if machines > 0 {
		if have := n.devices.Count(); have+machines > n.cfg.Ceilings.Devices {
			return reached("devices", have, n.cfg.Ceilings.Devices)
		}
	}
	return nil
}

func reached(what string, have, most int) error {
	return &model.Error{
		Kind: model.KindExhausted, Detail: "there are " + strconv.Itoa(have) + " " + what + ", and at most " + strconv.Itoa(most) + " may be",
		Remedy: "remove some, or raise limits: " + what + " in the node's configuration file and start it again",
	}
}
