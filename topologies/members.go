package topologies

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"banyan/failover"
	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/server"

	"go.yaml.in/yaml/v4"
)

// A node with `members: 3` runs as three processes. Member m1 lives in nodes/NAME like a single
// node, and the others in nodes/NAME.m2 and so on. Their addresses are part of the cluster's state,
// so they never change.

const maxMembers = failover.MaxVoters

func (p *parser) members(n *yaml.Node) int {
	text, ok := p.Text(n, "members")
	count, err := strconv.Atoi(text)
	valid := err == nil && count >= 1 && count <= maxMembers
	if ok && !valid {
		p.Add(yamlfile.MarkOf(n), "use 3 or 5 for automatic failover, or 2 for a server with a standby", "members is a number from 1 to %d, not %q", maxMembers, text)
	}
	if count < 2 {
		return 0
	}
	return count
}

func memberName(index int) string { return "m" + strconv.Itoa(index+1) }

// processName names the directory of a node's process.
func processName(node string, index int) string {
	if index == 0 {
		return node
	}
	return node + "." + memberName(index)
}

// processes returns the state of the node itself and of its further members, or nil for a nil node.
func (s *nodeState) processes() []*nodeState {
	if s == nil {
		return nil
	}
	return append([]*nodeState{s}, s.Members...)
}

func (s *nodeState) anyAlive() bool {
	return slices.ContainsFunc(s.processes(), func(p *nodeState) bool { return p.alive() })
}

func (s *nodeState) linkAddresses() string {
	var addresses []string
	for _, p := range s.processes() {
		addresses = append(addresses, p.Links)
	}
	return strings.Join(addresses, ",")
}

// dialAPI connects to the first member that listens.
func (s *nodeState) dialAPI(ctx context.Context, network, _ string) (conn net.Conn, err error) {
	for _, p := range s.processes() {
		if conn, err = (&net.Dialer{Timeout: requestTimeout}).DialContext(ctx, network, p.API); err == nil {
			break
		}
	}
	return conn, err
}

// startMembers starts the stopped members together, because none serves without a majority.
func (n *Network) startMembers(ctx context.Context, node string, entry *nodeState) error {
	var work sync.WaitGroup
	problems := make([]error, len(entry.processes()))
	for i, p := range entry.processes() {
		if !p.alive() {
			work.Go(func() {
				alone := nodeState{API: p.API, Links: p.Links, HTTP: p.HTTP} // check this member's health, not another's
				problems[i] = n.startOnce(ctx, processName(node, i), &alone)
				p.processID, p.Since = alone.processID, alone.Since
			})
		}
	}
	work.Wait()
	return errors.Join(problems...)
}

// formClusters adds the members that running nodes lack.
func (n *Network) formClusters(ctx context.Context, s *state) error {
	for _, node := range n.topology.Nodes {
		entry := s.Nodes[node.Name]
		if have := len(entry.processes()); have > max(node.Members, 1) {
			return &model.Error{
				Kind: model.KindUnsupported, Detail: fmt.Sprintf("%s has %d members, and a topology cannot remove any", node.Name, have),
				Remedy: "make the network anew after `banyan topology down`",
			}
		}
		if node.Members > 1 {
			if err := n.formCluster(ctx, s, node.Name, node.Members); err != nil {
				return fmt.Errorf("%s: %w", node.Name, err)
			}
		}
	}
	return nil
}

func (n *Network) formCluster(ctx context.Context, s *state, node string, members int) error {
	entry := s.Nodes[node]
	client, err := n.client(ctx, node, entry, server.AdminName)
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, n.cfg.HealthyWithin+n.cfg.LinkedWithin)
	defer cancel()
	// Each step is repeated until it has worked, because the leader may change at any time.
	for ; ctx.Err() == nil; sleep(ctx, 10*exitPollInterval) {
		switch {
		case !failover.IsMember(n.nodeDir(node)):
			err = n.initCluster(ctx, client, entry)
		case len(entry.processes()) < members:
			if err = n.addMember(ctx, client, node, entry); err == nil {
				err = s.write(n.cfg.Dir)
			}
		default:
			if err = n.startMembers(ctx, node, entry); err != nil {
				return err
			}
			if err = n.checkFormed(ctx, node); err == nil {
				return nil
			}
		}
	}
	return model.Errorf(model.KindTimeout, "the cluster has not formed: %w", errors.Join(err, ctx.Err()))
}

// initCluster turns a single node into a cluster with one member.
func (n *Network) initCluster(ctx context.Context, client *Client, entry *nodeState) error {
	if entry.Cluster == "" {
		allocated, err := allocateAddresses(1)
		if err != nil {
			return err
		}
		entry.Cluster = allocated[0]
	}
	_, err := client.call(ctx, model.MustPath("/system"), "cluster_init", map[string]string{"member": memberName(0), "address": entry.Cluster})
	return err
}

func (n *Network) addMember(ctx context.Context, client *Client, node string, entry *nodeState) error {
	invited, err := client.call(ctx, model.MustPath("/system"), "cluster_invite", nil)
	if err != nil {
		return err
	}
	allocated, err := allocateAddresses(4)
	if err != nil {
		return err
	}
	index := len(entry.processes())
	m := &nodeState{API: allocated[0], Links: allocated[1], Cluster: allocated[2], Ready: true}
	if entry.HTTP != "" {
		m.HTTP = allocated[3]
	}
	dir := n.nodeDir(processName(node, index))
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	_, err = server.JoinCluster(ctx, server.JoinConfig{
		Dir: dir, Token: invited["token"], Member: memberName(index), Address: m.Cluster, Listeners: server.Listeners{API: m.API, Links: m.Links},
	})
	if err != nil {
		return err
	}
	entry.Members = append(entry.Members, m)
	return n.startMembers(ctx, node, entry)
}

// checkFormed returns an error until all members have caught up, and all intended voters are voting.
func (n *Network) checkFormed(ctx context.Context, node string) error {
	members, err := failover.Survey(ctx, n.nodeDir(node))
	voters := 0
	for _, m := range members {
		if !m.Up || m.Joining {
			return model.Errorf(model.KindUnavailable, "member %s has not caught up", m.Name)
		}
		if m.Voter {
			voters++
		}
	}
	if err == nil && voters < len(members)-(len(members)+1)%2 {
		return model.Errorf(model.KindUnavailable, "%d of %d members vote", voters, len(members))
	}
	return err
}

// memberRows returns a row for each member of a cluster, and none for a single node.
func (n *Network) memberRows(ctx context.Context, base Row, entry *nodeState) (rows []Row) {
	if entry.Cluster == "" {
		return nil
	}
	members, _ := failover.Survey(ctx, n.nodeDir(base.Node)) // without it, no member is answering
	for i, p := range entry.processes() {
		row := Row{Node: base.Node, Member: memberName(i), Leader: new(false), API: "https://" + p.API, Links: p.Links, Password: base.Password, State: StateStopped}
		if p.HTTP != "" {
			row.HTTP = "http://" + p.HTTP
		}
		if p.alive() {
			row.PID = p.PID
			row.Since = p.Since
			row.State = StateSilent
		}
		for _, m := range members {
			if m.Name == row.Member && m.Up {
				row.State, *row.Leader = StateRunning, m.Role == failover.RoleLeader
			}
		}
		rows = append(rows, row)
	}
	return rows
}
