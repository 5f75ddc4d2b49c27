package rest

import "banyan/proto/apiv1"

// Reading is the current value of a setting or variable, with its quality and timestamps.
type Reading struct {
	Path      string   `json:"path" example:"/devices/local" doc:"The context."`
	Name      string   `json:"name" example:"cpu_percent" doc:"The setting or variable."`
	Type      TypeName `json:"type" example:"float64" doc:"The value's type; none if there is no value."`
	Value     Value    `json:"value" doc:"In the JSON form of its type. A secret setting has none in any answer."`
	Unit      string   `json:"unit,omitempty" example:"%" doc:"The unit of the value."`
	Quality   Quality  `json:"quality" example:"good" doc:"How far the value can be trusted. Values behind a link that is down are uncertain."`
	Reason    string   `json:"reason,omitempty" example:"stale" doc:"Why the quality is not good, such as stale, no-response, not-yet-read, disabled, suspended, device-error."`
	Since     string   `json:"since,omitempty" format:"date-time" example:"2026-01-02T03:04:05.678Z" doc:"When the quality last changed, if known."`
	Time      string   `json:"time,omitempty" format:"date-time" example:"2026-01-02T03:04:05.678Z" doc:"The source timestamp, by the clock of the observed device."`
	Published string   `json:"published,omitempty" format:"date-time" example:"2026-01-02T03:04:05.679Z" doc:"When its owner published it, by the owner's clock."`
	Received  string   `json:"received,omitempty" format:"date-time" example:"2026-01-02T03:04:05.690Z" doc:"When this node received it."`
	Revision  string   `json:"revision,omitempty" example:"7-0123456789abcdef@42" doc:"The context's revision; for settings only."`
	Via       []string `json:"via,omitempty" nullable:"false" example:"[\"region-north\",\"berlin\"]" doc:"The nodes between this one and the owner, the owner last. Absent for what this node owns."`
	AsOf      string   `json:"as_of,omitempty" format:"date-time" example:"2026-01-02T03:04:05.690Z" doc:"When a mounted value was last confirmed, by this node's clock. Only when a single value is requested."`
}

func readingOf(r *apiv1.Reading) Reading {
	return Reading{
		Path: r.GetPath(), Name: r.GetName(), Type: TypeName(r.GetType()), Value: Value{r.GetValue()}, Unit: r.GetUnit(), Quality: Quality(r.GetQuality()),
		Reason: r.GetReason(), Since: r.GetSince(), Time: r.GetTime(), Published: r.GetPublished(), Received: r.GetReceived(),
		Revision: r.GetRevision(), Via: r.GetVia(), AsOf: r.GetAsOf(),
	}
}

func readingsOf(list []*apiv1.Reading) []Reading {
	out := make([]Reading, len(list))
	for i, r := range list {
		out[i] = readingOf(r)
	}
	return out
}

// Context is a context with all the entries that the caller may see.
type Context struct {
	Path        string     `json:"path" example:"/devices/local" doc:"The path in this node's tree."`
	ID          string     `json:"id" doc:"The permanent ID, which survives moves: NODE/EPOCH/NUMBER."`
	Kind        string     `json:"kind" example:"host" doc:"The kind of context. Contexts of one kind have the same settings, variables and functions, except for devices with a profile."`
	Label       string     `json:"label,omitempty" example:"The gateway itself" doc:"A display name; any text."`
	Description string     `json:"description,omitempty" doc:"The description of the kind."`
	Revision    string     `json:"revision" example:"7-0123456789abcdef@42" doc:"The revision of the settings, kind and label, also in the ETag header. Send it as If-Match to avoid overwriting newer changes."`
	Settings    []Setting  `json:"settings" nullable:"false" doc:"Durable configuration, set by users."`
	Variables   []Variable `json:"variables" nullable:"false" doc:"Observed values."`
	Functions   []Function `json:"functions" nullable:"false" doc:"Functions that can be called."`
	Via         []string   `json:"via,omitempty" nullable:"false" doc:"The nodes between this one and the owner, the owner last."`
	Stale       string     `json:"stale,omitempty" format:"date-time" doc:"Since when it is stale, because a link is down."`
	Hop         string     `json:"hop,omitempty" doc:"The hop at which the route to its owner is broken."`
	Freshness   *Freshness `json:"freshness,omitempty" doc:"How up to date a mounted context is."`
	Position    *Position  `json:"position,omitempty" doc:"Its own geographic position, or an inherited one."`

	Tags       map[string]string `json:"tags,omitempty" doc:"Its own and inherited tags."`
	TagSources map[string]string `json:"tag_sources,omitempty" doc:"For each tag, the path of the context that sets it."`
	Layout     *Layout           `json:"layout,omitempty" doc:"What a device's page shows first. Absent if its profiles do not say, or if some of its variables are hidden."`
}

// Freshness says how up to date a mounted context is.
type Freshness struct {
	AsOf string         `json:"as_of,omitempty" format:"date-time" doc:"When all of it was last confirmed, by this node's clock. Absent if unknown."`
	Hops []FreshnessHop `json:"hops" nullable:"false" doc:"The route to the owner, nearest hop first."`
}

