package cluster

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/failover"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/store/backup"
)

// Functions of /system.
const (
	FunctionStatus   = "cluster_status"
	functionInit     = "cluster_init"
	functionInvite   = "cluster_invite"
	functionRemove   = "cluster_remove"
	functionTransfer = "cluster_transfer"

	FunctionDifference = "cluster_difference"
	functionRebuild    = "cluster_rebuild"
)

// Functions declares the cluster's functions of /system.
var Functions = []model.Function{{
	Name: FunctionStatus, Right: model.RightView, Idempotent: true,
	Description: "Lists the members of the node's failover cluster. A single node has none.",
	Results: []model.Field{
		{Name: "members", Type: model.TypeTable, Description: "One row for each member."},
		{Name: "tolerance", Type: model.TypeInt64, Description: "How many more voters may fail before the cluster stops."},
		{Name: "version", Type: model.TypeString, Description: "The last version that all members ran. Newer kinds and settings cannot be used yet."},
	},
}, {
	Name: functionInit, Right: model.RightAdminister, Local: true,
	Description: "Makes this node the first member of a failover cluster. It restarts within its process.",
	Parameters: []model.Field{
		{Name: "member", Type: model.TypeString, Description: "Name of this member."},
		{Name: "address", Type: model.TypeString, Description: "HOST:PORT at which other members reach this one."},
		{Name: "listen", Type: model.TypeString, Optional: true, Description: "HOST:PORT to listen on, if it differs from the address."},
		{Name: "election_timeout", Type: model.TypeDuration, Optional: true, Description: "Time without a heartbeat before an election; 400ms by default."},
	},
}, {
	Name: functionInvite, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Creates a token with which one member can join. Whoever redeems it gets all of the node's data and keys.",
	Parameters:  []model.Field{{Name: "standby", Type: model.TypeBool, Optional: true, Description: "The member is not to vote."}},
	Results: []model.Field{
		{Name: "token", Type: model.TypeString, Secret: true, Description: "For `banyan cluster join`."},
		{Name: "expires", Type: model.TypeTime, Description: "When the token expires."},
	},
}, {
	Name: functionRemove, Right: model.RightAdminister, Local: true,
	Description: "Starts to remove a member. Removing the last one makes the cluster a single node again.",
	Parameters:  []model.Field{{Name: "member", Type: model.TypeString, Description: "Its name."}},
}, {
	Name: functionTransfer, Right: model.RightAdminister, Local: true,
	Description: "Starts to pass the leadership to another member.",
	Parameters:  []model.Field{{Name: "member", Type: model.TypeString, Optional: true, Description: "Its name; any running voter by default."}},
}, {
	Name: FunctionDifference, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Lists how the data of a running member differs from the leader's.",
	Parameters:  []model.Field{{Name: "member", Type: model.TypeString, Description: "Name of the member to compare."}},
	Results: []model.Field{
		{Name: "differences", Type: model.TypeTable, Description: "The first 1,000, beginning with what only the member has."},
		{Name: "total", Type: model.TypeInt64, Description: "How many differences there are."},
	},
}, {
	Name: functionRebuild, Right: model.RightAdminister, Local: true,
	Description: "Makes a member set its files aside and copy the leader's.",
	Parameters:  []model.Field{{Name: "member", Type: model.TypeString, Description: "Name of the member to rebuild."}},
	Results:     []model.Field{{Name: "folder", Type: model.TypeString, Description: "Where its former files are, relative to its data directory."}},
}}

// Calls implements Functions.
func (c *Cluster) Calls() map[string]controller.SystemCall {
	return map[string]controller.SystemCall{
		FunctionStatus:     c.status,
		functionInit:       c.init,
		functionInvite:     c.managing(c.invite),
		FunctionDifference: c.managing(c.difference),
		functionRebuild:    c.managing(c.rebuild),
		functionRemove: c.managing(func(ctx context.Context, _ access.Principal, g controller.Arguments) ([]model.Argument, error) {
			return nil, c.cfg.Term.Remove(ctx, g.Text("member", ""))
		}),
		functionTransfer: c.managing(func(ctx context.Context, _ access.Principal, g controller.Arguments) ([]model.Argument, error) {
			return nil, c.cfg.Term.Transfer(ctx, g.Text("member", ""))
		}),
	}
}

// mayManage requires every right, because a member holds all of the node's data and keys.
func (c *Cluster) mayManage(by access.Principal) error {
	return c.cfg.Auth.Policies.Decider().CanGrant(by, []access.Rule{{Pattern: model.Everything, Right: model.RightAdminister}})
}

// managing wraps a call so that it requires mayManage and a running cluster.
func (c *Cluster) managing(call controller.SystemCall) controller.SystemCall {
	return func(ctx context.Context, by access.Principal, g controller.Arguments) ([]model.Argument, error) {
		if err := c.mayManage(by); err != nil {
			return nil, err
		}
		if c.cfg.Term == nil {
			return nil, &model.Error{Kind: model.KindConflict, Detail: "this node is not a cluster", Remedy: "run `banyan cluster init` first"}
		}
		return call(ctx, by, g)
	}
}

