package coverage

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"io"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// Limits of asking the nodes below.
const (
	askTimeout        = 8 * time.Second // for all of them together
	maxConcurrentAsks = 32              // at a time
	maxAnswerBytes    = 4 << 20         // before compression
	maxListed         = 1000            // alerts and receivers of one device
)

// factGroup lists the sites and devices that have the same facts, as most devices of a site do. An answer
// is a list of such groups.
type factGroup struct {
	Facts   facts        `json:"facts"`
	Sites   []model.Path `json:"sites,omitempty"`
	Devices []model.Path `json:"devices,omitempty"`
}

// Answer gives the node above the facts of this node or of one of its tenants, with paths that are
// relative to that scope.
func (s *Service) Answer(ctx context.Context, by access.Principal, scope model.Path, path model.Value) ([]model.Argument, error) {
	below := scope
	if to, inside := path.Ref(); inside && scope.Contains(to.Path) {
		below = to.Path
	}
	v, err := s.survey(ctx, by, below)
	if err != nil {
		return nil, err
	}

	relative := func(path model.Path) model.Path {
		rest, _ := scope.Below(path) // the caller is confined to the scope
		return rest
	}
	var groups []*factGroup
	byFacts := map[string]*factGroup{}
	for _, e := range v.entries {
		key, err := json.Marshal(&e.facts)
		if err != nil {
			return nil, err
		}
		g := byFacts[string(key)]
		if g == nil {
			g = &factGroup{Facts: e.translated(relative)}
			byFacts[string(key)] = g
			groups = append(groups, g)
		}
		if e.isSite() {
			g.Sites = append(g.Sites, relative(e.Path))
		} else {
			g.Devices = append(g.Devices, relative(e.Path))
		}
	}

	packed, err := pack(groups)
	return []model.Argument{{Name: "facts", Value: model.Bytes(packed)}}, err
}

func pack(groups []*factGroup) ([]byte, error) {
	plain, err := json.Marshal(groups)
	if err != nil {
		return nil, err
	}

	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(plain) // a buffer does not fail
	_ = w.Close()
	if len(plain) > maxAnswerBytes || packed.Len() > model.MaxValueBytes {
		return nil, model.Errorf(model.KindExhausted, "it has too many devices for one answer")
	}
	return packed.Bytes(), nil
}

func unpack(packed []byte) (groups []factGroup, err error) {
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err == nil {
		err = json.NewDecoder(io.LimitReader(r, maxAnswerBytes)).Decode(&groups)
	}
	if err != nil {
		return nil, model.Errorf(model.KindCorrupt, "its answer cannot be read")
	}
	if slices.ContainsFunc(groups, func(g factGroup) bool {
		return len(g.Facts.Alerts)+len(g.Facts.Receivers)+len(g.Facts.Witnesses)+len(g.Facts.Standby) > maxListed
	}) {
		return nil, model.Errorf(model.KindExhausted, "a device has more than %d alerts and receivers", maxListed)
	}
	return groups, nil
}

// askBelow initializes the facts of each mounted entry from the nearest node that can be asked about it.
func (v *survey) askBelow(ctx context.Context) {
	asked := map[*tree.Context][]*entry{}
	cache := map[model.Path]*tree.Context{model.Root: nil}
	for _, e := range v.entries {
		if e.isOwn() {
			continue
		}
		from := e.Path
		if !e.isSite() {
			from = from.Parent()
		}
		if c := v.respondent(from, cache); c != nil {
			asked[c] = append(asked[c], e)
		} else {
			e.doubtAll(note{Cause: causeNotAsked})
		}
	}

	timeout := askTimeout
	if deadline, has := ctx.Deadline(); has { // leave time to answer without a node that hangs
		timeout = min(timeout, time.Until(deadline)*3/4)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	var running sync.WaitGroup
	slots := make(chan struct{}, maxConcurrentAsks)
	for c, entries := range asked {
		slots <- struct{}{}
		running.Go(func() {
			v.ask(ctx, c, entries)
			<-slots
		})
	}
	running.Wait()
}

// respondent returns the outermost mounted context that can answer for a path, or nil.
func (v *survey) respondent(path model.Path, cache map[model.Path]*tree.Context) *tree.Context {
	found, known := cache[path]
	if known {
		return found
	}

	found = v.respondent(path.Parent(), cache)
	for _, place := range checks.Places(model.Root) {
		c, visible := v.visible(join(path, place))
		answers := visible && c.Schema.Kind == checks.Kind && c.Schema.FunctionIndex(checks.FunctionCoverage) >= 0
		if found == nil && answers && !controller.Own(&c) {
			found = &c
		}
	}
	cache[path] = found
	return found
}

// ask fills in entries from the answer of one node. It puts every path of the answer below that node, so
// that the node cannot report on others.
func (v *survey) ask(ctx context.Context, c *tree.Context, entries []*entry) {
	base := c.Path.Parent()
	groups, failure := v.call(ctx, c)
	sites, devices := map[model.Path]*facts{}, map[model.Path]*facts{}
	for i := range groups {
		f := groups[i].Facts.translated(func(path model.Path) model.Path { return join(base, path) })
		for _, path := range groups[i].Sites {
			sites[join(base, path)] = &f
		}
		for _, path := range groups[i].Devices {
			devices[join(base, path)] = &f
		}
	}

	for _, e := range entries {
		f := devices[e.Path]
		if e.isSite() {
			f = sites[e.Path]
		}
		if f == nil {
			e.doubtAll(failure)
			continue
		}
		e.facts = *f
		if skipsTiers := len(c.Route) > 1; skipsTiers && !e.Tenant {
			e.doubtAll(note{Cause: causeNotAsked})
		}
	}
}

// call fetches a node's facts. It also returns the note for the entries that the answer lacks.
func (v *survey) call(ctx context.Context, c *tree.Context) ([]factGroup, note) {
	if v.isUnreachable(c.Path) {
		return nil, note{Cause: causeUnreachable}
	}

	q := router.Request{Op: controller.OpCall, Path: c.Path, Name: checks.FunctionCoverage}
	if !v.path.Contains(c.Path.Parent()) {
		q.Arguments = []model.Argument{{Name: "path", Value: model.Ref(model.Address{Path: v.path})}}
	}
	var groups []factGroup
	response, err := v.Router.Execute(ctx, v.who, q)
	if err == nil {
		groups, err = unpack(controller.ArgumentsOf(response.Results)["facts"].Bytes())
	}

	switch kind := model.KindOf(err); {
	case err == nil:
		return groups, note{Cause: causeNoAnswer, Text: "its devices have just changed"}
	case kind == model.KindDenied, kind == model.KindNotFound, kind == model.KindUnsupported:
		return nil, note{Cause: causeNotAsked}
	}
	return nil, note{Cause: causeNoAnswer, Text: controller.Clip(err.Error(), 200)}
}

func (f *facts) doubtAll(n note) {
	for _, e := range f.aspects() {
		e.doubt(n)
	}
}