// FreshnessHop says how far one node on the route lags behind the previous one.
type FreshnessHop struct {
	Path          string `json:"path" doc:"The mount point of this hop's data."`
	From          string `json:"from" example:"berlin" doc:"The node that provides the data."`
	To            string `json:"to" example:"region-north" doc:"The node that mounts it."`
	State         string `json:"state" example:"up" doc:"The link's state, such as up, catching-up, stalled, stale or connecting; unknown if it was not reported."`
	Since         string `json:"since,omitempty" format:"date-time" doc:"Since when it is in this state."`
	AsOf          string `json:"as_of,omitempty" format:"date-time" doc:"When this hop's data was last confirmed."`
	Lag           string `json:"lag,omitempty" example:"12ms" doc:"Round trip of the newest heartbeat."`
	Skew          string `json:"skew,omitempty" example:"1h0m0s" doc:"How far the clock of from is ahead of the clock of to, negative for behind."`
	ChangesBehind string `json:"changes_behind,omitempty" example:"3s" doc:"How long announced changes to contexts and settings have been outstanding. Absent if there are none."`
	SamplesBehind string `json:"samples_behind,omitempty" example:"3s" doc:"How long announced samples have been outstanding."`
	Interval      string `json:"interval,omitempty" example:"0s" doc:"The minimum interval between samples: 0s for every sample, never for none."`
}

func freshnessOf(f *apiv1.Freshness) *Freshness {
	if f == nil {
		return nil
	}
	out := &Freshness{AsOf: f.GetAsOf(), Hops: []FreshnessHop{}}
	for _, h := range f.GetHops() {
		out.Hops = append(out.Hops, FreshnessHop{
			h.GetPath(), h.GetFrom(), h.GetTo(), h.GetState(), h.GetSince(), h.GetAsOf(), h.GetLag(), h.GetSkew(), h.GetChangesBehind(), h.GetSamplesBehind(), h.GetInterval(),
		})
	}
	return out
}

// Setting is a context's setting, with its declaration.
type Setting struct {
	Reading
	Description string    `json:"description,omitempty" doc:"What it is for."`
	Right       RightName `json:"right" doc:"The right required to set it."`
	Secret      bool      `json:"secret,omitempty" doc:"It can be written, but never read."`
	Local       bool      `json:"local,omitempty" doc:"It can be set at its owner only, not over a link."`
}

// Variable is a context's variable, with its declaration.
type Variable struct {
	Reading
	Description string    `json:"description,omitempty" doc:"What the variable measures."`
	Writable    bool      `json:"writable,omitempty" doc:"It can be set: the value is passed to the device."`
	Right       RightName `json:"right,omitempty" doc:"The right required to set it."`

	DeclaredType TypeName `json:"declared_type,omitempty" example:"float64" doc:"The type of its values, also while it has no value."`
}

// Function is a function of a context.
type Function struct {
	Name        string    `json:"name" example:"poll_now" doc:"The function's name."`
	Description string    `json:"description,omitempty" doc:"What it does."`
	Right       RightName `json:"right" doc:"The right required to call it."`
	Parameters  []Field   `json:"parameters" nullable:"false" doc:"Its parameters."`
	Results     []Field   `json:"results" nullable:"false" doc:"Its results."`
	Idempotent  bool      `json:"idempotent,omitempty" doc:"Calling it twice has the same effect as calling it once."`
	Local       bool      `json:"local,omitempty" doc:"It can be called at its owner only, not over a link."`
}

// Field is a parameter or a result of a function.
type Field struct {
	Name        string   `json:"name" example:"lifetime" doc:"The name of the parameter or result."`
	Type        TypeName `json:"type" example:"duration" doc:"The type of its value."`
	Unit        string   `json:"unit,omitempty" doc:"The unit of its value."`
	Description string   `json:"description,omitempty" doc:"What it means."`
	Optional    bool     `json:"optional,omitempty" doc:"It may be left out."`
}

func contextOf(c *apiv1.ContextInfo) Context {
	out := Context{
		Path: c.GetPath(), ID: c.GetId(), Kind: c.GetKind(), Label: c.GetLabel(), Description: c.GetDescription(), Revision: c.GetRevision(),
		Via: c.GetVia(), Stale: c.GetStale(), Hop: c.GetHop(), Freshness: freshnessOf(c.GetFreshness()), Position: PositionOf(c.GetPosition()),
		Tags: c.GetTags(), TagSources: c.GetTagSources(), Layout: layoutOf(c.GetLayout()),
		Settings: []Setting{}, Variables: []Variable{}, Functions: []Function{},
	}
	for _, s := range c.GetSettings() {
		out.Settings = append(out.Settings, Setting{
			Reading: readingOf(s.GetReading()), Description: s.GetDescription(), Right: RightName(s.GetRight()), Secret: s.GetSecret(), Local: s.GetLocal(),
		})
	}
	for _, v := range c.GetVariables() {
		out.Variables = append(out.Variables, Variable{
			Reading: readingOf(v.GetReading()), Description: v.GetDescription(), Writable: v.GetWritable(), Right: RightName(v.GetRight()),
			DeclaredType: TypeName(v.GetDeclaredType()),
		})
	}
	for _, f := range c.GetFunctions() {
		out.Functions = append(out.Functions, Function{
			Name: f.GetName(), Description: f.GetDescription(), Right: RightName(f.GetRight()), Idempotent: f.GetIdempotent(), Local: f.GetLocal(),
			Parameters: fieldsOf(f.GetParameters()), Results: fieldsOf(f.GetResults()),
		})
	}
	return out
}