func (c *Cluster) init(_ context.Context, by access.Principal, g controller.Arguments) ([]model.Argument, error) {
	switch err := c.mayManage(by); {
	case err != nil:
		return nil, err
	case c.cfg.Term != nil:
		return nil, &model.Error{Kind: model.KindExists, Detail: "this node is a cluster already", Remedy: "add members with `banyan cluster invite`"}
	case c.cfg.Releases.Shared() != nil:
		return nil, onTrial("", "this version is on trial")
	case c.cfg.Found == nil:
		return nil, model.Errorf(model.KindUnsupported, "the program that runs this node cannot run a cluster")
	}

	address := g.Text("address", "")
	f := failover.Founding{
		Member: Describe(g.Text("member", ""), address, c.cfg.Doors.Address(config.DoorAPI), c.cfg.Doors.Address(config.DoorLinks), nil),
		Listen: g.Text("listen", address), Timeout: g["election_timeout"].Duration(), Shared: []string{pki.RootFile, backup.RecipientFile},
	}
	if err := f.Validate(); err != nil {
		return nil, err
	}
	if err := CheckListen(c.cfg.Options, f.Listen); err != nil {
		return nil, err
	}
	c.cfg.Found(f)
	return nil, nil
}

// CheckListen tests that a cluster listener can be opened on address, so that a mistake is reported
// before the address is stored.
func CheckListen(cfg *config.Config, address string) error {
	l, err := cfg.Listen(address)
	if err != nil {
		return &model.Error{
			Kind: model.KindInvalid, Detail: "cannot listen for members on " + address, Err: err,
			Remedy: "choose a free port; if the address is not one of this machine, also give a listen address",
		}
	}
	return l.Close()
}

// Describe builds a member from its cluster address and its listeners' addresses. A listener on all
// interfaces is assumed to be reachable at the host of the cluster address.
func Describe(name, address, api, links string, hosts []string) failover.Member {
	machine, _, _ := net.SplitHostPort(address) // Member.Validate reports a malformed one
	reached := func(listener string) (host, at string) {
		host, port, _ := net.SplitHostPort(listener)
		if ip, _ := netip.ParseAddr(host); ip.IsUnspecified() {
			host = ""
		}
		host = cmp.Or(host, machine)
		return host, net.JoinHostPort(host, port)
	}

	m := failover.Member{Name: name, Address: address, Hosts: slices.Clone(hosts)}
	_, m.Links = reached(links)
	var host string
	if host, m.API = reached(api); !slices.Contains(hosts, host) {
		m.Hosts = append(m.Hosts, host)
	}
	return m
}

func (c *Cluster) invite(_ context.Context, _ access.Principal, g controller.Arguments) ([]model.Argument, error) {
	token, expires, err := c.cfg.Term.Invite(g["standby"].Bool())
	if err != nil {
		return nil, err
	}
	return []model.Argument{{Name: "token", Value: model.String(token)}, {Name: "expires", Value: model.Instant(model.TimeOf(expires))}}, nil
}

func (c *Cluster) difference(ctx context.Context, _ access.Principal, g controller.Arguments) ([]model.Argument, error) {
	listed, total, err := c.cfg.Term.Difference(ctx, g.Text("member", ""))
	if err != nil {
		return nil, err
	}
	table := &model.Table{}
	for _, name := range []string{"kind", "name", "member", "leader"} {
		table.Columns = append(table.Columns, model.Column{Name: name, Type: model.TypeString})
	}
	for _, d := range listed {
		table.Rows = append(table.Rows, []model.Value{model.String(d.Kind), model.String(d.Name), model.String(d.Member), model.String(d.Leader)})
	}
	return []model.Argument{{Name: "differences", Value: model.TableValue(table)}, {Name: "total", Value: model.Int64(int64(total))}}, nil
}

func (c *Cluster) rebuild(ctx context.Context, _ access.Principal, g controller.Arguments) ([]model.Argument, error) {
	folder, err := c.cfg.Term.Rebuild(ctx, g.Text("member", ""))
	if err != nil {
		return nil, err
	}
	return []model.Argument{{Name: "folder", Value: model.String(folder)}}, nil
}

var memberColumns = []model.Column{
	{Name: "member", Type: model.TypeString}, {Name: "role", Type: model.TypeString}, {Name: "voter", Type: model.TypeBool}, {Name: "up", Type: model.TypeBool},
	{Name: "behind", Type: model.TypeInt64}, {Name: "version", Type: model.TypeString},
	{Name: "address", Type: model.TypeString}, {Name: "api", Type: model.TypeString}, {Name: "links", Type: model.TypeString},
	{Name: "state", Type: model.TypeString}, {Name: "problem", Type: model.TypeString}, {Name: "hint", Type: model.TypeString},
	{Name: "history_behind", Type: model.TypeDuration}, {Name: "history_state", Type: model.TypeString},
	{Name: "unreachable", Type: model.TypeString},
}

func (c *Cluster) status(ctx context.Context, _ access.Principal, _ controller.Arguments) ([]model.Argument, error) {
	table, tolerance := &model.Table{Columns: memberColumns}, 0
	if c.cfg.Term != nil {
		members := c.cfg.Term.Status(ctx)
		tolerance = failover.Tolerance(members)
		for _, m := range members {
			problem, next := m.Problem()
			lacks, copying := c.cfg.HistoryBehind(m.Name)
			table.Rows = append(table.Rows, []model.Value{
				model.String(m.Name), model.String(m.Role), model.Bool(m.Voter), model.Bool(m.Up), model.Int64(int64(m.Behind)), model.String(m.Version),
				model.String(m.Address), model.String(m.API), model.String(m.Links), model.String(m.State), model.String(problem), model.String(next),
				model.Duration(lacks.Round(time.Second)), model.String(copying), model.String(strings.Join(m.UnreachableNames(), ",")),
			})
		}
	}
	return []model.Argument{
		{Name: "members", Value: model.TableValue(table)}, {Name: "tolerance", Value: model.Int64(int64(tolerance))},
		{Name: "version", Value: model.String(c.versionName())},
	}, nil
}
