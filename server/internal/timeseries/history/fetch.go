package history

import (
	"context"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/cadence"
	"banyan/server/internal/timeseries/history/archive/steps"
	"banyan/tree"
)

// Limits of one Fetch, so that its answer fits in one message of a link.
const (
	MaxAddresses = 1000
	MaxSamples   = 40_000
	maxRollups   = 10_000
	// maxTime is in the year 2262, like the last model.Time.
	maxTime = 9_223_372_036_854
)

// Why a series has no answer. The words are sent over links, and shown as the reason of a missing node.
const (
	NotFound      = "not-found" // absent or hidden
	TimedOut      = "timeout"
	failedDown    = "down"
	failedVersion = "version"
	failedRefused = "refused"
	failedStorage = "failed"
)

// Request asks for the past of several variables. Times are Unix milliseconds.
type Request struct {
	Addresses []model.Address
	From      []int64 // for each address
	Until     int64
	Step      int64 // asks for rollups, of one address
	Limit     int   // of samples, for all addresses together
	// Zone makes steps of whole days follow its midnights. nil is UTC.
	Zone *time.Location
	// Recent allows the thinned copy of live samples if the owner is missing. It is for display only.
	Recent bool
	// Silent is set if the owners have just timed out. They are not asked, and only copies are read.
	Silent bool
	// Earlier includes the history that an earlier device has left at the same address.
	Earlier bool
	// Left selects the series that a removed context has left at the address, for one that is Removed.Succeeded.
	Left model.ContextID
	// Verbatim and Counted select those modes of package cadence, instead of Held.
	Verbatim, Counted bool
	// Steps limits the answer to the samples that a query at those steps needs. Counted overrides it.
	Steps steps.Grid
	// Scratch is optional memory for the points that this node has stored, as in Archive.ReadInto.
	Scratch *[]archive.Point
}

func (q *Request) cadence() cadence.Mode {
	switch {
	case q.Verbatim:
		return cadence.Verbatim
	case q.Counted:
		return cadence.Counted
	}
	return cadence.Held
}

// Series is the answer for one address. If the limit was used up before it was read, Next is its From.
type Series struct {
	archive.Result
	Type    model.Type
	Failure string // empty if it was answered
	Copied  bool   // despite the failure there is a result, from a copy on the way
	Partial bool   // that copy lacks samples
	Removed bool   // the variable no longer exists
	Metric  bool   // it is scraped, or a series of a metrics-receiver
	err     error  // why this node's own storage failed
}

func (q *Request) check() error {
	rollupsNotOfOne := q.Step != 0 && len(q.Addresses) != 1
	if len(q.Addresses) > MaxAddresses || len(q.From) != len(q.Addresses) || rollupsNotOfOne {
		return model.Errorf(model.KindInvalid, "history is read for at most %d variables at a time, rollups for one, each from a time", MaxAddresses)
	}
	if q.Limit < 1 || q.Limit > MaxSamples {
		return model.Errorf(model.KindInvalid, "the limit must be between 1 and %d", MaxSamples)
	}
	if g := &q.Steps; min(g.Step, g.Phase, g.Length) < 0 || max(g.Step, g.Phase, g.Length) > maxTime {
		return model.Errorf(model.KindInvalid, "the steps of the query are out of range")
	}
	invalidStep := q.Step < 0 || q.Step > maxTime
	for _, from := range q.From {
		switch {
		case from < 1 || q.Until > maxTime:
			return model.Errorf(model.KindInvalid, "history reaches from 1970 to 2262")
		case from >= q.Until:
			return model.Errorf(model.KindInvalid, "the range must begin before it ends")
		case invalidStep || q.Step > 0 && (q.Until-from)/q.Step > maxRollups:
			return model.Errorf(model.KindInvalid, "the range has more than %d steps: use a longer step or a shorter range", maxRollups)
		}
	}
	return nil
}

// variable finds a variable that a principal may read. Absent and hidden give the same error.
func (h *History) variable(who access.Principal, op string, at model.Address) (tree.Context, *model.Variable, error) {
	c, err := h.cfg.Router.Look(who, op, at)
	if err != nil {
		return c, nil, err
	}
	i := c.Schema.VariableIndex(at.Name)
	if i < 0 {
		return c, nil, access.NotFound(op, at)
	}
	return c, &c.Schema.Variables[i], h.cfg.Router.Decide(who, entity(&c, at.Name), model.RightView, false).Err(op, at)
}

func entity(c *tree.Context, name string) access.Entity {
	return access.Entity{Path: c.Path, Kind: c.Schema.Kind, Name: name, Sort: model.EntryVariable}
}