func fieldsOf(list []*apiv1.FieldInfo) []Field {
	out := make([]Field, len(list))
	for i, f := range list {
		out[i] = Field{Name: f.GetName(), Type: TypeName(f.GetType()), Unit: f.GetUnit(), Description: f.GetDescription(), Optional: f.GetOptional()}
	}
	return out
}

// Child is a direct child of a path: a context, or an intermediate path that leads to one.
type Child struct {
	Path    string   `json:"path" example:"/devices/local" doc:"The path in this node's tree."`
	Kind    string   `json:"kind,omitempty" example:"host" doc:"Absent if the path is only an ancestor of visible contexts."`
	Label   string   `json:"label,omitempty" doc:"A display name."`
	Parent  bool     `json:"parent,omitempty" doc:"It has children."`
	Via     []string `json:"via,omitempty" nullable:"false" doc:"The nodes between this one and the owner, the owner last."`
	Stale   string   `json:"stale,omitempty" format:"date-time" doc:"Since when it is stale."`
	Newest  string   `json:"newest,omitempty" format:"date-time" doc:"The source time of the newest sample of its variables."`
	Quality Quality  `json:"quality,omitempty" doc:"The worst quality of its variables."`
	Reason  string   `json:"reason,omitempty" doc:"Why the quality is not good."`
	State   string   `json:"state,omitempty" example:"ok" doc:"The state of a device or link."`

	Status      string `json:"status,omitempty" example:"ok" doc:"The worst status at or below the path. From best to worst: ok, warning, unknown, error, critical, down."`
	StatusCause string `json:"status_cause,omitempty" doc:"The path of a context with that status; absent for ok."`
	Down        int32  `json:"down,omitempty" doc:"Devices and links at or below the path that are down."`
	Unknown     int32  `json:"unknown,omitempty" doc:"Devices and links at or below the path whose status is unknown."`
	Alerts      int32  `json:"alerts,omitempty" doc:"Active alerts at or below the path."`

	Position *Position         `json:"position,omitempty" doc:"Its own geographic position, or an inherited one."`
	Tags     map[string]string `json:"tags,omitempty" doc:"Its own and inherited tags."`

	Device *DeviceSummary `json:"device,omitempty" doc:"Only from a search for devices."`

	AlertsLeftOut bool `json:"alerts_left_out,omitempty" doc:"An export or the caller's rules leave out alerts of its devices, so its status may be too good."`

	Maintenance *Maintenance `json:"maintenance,omitempty" doc:"The window that covers the path now. Of several, it is the one that ends last."`
}

// Maintenance is a maintenance window that is in effect.
type Maintenance struct {
	Window  string `json:"window" example:"/maintenance/rebuild" doc:"Its path."`
	Until   string `json:"until" format:"date-time" doc:"When it ends."`
	Comment string `json:"comment,omitempty" doc:"What the work is."`
}

// MaintenanceOf converts a window, which may be nil.
func MaintenanceOf(m *apiv1.Maintenance) *Maintenance {
	if m == nil {
		return nil
	}
	return &Maintenance{Window: m.GetWindow(), Until: m.GetUntil(), Comment: m.GetComment()}
}

// Children is one page of a path's children.
type Children struct {
	Children []Child `json:"children" nullable:"false" doc:"In the order of their names."`
	Next     string  `json:"next,omitempty" example:"local" doc:"There are more: give this as the parameter after."`
}

func childrenOf(l *apiv1.ListResponse) Children {
	out := Children{Children: []Child{}}
	for _, e := range l.GetEntries() {
		out.Children = append(out.Children, Child{
			Path: e.GetPath(), Kind: e.GetKind(), Label: e.GetLabel(), Parent: e.GetParent(), Via: e.GetVia(), Stale: e.GetStale(),
			Newest: e.GetNewest(), Quality: Quality(e.GetQuality()), Reason: e.GetReason(), State: e.GetState(),
			Status: e.GetStatus(), StatusCause: e.GetStatusCause(), Down: e.GetDown(), Unknown: e.GetUnknown(), Alerts: e.GetAlerts(),
			Position: PositionOf(e.GetPosition()), Tags: e.GetTags(), Device: DeviceSummaryOf(e.GetDevice()), AlertsLeftOut: e.GetAlertsLeftOut(),
			Maintenance: MaintenanceOf(e.GetMaintenance()),
		})
	}
	if l.GetMore() && len(out.Children) > 0 {
		last := out.Children[len(out.Children)-1].Path
		out.Next = base(last)
	}
	return out
}
