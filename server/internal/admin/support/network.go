package support

import (
	"context"
	"math"
	"net/netip"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/net/tunnel"
	"banyan/model"
	"banyan/server/internal/admin/support/netcheck"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/serving/catalog/inventory"
)

// maxChecks is how many network tests may run at a time.
const maxChecks = 4

var checkNetworkFunction = model.Function{
	Name: access.FunctionCheckNetwork, Right: model.RightAdminister, Idempotent: true,
	Description: "Tests the way from this node to one of its devices, or to an address that it lists for tunnels.",
	Parameters: []model.Field{
		{Name: "test", Type: model.TypeString, Description: "ping, traceroute, lookup or port."},
		{Name: "device", Type: model.TypeRef, Optional: true, Description: "The device, whose address is tested."},
		{Name: "port", Type: model.TypeInt64, Optional: true, Description: "The TCP port, for the test port."},
		{Name: "address", Type: model.TypeString, Optional: true, Description: "Instead of a device, an IP address that allow_tunnel of the export lists."},
	},
	Results: []model.Field{
		{Name: "ok", Type: model.TypeBool, Description: "Whether the device, or its name, was found."},
		{Name: "summary", Type: model.TypeString, Description: "The result in a sentence."},
		{Name: "steps", Type: model.TypeTable, Description: "address, took and outcome of each ping, hop, record or connection."},
	},
}

// hostOf returns the host of one of this node's own devices, if the caller may see it.
func (s *Service) hostOf(who access.Principal, device model.Value) (string, error) {
	at, _ := device.Ref() // the root if it is outside
	c, err := s.Router.Look(who, "test", at)
	if _, ofTenant := isolation.Above(s.Tree, at.Path); err == nil && ofTenant {
		return "", model.Errorf(model.KindDenied, "a tenant's devices are tested only from its own probes")
	}
	if err != nil || !controller.Own(&c) || !subjects.IsDevice(c.Schema) {
		return "", invalid.Input("give the path of a device that this node polls", "that is no device of %s which you may see", s.Name)
	}

	address := inventory.NewReader(s.Tree, s.Router.Decider(), who, subjects.IsDevice).Host(&c)
	if address == "" {
		return "", invalid.Input("", "the device has no single network address that you may see")
	}
	return address, nil
}

// targetOf returns the host that a test may reach.
func (s *Service) targetOf(who access.Principal, given controller.Arguments) (string, error) {
	if given["address"].IsNone() == given["device"].IsNone() {
		return "", invalid.Input("", "give either a device or an address")
	}
	if given["address"].IsNone() {
		return s.hostOf(who, given["device"])
	}

	at, err := netip.ParseAddr(given["address"].Text())
	if err != nil {
		return "", invalid.Input("", "the address must be an IP address")
	}
	to := netip.AddrPortFrom(at, uint16(given["port"].Int64())) // runCheck refuses one that is out of range
	if listed, _ := s.Listed(who).Allows(to); !listed {
		return "", &model.Error{
			Kind: model.KindDenied, Detail: s.Name + " does not list that address and port", Remedy: "its administrator can add it to " + tunnel.SettingAllow + " of the export",
		}
	}
	return at.String(), nil
}

func (s *Service) checkNetwork(ctx context.Context, who access.Principal, given controller.Arguments) ([]model.Argument, error) {
	host, err := s.targetOf(who, given)
	if err != nil {
		return nil, err
	}
	return s.check(ctx, given.Text("test", ""), host, given["port"].Int64())
}

// Ping runs the test ping for a caller whom another module has authorized.
func (s *Service) Ping(ctx context.Context, host string) ([]model.Argument, error) {
	return s.check(ctx, "ping", host, 0)
}

func (s *Service) check(ctx context.Context, test, host string, port int64) ([]model.Argument, error) {
	select {
	case s.checking <- struct{}{}:
		defer func() { <-s.checking }()
	default:
		return nil, model.Errorf(model.KindExhausted, "%d network tests are running already", maxChecks)
	}

	r, err := runCheck(ctx, test, host, port)
	if err != nil {
		return nil, err
	}
	steps := &model.Table{Columns: []model.Column{
		{Name: "address", Type: model.TypeString}, {Name: "took", Type: model.TypeDuration}, {Name: "outcome", Type: model.TypeString},
	}}
	for _, step := range r.Steps {
		took := model.Duration(step.Took)
		if step.Took == 0 {
			took = model.Value{}
		}
		steps.Rows = append(steps.Rows, []model.Value{model.String(step.Address), took, model.String(step.Outcome)})
	}
	return []model.Argument{named("ok", model.Bool(r.OK)), named("summary", model.String(r.Summary)), named("steps", model.TableValue(steps))}, nil
}

func runCheck(ctx context.Context, test, host string, port int64) (netcheck.Result, error) {
	switch {
	case test == "port" && (port < 1 || port > math.MaxUint16):
		return netcheck.Result{}, invalid.Input("", "the port must be 1 to 65535")
	case test == "port":
		return netcheck.Port(ctx, host, uint16(port)), nil
	case port != 0:
		return netcheck.Result{}, invalid.Input("", "only the test port takes a port")
	case test == "ping":
		return netcheck.Ping(ctx, host)
	case test == "traceroute":
		return netcheck.Trace(ctx, host)
	case test == "lookup":
		return netcheck.Lookup(ctx, host), nil
	}
	return netcheck.Result{}, invalid.Input("", "test must be ping, traceroute, lookup or port")
}
