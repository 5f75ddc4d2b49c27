package fleet

import (
	"context"
	"maps"
	"net"
	"runtime"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/tags"
	"banyan/tree"
)

const (
	settingAccept     = "accept_fleet"
	variableManaged   = "fleet_managed"
	variablePlatform  = "platform"
	variableAddresses = "addresses"
	functionInventory = "inventory"

	maxAddresses  = 16
	describeEvery = time.Minute
)

// What the fleet adds to /system. The setting is local, and so invisible to other nodes; the
// variable fleet_managed tells them its value.
var (
	SystemSettings  = []model.Setting{model.Option(settingAccept, model.Risk, model.Bool(false), "Whether the nodes above may apply their fleet assignments here, as far as the export allows.").AtItsNode()}
	SystemVariables = []model.Variable{
		{Name: variablePlatform, Type: model.TypeString, Description: "The operating system and the CPU architecture."},
		{Name: variableAddresses, Type: model.TypeString, Description: "The IP addresses of the host, without loopback and link-local ones."},
		{Name: variableManaged, Type: model.TypeBool, Description: "Whether it accepts fleet assignments."},
	}
	SystemFunctions = []model.Function{{
		Name: functionInventory, Right: model.RightView, Local: true, Idempotent: true, Description: "Lists this node and all nodes below it.",
		Parameters: []model.Field{OffsetField},
		Results:    []model.Field{{Name: "nodes", Type: model.TypeTable, Description: "One row for each node, in path order. What an export or a right hides is empty."}, NextField},
	}, tryNewFunction}
)

// Calls implements SystemFunctions.
func (f *Fleet) Calls() map[string]controller.SystemCall { return f.CallsWithin(folder) }

// CallsWithin is Calls for those who may try a new assignment because they have configure on a path.
func (f *Fleet) CallsWithin(path model.Path) map[string]controller.SystemCall {
	try := func(ctx context.Context, by access.Principal, given controller.Arguments) ([]model.Argument, error) {
		return f.tryNew(ctx, by, path, given)
	}
	return map[string]controller.SystemCall{functionInventory: f.inventory, functionTryNew: try}
}

// describeSelf publishes SystemVariables until ctx ends.
func (f *Fleet) describeSelf(ctx context.Context) error {
	for {
		if c, exists := f.cfg.Tree.Lookup(controller.SystemPath); exists && c.Schema.VariableIndex(variableManaged) >= 0 {
			var batch tree.Batch
			for name, v := range map[string]model.Value{
				variablePlatform: model.String(runtime.GOOS + "/" + runtime.GOARCH), variableAddresses: model.String(hostAddresses()), variableManaged: c.SettingNamed(settingAccept),
			} {
				batch.Add(c.Slots.First+tree.Slot(c.Schema.VariableIndex(name)), model.Sample{Value: v, Source: model.TimeOf(f.cfg.Now())})
			}
			f.cfg.Tree.Publish(&batch)
		}
		select {
		case <-time.After(describeEvery):
		case <-f.describeNow:
		case <-ctx.Done():
			return nil
		}
	}
}

func hostAddresses() string {
	all, _ := net.InterfaceAddrs() // a sandbox may forbid it; there are none then
	var found []string
	for _, a := range all {
		if ip, ok := a.(*net.IPNet); ok && ip.IP.IsGlobalUnicast() {
			found = append(found, ip.IP.String())
		}
	}
	if len(found) > maxAddresses {
		found = append(found[:maxAddresses], "...")
	}
	return strings.Join(found, ", ")
}

// site is a node as it appears in this node's tree.
type site struct {
	tree.Hop
	root   model.Path   // without a visible /system, the path that contains all its contexts
	system tree.Context // zero unless it is visible
	hops   int
	// byOwnTags means that a selection has it only because of the tags that it gives itself.
	byOwnTags bool

	unlinked model.Path // the path of its mount, if the mount's link was removed
}

func (s *site) isUnlinked() bool { return !s.unlinked.IsRoot() }

func isSystem(c *tree.Context) bool {
	return c.Schema.Kind == controller.KindNode && c.Path.Base() == controller.SystemPath.Base()
}

