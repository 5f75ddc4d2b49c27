package devicehub

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// The states of a discovery.
const (
	discoveryIdle      = "idle"
	discoveryRunning   = "running"
	discoveryComplete  = "complete"
	discoveryDeadline  = "deadline"
	discoveryCancelled = "cancelled"
)

// maxDiscoveryTime limits a discovery whose caller set no earlier deadline.
const maxDiscoveryTime = time.Hour

// The time that is left for the answer before the caller's deadline, unless that is more than half of
// its time. It must cover the 250 ms that a cancelled driver gets, a busy machine, and the way back.
const (
	minAnswerMargin = time.Second
	maxAnswerMargin = 2 * time.Second
)

// progressEvery is how often a running discovery publishes its progress.
const progressEvery = 200 * time.Millisecond

var errDiscoveryCancelled = errors.New("the discovery was cancelled")

// discovery tracks the running discovery, if any.
type discovery struct {
	mu   sync.Mutex // guards stop
	stop context.CancelCauseFunc
}

func (d *discovery) isRunning() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.stop != nil
}

func (d *discovery) cancel() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.stop != nil {
		d.stop(errDiscoveryCancelled)
	}
}

// begin starts a discovery, or fails if one is already running.
func (d *discovery) begin(ctx context.Context) (context.Context, func(), error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.stop != nil {
		return ctx, nil, &model.Error{
			Kind: model.KindUnavailable, Detail: "a discovery is already running", Remedy: "wait for it to end, or call " + FunctionCancelDiscovery,
		}
	}
	ctx, stop := context.WithCancelCause(ctx)
	d.stop = stop
	return ctx, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.stop = nil
		stop(nil)
	}, nil
}

// discoveryRequest is a parsed discovery request. Its hints can be secret, and must not appear in messages.
type discoveryRequest struct {
	addresses []netip.Addr
	drivers   []devices.Driver            // each a Discoverer or a Surveyor
	hints     map[string]devices.Settings // by kind
	searchOptions
}

// searchOptions are the arguments that discover and scan share.
type searchOptions struct {
	timeout time.Duration
	create  bool
	under   model.Path
}

func searchOptionsOf(arguments []model.Argument) (searchOptions, error) {
	argument := func(name string) model.Value { return devices.Argument(arguments, name) }
	o := searchOptions{timeout: guessTimeout, create: argument("create").Bool(), under: controller.DevicesPath}
	if v := argument("timeout"); !v.IsNone() {
		o.timeout = v.Duration()
	}
	if o.timeout < 100*time.Millisecond || o.timeout > 30*time.Second {
		return o, model.Errorf(model.KindInvalid, "timeout is outside of 100ms to 30s")
	}
	if v := argument("under"); !v.IsNone() {
		var err error
		o.under, err = model.ParsePath(v.Text())
		if err != nil || !controller.DevicesPath.Contains(o.under) {
			return o, model.Errorf(model.KindInvalid, "under must be a path below %s", controller.DevicesPath)
		}
	}
	return o, nil
}

// discover runs a discovery and returns what it found.
func (k *folderController) discover(ctx context.Context, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	request, err := k.hub.discoveryRequest(arguments)
	if err != nil {
		return nil, err
	}
	sweep := &devices.Sweep{Hints: request.hints, Timeout: request.timeout, Log: k.hub.log}
	for _, d := range request.drivers {
		switch d := d.(type) {
		case devices.Surveyor:
			sweep.Surveyors = append(sweep.Surveyors, d)
		case devices.Discoverer:
			sweep.Drivers = append(sweep.Drivers, d)
		}
	}

	return k.track(ctx, len(request.addresses), func(probeCtx context.Context, progress func(done, found int)) probeOutcome {
		sweep.Progress = progress
		swept := sweep.Run(probeCtx, request.addresses)
		return probeOutcome{done: swept.Done, found: len(swept.Found), results: func() []model.Argument {
			return []model.Argument{
				{Name: "found", Value: k.resultTable(ctx, request, swept.Found, by)},
				{Name: "problems", Value: model.String(strings.Join(swept.Problems, "; "))},
			}
		}}
	})
}

// probeOutcome is the outcome of probing addresses.
type probeOutcome struct {
	done, found int
	results     func() []model.Argument // also creates the devices, if that was requested
}

