package links

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/tree"
	"banyan/tree/subscription"
)

const (
	FunctionPreview = "preview"

	defaultPreview = 1000
	maxPreviewed   = 20_000
)

var PreviewFunction = model.Function{
	Name: FunctionPreview, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Shows exactly what the other node sees through this export, and what is left out and why.",
	Parameters: []model.Field{
		{Name: "link", Type: model.TypeString, Optional: true, Description: "The link to preview; by default the export's first link."},
		{Name: "below", Type: model.TypeString, Optional: true, Description: "Only contexts at and below this path, as the other node sees it; by default /."},
		{Name: "limit", Type: model.TypeInt64, Optional: true, Description: "Maximum number of contexts to list, 1000 by default. The counts cover all contexts."},
	},
	Results: []model.Field{
		{Name: "peer", Type: model.TypeString, Description: "Name of the other node."},
		{Name: "right", Type: model.TypeString, Description: "The highest right that is granted."},
		{Name: "root", Type: model.TypeString, Description: "The path of this node that the other one sees as /."},
		{Name: "events", Type: model.TypeString, Description: "Minimum severity of exported events, or none."},
		{Name: "shown", Type: model.TypeInt64, Description: "Number of exported contexts."},
		{Name: "omitted", Type: model.TypeInt64, Description: "Number of this node's contexts that are not exported."},
		{Name: "contexts", Type: model.TypeTable, Description: "Exported contexts in path order: the path on the other node, kind, label, right and local path."},
		{Name: "more", Type: model.TypeBool, Description: "Whether there are more contexts than are listed."},
		{Name: "kinds", Type: model.TypeTable, Description: "For each kind: the number of contexts, the exported settings, variables, functions and events, and the hidden ones."},
		{Name: "left_out", Type: model.TypeTable, Description: "Contexts that are left out: the reason, their number and an example."},
	},
}

// preview collects what an export shows to one peer.
type preview struct {
	links     *Links
	by        access.Principal // the caller
	decider   *access.Decider
	view      *subscription.View
	selection *access.Selection
	peer      model.NodeID
	peerName  string
	below     model.Path
	limit     int

	shown, omitted int
	listed         []previewed
	kinds          map[previewedKind]*previewedEntries
	leftOut        map[string]*previewedOmission
}

type previewed struct {
	path, own   model.Path
	kind, label string
	right       model.Right
}

// previewedKind is one schema of a kind; contexts of the same kind may have different schemas.
type previewedKind struct {
	kind string
	full model.SchemaHash
}

type previewedEntries struct {
	full, shown *model.Schema
	contexts    int
}

type previewedOmission struct {
	contexts int
	named    bool // the caller may see one of the omitted contexts
	example  model.Path
}

// Reasons for omitting a context, other than the export's own rules.
const (
	omittedOutside = "it is outside of the root of the export"
	OmittedLoop    = "it came from there"
	omittedFar     = "it has reached the maximum number of hops"
	omittedSchema  = "its schema cannot be shown in part"
)

// Preview implements an export's preview function.
func (l *Links) Preview(at *tree.Context, g controller.Arguments, by access.Principal) ([]model.Argument, error) {
	p, err := l.newPreview(at, g, by)
	if err != nil {
		return nil, err
	}
	p.visitAll()
	p.trim()
	return p.results(at), nil
}

func (l *Links) newPreview(at *tree.Context, g controller.Arguments, by access.Principal) (*preview, error) {
	link, err := l.linkOfExport(at, g.Text("link", ""))
	if err != nil {
		return nil, err
	}
	p := &preview{
		links: l, by: by, decider: l.Config.Policies.Decider(), peerName: link.SettingNamed(SettingPeerName).Text(), limit: defaultPreview,
		kinds: make(map[previewedKind]*previewedEntries), leftOut: make(map[string]*previewedOmission),
	}
	p.peer, _ = model.ParseNodeID(link.SettingNamed(SettingPeer).Text()) // zero until a node has joined
	if p.below, err = model.ParsePath(g.Text("below", "/")); err != nil {
		return nil, err
	}
	if n := g["limit"]; !n.IsNone() {
		if n.Int64() < 0 || n.Int64() > maxPreviewed {
			return nil, model.Errorf(model.KindInvalid, "limit is 0 to %d contexts", maxPreviewed)
		}
		p.limit = int(n.Int64())
	}
	p.view, p.selection, err = l.Exported(at)
	return p, err
}