// nodes lists the nodes of which a principal sees anything, and the unlinked sites. A node that is
// mounted twice is listed by its shortest route.
func (f *Fleet) nodes(who access.Principal) []*site {
	d := f.cfg.Router.Decider()
	found := map[model.NodeID]*site{}
	var mounts []tree.Context
	f.cfg.Tree.Walk(model.Root, func(at model.Path) bool { return d.MayMatchBelow(who, at) }, func(c *tree.Context) bool {
		if c.Schema.Kind == controller.KindMount {
			mounts = append(mounts, *c)
		}

		owner := tree.Hop{Node: f.cfg.ID, Name: f.cfg.Name}
		if !controller.Own(c) {
			owner = c.Route[len(c.Route)-1]
		}
		s := found[owner.Node]
		complete := s != nil && s.system.Schema != nil
		switch {
		case complete && !(isSystem(c) && len(c.Route) < s.hops), !controller.Sees(d, who, c):
		case isSystem(c):
			found[owner.Node] = &site{Hop: owner, root: c.Path.Parent(), system: *c, hops: len(c.Route)}
		case s == nil:
			found[owner.Node] = &site{Hop: owner, root: c.Path, hops: len(c.Route)}
		default:
			for !s.root.Contains(c.Path) {
				s.root = s.root.Parent()
			}
		}
		return true
	})

	all := slices.AppendSeq(f.unlinkedSites(who, mounts), maps.Values(found))
	slices.SortFunc(all, func(a, b *site) int { return a.root.Compare(b.root) })
	return all
}

// inventory implements /system:inventory.
func (f *Fleet) inventory(ctx context.Context, who access.Principal, given controller.Arguments) ([]model.Argument, error) {
	if err := f.cfg.Tree.AwaitLoaded(ctx); err != nil {
		return nil, err
	}

	nodes := f.nodes(who)
	entries := make([]*apiv1.Entry, len(nodes))
	for i, s := range nodes {
		entries[i] = &apiv1.Entry{Path: s.root.String()}
	}
	f.cfg.Status(who, entries)
	table := &model.Table{Columns: slices.Concat(
		columns(model.TypeString, "name", "path", "id", "connection", "status", "version", "platform", "addresses", "tags"),
		columns(model.TypeTime, "offline_since", "certificate_expires"), columns(model.TypeInt64, "down", "alerts"), columns(model.TypeBool, "managed"),
		columns(model.TypeString, "unlinked_mount"),
	)}
	reader := tags.NewReader(f.cfg.Tree, f.cfg.Router.Decider(), who)
	for i, s := range nodes {
		// A provider declares its own variables, so their types are checked.
		read := func(name string, t model.Type) model.Value {
			if v := f.variable(who, &s.system, name).Value; v.Type() == t && v.Size() < 1000 {
				return v
			}
			return model.Value{}
		}

		connection, since := "up", f.offlineSince(s.root)
		id, status := s.Node.String(), entries[i].GetStatus()
		var mount model.Value
		switch {
		case s.isUnlinked():
			connection = "unlinked"
			id = ""
			status = "unknown"
			mount = model.String(s.unlinked.String())
		case s.hops == 0:
			connection = "local"
		case since != 0:
			connection = "offline"
		}

		table.Rows = append(table.Rows, []model.Value{
			model.String(s.Name), model.String(s.root.String()), model.String(id), model.String(connection), model.String(status),
			read("version", model.TypeString), read(variablePlatform, model.TypeString), read(variableAddresses, model.TypeString), model.String(reader.At(s.root).String()),
			controller.InstantOrNone(since), read("certificate_not_after", model.TypeTime),
			model.Int64(int64(entries[i].GetDown())), model.Int64(int64(entries[i].GetAlerts())), read(variableManaged, model.TypeBool), mount,
		})
	}
	return Paged("nodes", table, given), nil
}

// maxPageBytes keeps a table well below the limit of a value.
const maxPageBytes = 512 << 10

// The fields of a function that returns its table in pages.
var (
	OffsetField = model.Field{Name: "offset", Type: model.TypeInt64, Optional: true, Description: "next of the previous page."}
	NextField   = model.Field{Name: "next", Type: model.TypeInt64, Description: "The offset of the next page; 0 on the last."}
)

// Paged returns the rows of a table from an offset, as many as fit.
func Paged(name string, table *model.Table, given controller.Arguments) []model.Argument {
	from := int(min(max(given["offset"].Int64(), 0), int64(len(table.Rows))))
	rows, next, size := table.Rows[from:], 0, 0
	for i, row := range rows {
		for _, cell := range row {
			size += 16 + cell.Size()
		}
		if size > maxPageBytes && i > 0 {
			rows, next = rows[:i], from+i
			break
		}
	}
	return []model.Argument{
		{Name: name, Value: model.TableValue(&model.Table{Columns: table.Columns, Rows: rows})}, {Name: "next", Value: model.Int64(int64(next))},
	}
}