// track runs a search as the one discovery of the node: it can be cancelled, ends before the
// caller's deadline, and publishes its progress. The search must not call progress concurrently.
func (k *folderController) track(
	ctx context.Context, total int, search func(ctx context.Context, progress func(done, found int)) probeOutcome,
) ([]model.Argument, error) {
	probeCtx, end, err := k.discovery.begin(ctx)
	if err != nil {
		return nil, err
	}
	defer end()
	probeCtx, stop := context.WithDeadline(probeCtx, discoverUntil(ctx, time.Now()))
	defer stop()

	since := model.TimeOf(time.Now())
	publishState := func(state string, done, found int) {
		k.hub.publish(variableDiscoveryState, model.String(state), model.Instant(since),
			model.Int64(int64(done)), model.Int64(int64(total)), model.Int64(int64(found)))
	}
	publishState(discoveryRunning, 0, 0)
	var published time.Time
	s := search(probeCtx, func(done, found int) {
		if at := time.Now(); at.Sub(published) >= progressEvery {
			published = at
			publishState(discoveryRunning, done, found)
		}
	})

	ended := discoveryComplete
	switch {
	case errors.Is(context.Cause(probeCtx), errDiscoveryCancelled), errors.Is(ctx.Err(), context.Canceled):
		ended = discoveryCancelled
	case probeCtx.Err() != nil:
		ended = discoveryDeadline
	}
	results := s.results()
	since = model.TimeOf(time.Now())
	publishState(ended, s.done, s.found)
	k.hub.log.Info("discovery ended", "how", ended, "asked", s.done, "of", total, "found", s.found)
	return append([]model.Argument{
		{Name: "ended", Value: model.String(ended)}, {Name: "done", Value: model.Int64(int64(s.done))},
		{Name: "total", Value: model.Int64(int64(total))},
	}, results...), nil
}

// discoverUntil returns when probing must stop so that the results reach the caller before its
// deadline.
func discoverUntil(ctx context.Context, now time.Time) time.Time {
	deadline, set := ctx.Deadline()
	if !set {
		return now.Add(maxDiscoveryTime)
	}

	left := deadline.Sub(now)
	margin := min(max(left/10, minAnswerMargin), maxAnswerMargin, left/2)
	return now.Add(min(left-margin, maxDiscoveryTime))
}

// discoveryRequest parses the arguments of discover.
func (h *Hub) discoveryRequest(arguments []model.Argument) (*discoveryRequest, error) {
	argument := func(name string) model.Value { return devices.Argument(arguments, name) }
	request := &discoveryRequest{}
	var err error
	if request.addresses, err = devices.Addresses(argument("subnet").Text()); err != nil {
		return nil, err
	}
	if request.searchOptions, err = searchOptionsOf(arguments); err != nil {
		return nil, err
	}
	if request.drivers, err = h.discoverers(argument("kinds").Text()); err != nil {
		return nil, err
	}
	hints, err := hintTexts(argument("hints"), argument("community"))
	if err != nil {
		return nil, err
	}
	request.hints, err = h.hints(request.drivers, hints)
	return request, err
}

// discoverers returns the drivers of the named kinds, or all that probe single addresses if kinds is
// empty. A Surveyor must be named, because it broadcasts.
func (h *Hub) discoverers(kinds string) ([]devices.Driver, error) {
	able := map[string]devices.Driver{}
	var names []string
	for _, d := range h.drivers {
		switch d.(type) {
		case devices.Surveyor:
			able[d.Schema().Kind] = d
		case devices.Discoverer:
			able[d.Schema().Kind] = d
			names = append(names, d.Schema().Kind)
		}
	}
	if len(able) == 0 {
		return nil, model.Errorf(model.KindUnsupported, "no driver of this node supports discovery")
	}

	if kinds = strings.TrimSpace(kinds); kinds != "" {
		names = strings.FieldsFunc(kinds, func(c rune) bool { return c == ',' || c == ' ' })
	}
	slices.Sort(names)
	names = slices.Compact(names)

	var chosen []devices.Driver
	for _, name := range names {
		d := able[name]
		if d == nil {
			return nil, &model.Error{
				Kind: model.KindInvalid, Detail: "devices of the kind " + name + " cannot be discovered", Remedy: "the kinds that can be discovered are " + strings.Join(sortedKeys(able), ", "),
			}
		}
		chosen = append(chosen, d)
	}
	return chosen, nil
}

// hintTexts returns the hints as unparsed text, by name.
func hintTexts(table, community model.Value) (map[string]string, error) {
	texts := map[string]string{}
	if !table.IsNone() {
		t := table.Table()
		if len(t.Columns) != 2 || t.Columns[0] != (model.Column{Name: "name", Type: model.TypeString}) || t.Columns[1] != (model.Column{Name: "value", Type: model.TypeString}) {
			return nil, model.Errorf(model.KindInvalid, "hints must have the columns name and value, both of type string")
		}
		for _, row := range t.Rows {
			texts[row[0].Text()] = row[1].Text()
		}
	}
	if !community.IsNone() {
		texts["community"] = community.Text()
	}
	return texts, nil
}