// visitAll visits every context in change order. One that changes meanwhile is counted only once.
func (p *preview) visitAll() {
	const chunk = 512
	seen := make(map[tree.Index]bool)
	for at := uint64(0); ; {
		d := p.links.Tree.ChangesSince(at, chunk, nil)
		for i := range d.Contexts {
			if c := &d.Contexts[i]; !seen[c.Index] {
				seen[c.Index] = true
				p.visit(c)
			}
		}
		if at = d.Through; at >= d.Head {
			return
		}
	}
}

// visit counts a context as shown or omitted, as decided by the real view.
func (p *preview) visit(c *tree.Context) {
	entry, shown := p.view.Shown(c)
	if why := p.omits(c, shown); why != "" {
		p.omit(c, why)
		return
	}
	p.shown++
	key := previewedKind{c.Schema.Kind, c.Schema.Hash}
	if p.kinds[key] == nil {
		p.kinds[key] = &previewedEntries{full: c.Schema, shown: entry.Schema}
	}
	p.kinds[key].contexts++
	if !p.below.Contains(entry.Path) || !controller.Sees(p.decider, p.by, c) {
		return
	}
	p.listed = append(p.listed, previewed{
		path: entry.Path, own: c.Path, kind: entry.Schema.Kind, label: entry.Context.Label, right: p.decider.MostOver(p.selection.Right(), c.Path, c.Schema.Kind),
	})
	if len(p.listed) > 4*p.limit+chunkPreviewed {
		p.trim()
	}
}

// chunkPreviewed is how many contexts are collected beyond the limit before the list is trimmed.
const chunkPreviewed = 1024

// trim keeps the first contexts by path, plus one to show that there are more.
func (p *preview) trim() {
	slices.SortFunc(p.listed, func(a, b previewed) int { return a.path.Compare(b.path) })
	p.listed = p.listed[:min(len(p.listed), p.limit+1)]
}

// omits returns why a context does not reach the peer, or "" if it does.
func (p *preview) omits(c *tree.Context, shown bool) string {
	switch {
	case !p.view.Root.Contains(c.Path):
		return omittedOutside
	case !shown && p.selection.Selects(c.Path, c.Schema.Kind):
		return omittedSchema
	case !shown:
		return string(p.selection.Omits(c.Path, c.Schema.Kind))
	case slices.ContainsFunc(c.Route, func(h tree.Hop) bool { return h.Node == p.peer }):
		return OmittedLoop
	case len(c.Route) >= peering.MaxHops:
		return omittedFar
	}
	return ""
}

func (p *preview) omit(c *tree.Context, why string) {
	p.omitted++
	o := p.leftOut[why]
	if o == nil {
		o = &previewedOmission{}
		p.leftOut[why] = o
	}
	o.contexts++
	if controller.Sees(p.decider, p.by, c) && (!o.named || c.Path.Compare(o.example) < 0) {
		o.named, o.example = true, c.Path
	}
}

func (p *preview) results(at *tree.Context) []model.Argument {
	more := len(p.listed) > p.limit
	contexts := textTable("path", "kind", "label", "right", "own_path")
	for _, row := range p.listed[:min(len(p.listed), p.limit)] {
		addTexts(contexts, row.path.String(), row.kind, row.label, row.right.String(), row.own.String())
	}
	return []model.Argument{
		{Name: "peer", Value: model.String(p.peerName)},
		{Name: "right", Value: model.String(p.selection.Right().String())},
		{Name: "root", Value: model.String(p.view.Root.String())},
		{Name: "events", Value: at.SettingNamed(SettingEvents)},
		{Name: "shown", Value: model.Int64(int64(p.shown))},
		{Name: "omitted", Value: model.Int64(int64(p.omitted))},
		{Name: "contexts", Value: model.TableValue(contexts)},
		{Name: "more", Value: model.Bool(more)},
		{Name: "kinds", Value: model.TableValue(p.kindTable())},
		{Name: "left_out", Value: model.TableValue(p.leftOutTable())},
	}
}
