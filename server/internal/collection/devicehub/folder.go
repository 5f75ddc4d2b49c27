package devicehub

import (
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/fleet/sitetrial"
	"banyan/tree"
)

// Functions of /devices.
const (
	FunctionDiscover        = "discover"
	FunctionCancelDiscovery = "cancel_discovery"
	FunctionProfiles        = "profiles"
)

// Variables of /devices.
const (
	variableDiscoveryState = iota
	variableDiscoverySince
	variableDiscoveryDone
	variableDiscoveryTotal
	variableDiscoveryFound
	variableDevices // this and the following ones are published together
	variableDevicesOK
	variableDevicesSilent
	variablePolls
	variableLateP99
	variableLateMax
	variableLateShare
)

// DevicesSchema is the schema of /devices.
var DevicesSchema = model.Schema{
	Kind: controller.KindDevices, Description: "The devices of this node, and discovery of new ones.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing,
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed, Summaries: []string{"devices", "devices_ok", "devices_silent", "polls"},
	},
	Variables: []model.Variable{
		variableDiscoveryState: {Name: "discovery_state", Type: model.TypeString, Description: "State of discovery: idle, running, or how the last one ended (complete, deadline or cancelled)."},
		variableDiscoverySince: {Name: "discovery_since", Type: model.TypeTime, Description: "Time of the last change of discovery_state."},
		variableDiscoveryDone:  {Name: "discovery_done", Type: model.TypeInt64, Description: "Number of addresses probed so far."},
		variableDiscoveryTotal: {Name: "discovery_total", Type: model.TypeInt64, Description: "Number of addresses to probe."},
		variableDiscoveryFound: {Name: "discovery_found", Type: model.TypeInt64, Description: "Number of devices found."},
		variableDevices:        {Name: "devices", Type: model.TypeInt64, Description: "Number of devices on this node."},
		variableDevicesOK:      {Name: "devices_ok", Type: model.TypeInt64, Description: "Number of devices whose state is ok."},
		variableDevicesSilent:  {Name: "devices_silent", Type: model.TypeInt64, Description: "Number of devices that do not respond, or are suspended because their parent is down."},
		variablePolls:          {Name: "polls", Type: model.TypeInt64, Description: "Number of scheduled polls of healthy devices since the node started."},
		variableLateP99:        {Name: "poll_late_p99", Type: model.TypeDuration, Description: "99th percentile of the delay with which scheduled polls of healthy devices started."},
		variableLateMax:        {Name: "poll_late_max", Type: model.TypeDuration, Description: "Longest delay with which a scheduled poll of a healthy device started."},
		variableLateShare:      {Name: "poll_late_share", Type: model.TypeFloat64, Description: "Largest delay of a scheduled poll of a healthy device, as a fraction of its interval."},
	},
	Functions: slices.Concat([]model.Function{
		{Name: FunctionDiscover, Right: model.RightConfigure,
			Description: "Scans addresses for devices. Only one discovery runs at a time. If the caller's deadline is near, it returns what it has found so far.",
			Parameters: []model.Field{
				{Name: "subnet", Type: model.TypeString, Description: "Comma-separated prefixes, ranges and addresses, at most 4096 addresses in all."},
				{Name: "kinds", Type: model.TypeString, Optional: true, Description: "Comma-separated device kinds. By default, all that support discovery except bacnet, which broadcasts."},
				{Name: "community", Type: model.TypeString, Optional: true, Secret: true, Description: "SNMP community string to try. Shorthand for the hint community."},
				{Name: "hints", Type: model.TypeTable, Optional: true, Secret: true, Description: "Settings to use at every address, as a table with the columns name and value. Secrets in it are not recorded."},
				{Name: "timeout", Type: model.TypeDuration, Optional: true, Description: "Timeout for each address and kind, 100ms to 30s. The default is 2s."},
				{Name: "create", Type: model.TypeBool, Optional: true, Description: "Create a device for each result that has none yet, with the hints as settings."},
				{Name: "under", Type: model.TypeString, Optional: true, Description: "Folder in which to create the devices. The default is /devices."},
			},
			Results: []model.Field{
				{Name: "ended", Type: model.TypeString, Description: "How the discovery ended: complete, deadline or cancelled."},
				{Name: "done", Type: model.TypeInt64, Description: "Number of addresses probed."},
				{Name: "total", Type: model.TypeInt64, Description: "Number of addresses requested."},
				{Name: "found", Type: model.TypeTable, Description: "One row per result: address, kind, profile, name, description, settings, device (existing or created) and problem."},
				{Name: "problems", Type: model.TypeString, Description: "Errors that prevented probes, if any."},
			}},
		{Name: FunctionCancelDiscovery, Right: model.RightConfigure, Idempotent: true, Description: "Stops the running discovery. Its caller gets what was found so far."},
		{Name: FunctionProfiles, Right: model.RightConfigure, Idempotent: true, Description: "Lists the device profiles that this node has.",
			Results: []model.Field{
				{Name: "profiles", Type: model.TypeTable, Description: "One row per profile: name, device kind, title, origin (program or node), and any error in its file."},
			}},
		testFunction,
		proposeFunction,
		scanFunction,
	}, sitetrial.Functions),
}

// folderController is the controller of /devices.
type folderController struct {
	controller.Folders
	hub       *Hub
	discovery *discovery
}

// Call runs the functions for discovery, tests and profiles.
func (k *folderController) Call(
	ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal,
) ([]model.Argument, error) {
	switch function {
	case FunctionDiscover:
		return k.discover(ctx, arguments, by)
	case FunctionCancelDiscovery:
		k.discovery.cancel()
		return nil, nil
	case FunctionTest:
		return k.test(ctx, arguments, by)
	case FunctionPropose:
		return k.hub.propose(ctx, arguments, by)
	case FunctionScan:
		return k.scan(ctx, arguments, by)
	case FunctionProfiles:
		return []model.Argument{{Name: "profiles", Value: k.profiles()}}, nil
	}
	if run, known := k.hub.FolderCalls[function]; known && at.Path == controller.DevicesPath {
		return run(ctx, by, controller.ArgumentsOf(arguments))
	}
	return nil, model.Errorf(model.KindUnsupported, "there is no function %s", function)
}

// profiles lists the profiles by kind and name, followed by the files that failed to load.
func (k *folderController) profiles() model.Value {
	table := textTable("name", "kind", "title", "origin", "problem")
	add := func(texts ...string) { table.Rows = append(table.Rows, textRow(texts...)) }
	problems := k.hub.profiles.Problems()
	for _, schema := range k.hub.Manager.Schemas() {
		for _, p := range k.hub.profiles.All(schema.Kind) {
			origin, problem := "node", ""
			if p.Shipped {
				origin = "program"
			}
			if err := problems[p.Name]; err != nil {
				problem = err.Error()
			}
			delete(problems, p.Name)
			add(p.Name, p.Kind, p.Title, origin, problem)
		}
	}
	for _, name := range sortedKeys(problems) {
		add(name, "", "", "node", problems[name].Error())
	}
	return model.TableValue(table)
}

// publish publishes consecutive variables of /devices, starting at index first.
func (h *Hub) publish(first int, values ...model.Value) {
	c, exists := h.tree.Lookup(controller.DevicesPath)
	if !exists || c.Schema.Hash != h.kinds[controller.KindDevices].Schema.Hash {
		return
	}
	var batch tree.Batch
	for i, v := range values {
		batch.Add(c.Slots.First+tree.Slot(first+i), model.Sample{Value: v, Source: model.TimeOf(time.Now())})
	}
	h.tree.Publish(&batch)
}