// Fetch returns the past of variables, including the time when another node owned them.
func (h *History) Fetch(ctx context.Context, who access.Principal, q *Request) ([]Series, error) {
	if err := q.check(); err != nil {
		return nil, err
	}
	wanted := make([]source, len(q.Addresses))
	finder := &resolver{History: h, who: who, op: "history", left: q.Left}
	for i, at := range q.Addresses {
		c, v, gone, err := finder.find(ctx, at)
		kind := model.KindOf(err)
		lookupFailed := err != nil && kind != model.KindNotFound && kind != model.KindDenied
		if lookupFailed && v == nil {
			return nil, err // it is not known whether a removed series is there
		}
		if err != nil || !archive.Recordable(v.Type) {
			continue
		}
		lacksRollups := q.Step != 0 && !archive.Numeric(v.Type)
		if lacksRollups || gone && h.isHandedOver(who, c.ID, v) {
			continue
		}
		key := archive.KeyOf(c, v)
		wanted[i] = source{key: key, unit: v.Unit, removed: gone, orphan: gone && finder.isOrphan(ctx, key)}
	}

	out := h.readSources(ctx, who, h.forOwners(who, q), wanted)
	step, err := finder.addEarlier(ctx, q, wanted, out)
	if err == nil && step > q.Step {
		coarser := *q
		coarser.Step = step
		return h.Fetch(ctx, who, &coarser)
	}

	// Thin the points from buffers, copies and older owners, which do not apply the steps themselves.
	for i := 0; i < len(out) && !q.Counted; i++ {
		out[i].Points = q.Steps.Thin(out[i].Points)
	}
	return out, err
}

// forOwners returns the request to send to the owners. It drops the steps if the beginning of a series
// will be cut off because it belongs to another device. The owner does not know where that cut is,
// and could omit the first sample after it.
func (h *History) forOwners(who access.Principal, q *Request) *Request {
	if !q.Steps.Sparse() {
		return q
	}
	for i, at := range q.Addresses {
		if h.vacatedUntil(who, at) > q.From[i] {
			dense := *q
			dense.Steps = steps.Grid{}
			return &dense
		}
	}
	return q
}

// source is a series to read. The zero value is one that was not found.
type source struct {
	key     archive.Key
	unit    string
	removed bool
	orphan  bool  // only this node's copy has it
	until   int64 // for a predecessor, the time from which points belong to another device
	// continued is set for an orphan whose owner may have recorded more than was copied.
	continued bool
}

// readSources reads own series from the archive, and concurrently asks the mounts for the others. The
// archive and each mount get a share of the limit, so that each makes progress.
func (h *History) readSources(ctx context.Context, who access.Principal, q *Request, wanted []source) []Series {
	out := make([]Series, len(wanted))
	keys := make([]archive.Key, len(wanted))
	var stored []int
	mounted := map[router.MountPoint][]int{}
	for i, s := range wanted {
		out[i].Type, keys[i] = s.key.Type, s.key
		switch {
		case s.key.Name == "":
			out[i].Failure = NotFound
		case s.orphan && h.isWithheld(s.key): // it has no points
		case s.orphan || !s.key.IsCopy():
			stored = append(stored, i)
		default:
			point, _ := h.cfg.Links().PointOf(s.key.Path) // without one, the owner is down
			mounted[point] = append(mounted[point], i)
		}
	}

	share := func(part []int) int { return max(1, q.Limit*len(part)/max(1, len(q.Addresses))) }
	var asking sync.WaitGroup
	for point, part := range mounted {
		asking.Go(func() {
			h.ask(ctx, who, point, q, part, share(part), out)
			h.useCopies(ctx, q, keys, part, share(part), out)
		})
	}
	h.readOwn(ctx, q, keys, stored, share(stored), out)
	asking.Wait()

	for i, s := range wanted {
		out[i].Metric = isSeries(s.key.Kind)
		out[i].Removed = s.removed
		if s.orphan && !s.continued {
			endOrphan(&out[i])
		}
	}
	return out
}

// readOwn fills in the elements of out whose indexes are in part, from this node's archive.
func (h *History) readOwn(ctx context.Context, q *Request, keys []archive.Key, part []int, limit int, out []Series) {
	if len(part) == 0 {
		return
	}
	wanted := make([]archive.Key, len(part))
	ranges := make([]archive.Range, len(part))
	for n, i := range part {
		wanted[n] = keys[i]
		ranges[n] = archive.Range{From: q.From[i], Until: q.Until, Step: q.Step, Zone: q.Zone, Limit: limit, Cadence: q.cadence(), Steps: q.Steps}
	}
	results, err := h.archive.ReadInto(ctx, q.Scratch, wanted, ranges, limit)
	if err != nil && len(part) > 1 && ctx.Err() == nil { // one damaged series must not hide the others
		h.readOwn(ctx, q, keys, part[:len(part)/2], max(1, limit/2), out)
		h.readOwn(ctx, q, keys, part[len(part)/2:], max(1, limit/2), out)
		return
	}
	for n, i := range part {
		if s := &out[i]; err != nil {
			s.Result = archive.Result{}
			s.Failure = failureOf(err)
			s.err = err
		} else {
			s.Result = results[n]
		}
	}
}

// failureOf returns the Series.Failure for an error.
func failureOf(err error) string {
	switch model.KindOf(err) {
	case model.KindUnavailable:
		return failedDown
	case model.KindTimeout, model.KindCanceled:
		return TimedOut
	case model.KindUnsupported:
		return failedVersion
	case model.KindDenied, model.KindExhausted:
		return failedRefused
	}
	return failedStorage
}

// Owner returns the node that owns a context.
func (h *History) Owner(c *tree.Context) tree.Hop {
	if controller.Own(c) {
		return tree.Hop{Node: h.cfg.ID, Name: h.cfg.Name}
	}
	return c.Route[len(c.Route)-1]
}

// Missing names the owner of a context that did not answer.
func Missing(owner tree.Hop, at model.Path, failure string) *apiv1.MissingNode {
	return &apiv1.MissingNode{Id: owner.Node.String(), Name: owner.Name, Path: at.String(), Reason: failure}
}
