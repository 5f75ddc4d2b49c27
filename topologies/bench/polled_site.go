package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"banyan/proto/apiv1"
	"banyan/topologies/internal/refsite"
)

const switchPorts = 48

// poll makes a node poll all devices of a site.
func (n *node) poll(ctx context.Context, site *refsite.Site, every time.Duration) error {
	var edits []*apiv1.Edit
	for _, d := range site.Devices() {
		edits = append(edits, createEdit("/devices/"+d.Name, "snmp", map[string]string{"address": d.Address(), "poll_interval": every.String()}))
	}
	_, err := n.trees.Apply(ctx, &apiv1.ApplyRequest{Edits: edits})
	return err
}

// portCount is how many ports a node lists, and how many of them lack current rates.
type portCount struct {
	Total      int
	NotCurrent int `json:"not_current"`
}

// ports makes the same request as `banyan ports`.
func (n *node) ports(ctx context.Context) (count portCount, err error) {
	s, err := storeOf(n)
	if err != nil {
		return count, err
	}
	defer s.client.CloseIdleConnections()

	text, err := fetch(ctx, s.client, s.url+"/v1/ports?limit=20", http.Header{"Authorization": {"Bearer " + s.token}})
	if err == nil {
		err = json.Unmarshal([]byte(text), &count)
	}
	return count, err
}

// awaitPorts waits until a node lists the ports of the given number of switches, all with current
// rates.
func (n *node) awaitPorts(ctx context.Context, switches int, timeout time.Duration) error {
	for began := time.Now(); ; {
		count, err := n.ports(ctx)
		switch {
		case count.Total >= switches*switchPorts && count.NotCurrent == 0:
			return nil
		case time.Since(began) > timeout:
			return cmp.Or(err, fmt.Errorf("%s lists %d ports of %d switches, and %d are not current; is the machine busy?",
				n.name, count.Total, switches, count.NotCurrent))
		}

		if err := pause(ctx, 10*time.Second); err != nil {
			return err
		}
	}
}