// hints passes each hint to the kinds that have a setting of that name. It rejects a hint that no
// kind has, and one for a local-only setting.
func (h *Hub) hints(drivers []devices.Driver, texts map[string]string) (map[string]devices.Settings, error) {
	hints := map[string]devices.Settings{}
	used := map[string]bool{}
	for _, d := range drivers {
		schema := h.kinds[d.Schema().Kind].Schema
		hints[d.Schema().Kind] = devices.Settings{}
		for name, text := range texts {
			at := schema.SettingIndex(name)
			if at < 0 {
				continue
			}
			if schema.Settings[at].Local {
				return nil, model.Errorf(model.KindDenied, "the setting %s can only be set at the node itself", name)
			}
			v, err := model.ParseText(schema.Settings[at].Type, text)
			if err != nil { // its text may quote the value, which can be secret
				return nil, model.Errorf(model.KindInvalid, "the hint %s is not a valid %s", name, schema.Settings[at].Type)
			}
			used[name], hints[d.Schema().Kind][name] = true, v
		}
	}
	for _, name := range sortedKeys(texts) {
		if !used[name] {
			return nil, model.Errorf(model.KindInvalid, "none of the kinds to discover has a setting %.64q", name)
		}
	}
	return hints, nil
}

// resultTable builds the table of results, and creates the devices if that was requested.
func (k *folderController) resultTable(ctx context.Context, request *discoveryRequest, found []devices.Sighting, by access.Principal) model.Value {
	table := &model.Table{Columns: []model.Column{
		{Name: "address", Type: model.TypeString}, {Name: "kind", Type: model.TypeString}, {Name: "profile", Type: model.TypeString},
		{Name: "name", Type: model.TypeString}, {Name: "description", Type: model.TypeString}, {Name: "settings", Type: model.TypeString},
		{Name: "device", Type: model.TypeRef}, {Name: "problem", Type: model.TypeString},
	}}
	known := k.hub.knownDevices(by)
	for i := range found {
		s := &found[i]
		device, problem := model.Value{}, ""
		e := k.hub.keyOfSighting(s)
		path, exists := known.find(e)
		if !exists && request.create {
			var err error
			if path, err = k.create(ctx, request, s, by); err != nil {
				problem = err.Error()
			} else {
				exists = true
				known[e] = path
			}
		}
		switch {
		case exists && !path.IsRoot():
			device = model.Ref(model.Address{Path: path})
		case exists && request.create:
			problem = "a device for it already exists, but you may not view it"
		}
		table.Rows = append(table.Rows, []model.Value{
			model.String(s.At.String()), model.String(s.Kind), model.String(s.Profile), model.String(s.Name), model.String(s.Description),
			model.String(k.hub.shownSettings(s)), device, model.String(problem),
		})
	}
	if v := model.TableValue(table); table.Validate() == nil {
		return v
	}
	for i := range table.Rows {
		table.Rows[i][4] = model.String("")
	}
	return model.TableValue(table)
}

// shownSettings formats a discovered device's settings as command-line arguments, without secrets.
func (h *Hub) shownSettings(s *devices.Sighting) string {
	schema := h.kinds[s.Kind].Schema
	var texts []string
	for _, name := range sortedKeys(s.Settings) {
		if at := schema.SettingIndex(name); at >= 0 && !schema.Settings[at].Secret {
			texts = append(texts, name+"="+s.Settings[name].String())
		}
	}
	return strings.Join(texts, " ")
}

// create creates a discovered device with the caller's rights, adding the hints to its settings.
func (k *folderController) create(ctx context.Context, request *discoveryRequest, s *devices.Sighting, by access.Principal) (model.Path, error) {
	settings := maps.Clone(request.hints[s.Kind])
	maps.Copy(settings, s.Settings)
	q := router.Request{Op: controller.OpCreate, Kind: s.Kind, Label: s.Name}
	for _, name := range sortedKeys(settings) {
		q.Arguments = append(q.Arguments, model.Argument{Name: name, Value: settings[name]})
	}
	if s.Name == "" {
		q.Label = s.At.String()
	}

	names := []string{q.Label, q.Label + "-" + s.At.String(), s.Kind + "-" + s.At.String()}
	if identity := k.hub.keyOfSighting(s).identity; identity != "" {
		names = []string{q.Label, q.Label + "-" + identity, s.Kind + "-" + s.At.String() + "-" + identity}
	}

	var err error
	for _, name := range names {
		var namer devices.Namer
		if q.Path, err = request.under.Child(namer.Segment(name)); err != nil {
			return q.Path, err
		}
		if _, taken := k.hub.tree.Lookup(q.Path); taken {
			continue
		}
		if _, err = k.hub.router.Execute(ctx, by, q); model.KindOf(err) != model.KindExists {
			return q.Path, err
		}
	}
	return q.Path, model.Errorf(model.KindExists, "every name for it is in use below %s", request.under)
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
