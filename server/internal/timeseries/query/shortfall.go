package query

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/query/lineage"
	"banyan/tree"
)

// ReasonLimit is the reason of a gap for a whole series, which its owner does not record because of max_series.
const ReasonLimit = "series-limit"

// ReasonBad is the reason of a gap in which history has samples that are not good, such as those of
// a device that did not answer. It spans from the first such time of a series to the last.
const ReasonBad = "bad"

// The reasons of gaps, apart from those that history stores. They are sent over links.
const (
	reasonLimit       = ReasonLimit
	reasonDeleted     = "deleted"
	reasonLost        = "lost"
	reasonTags        = "tags-unknown"
	reasonUnlisted    = "removed-unknown"
	reasonNotRecorded = "not-recorded"
	// reasonHeld is for a recorded series that its rule is still holding back.
	reasonHeld = "held-back"
	// reasonOff is for a variable that no policy records. That counts as a gap only if similar variables
	// are recorded. /system, for example, is not recorded, and has variables with the same names as devices.
	reasonOff = "off"
	// reasonRollups marks an estimate rather than a gap.
	reasonRollups = "rollups"
)

const (
	maxListedGaps  = 1000 // with the labels of their series; the same number again for ReasonBad
	maxGapWarnings = 50
)

// gap is a time that a series lacks, in Unix milliseconds.
type gap struct {
	reason      string
	from, until int64
}

// outage is the union of the overlapping gaps that series of one owner have for one reason.
type outage struct {
	gap
	example variable
	series  int
}

type cause struct {
	owner  tree.Hop
	reason string
}

// similarityKey is the same for variables that measure the same thing on different devices.
type similarityKey struct{ kind, name string }

// shortfall collects what the result of a query lacks. It takes little memory however many series
// have gaps. It is not safe for concurrent use.
type shortfall struct {
	missing  []*apiv1.MissingNode
	outages  map[cause][]outage
	listed   []*apiv1.QueryGap
	bad      []*apiv1.QueryGap // kept separately, so that dead devices do not crowd out other gaps
	unlisted map[cause]bool
	tracer   *tracer
	sameTime sameTimes

	// Of the selector that is being read.
	recorded map[similarityKey]bool
	off      []outage
}

// noteMember records what was found for one selected variable. If nothing at all was found, that is no
// evidence that similar variables are recorded.
func (s *shortfall) noteMember(v variable, m member) {
	s.sameTime.note(v, m.sameTime)
	if !m.empty || len(m.gaps) > 0 || m.failure != "" {
		s.note(v, m.gaps, m.failure)
	}
}

// note records a variable that has samples or gaps, or whose owner has failed.
func (s *shortfall) note(v variable, gaps []gap, failure string) {
	if failure != "" {
		s.tracer.add(&v, lineage.Unanswered, "")
	}
	if failure != "" && !slices.ContainsFunc(s.missing, func(m *apiv1.MissingNode) bool { return m.GetId() == v.owner.Node.String() }) {
		s.missing = append(s.missing, history.Missing(v.owner, v.path, failure))
	}
	// An alert finds the series of a missing node by the label "node". This series uses that label for
	// something else, so it is listed explicitly.
	hidesNodeLabel := failure != "" && v.metric != nil && v.metric.own[labelNode] != ""
	if hidesNodeLabel && len(s.listed) < maxListedGaps {
		s.listed = append(s.listed, &apiv1.QueryGap{Labels: v.labels().Map(), Reason: failure})
	}
	if i := slices.IndexFunc(gaps, func(g gap) bool { return g.reason == reasonOff }); i >= 0 {
		s.off = append(s.off, outage{gap: gaps[i], example: v})
		return
	}
	if s.recorded == nil {
		s.recorded = map[similarityKey]bool{}
	}
	s.recorded[similarityKey{v.kind, v.Name}] = true
	s.add(v, gaps)
}

// endSelector is called when all variables of a selector were noted. It decides which of the variables
// that are not recorded count as gaps.
func (s *shortfall) endSelector() {
	for _, o := range s.off {
		if s.recorded[similarityKey{o.example.kind, o.example.Name}] {
			s.add(o.example, []gap{{reasonNotRecorded, o.from, o.until}})
		}
	}
	s.recorded, s.off = nil, nil
}

// add merges the gaps of a variable into the outages, and lists them as far as the limits allow.
func (s *shortfall) add(v variable, gaps []gap) {
	if len(gaps) > 0 && s.outages == nil {
		s.outages, s.unlisted = map[cause][]outage{}, map[cause]bool{}
	}
	for _, g := range gaps {
		s.tracer.addGap(&v, g)
		c := cause{v.owner, g.reason}
		list := s.outages[c]
		i := slices.IndexFunc(list, func(o outage) bool {
			overlaps := o.from < g.until && g.from < o.until
			return g.reason == ReasonBad || overlaps && o.example.isPostponed() == v.isPostponed()
		})
		if i < 0 && len(list) <= maxGapWarnings {
			list = append(list, outage{gap: g, example: v})
			s.outages[c] = list
		}
		if i < 0 {
			i = len(list) - 1
		}
		list[i].from = min(list[i].from, g.from)
		list[i].until = max(list[i].until, g.until)
		listed := &s.listed
		if g.reason == ReasonBad {
			listed = &s.bad
		}
		list[i].series++
		switch {
		case g.reason == reasonRollups:
		case len(*listed) < maxListedGaps:
			*listed = append(*listed, &apiv1.QueryGap{Labels: v.labels().Map(), Reason: g.reason, From: g.from, Until: g.until})
		default:
			s.unlisted[c] = true
		}
	}
}

func (s *shortfall) estimated() bool {
	return slices.ContainsFunc(s.all(), func(o outage) bool { return o.reason == reasonRollups })
}

// all returns the outages, those that concern whole series first.
func (s *shortfall) all() []outage {
	all := slices.Concat(slices.Collect(maps.Values(s.outages))...)
	rank := func(o outage) int {
		if o.reason == ReasonBad {
			return -2
		}
		return slices.Index([]string{reasonRollups, reasonDeleted, reasonLimit}, o.reason)
	}
	slices.SortFunc(all, func(a, b outage) int {
		return cmp.Or(rank(b)-rank(a), cmp.Compare(a.from, b.from), strings.Compare(a.example.owner.Name, b.example.owner.Name), strings.Compare(a.reason, b.reason))
	})
	return all
}

func (s *shortfall) gaps() []*apiv1.QueryGap {
	gaps := slices.Concat(s.listed, s.bad)
	for _, o := range s.all() {
		if owner := o.example.owner; s.unlisted[cause{owner, o.reason}] {
			gaps = append(gaps, &apiv1.QueryGap{Labels: map[string]string{labelNode: owner.Name, labelNodeID: owner.Node.String()}, Reason: o.reason, From: o.from, Until: o.until})
		}
	}
	return gaps
}

func (s *shortfall) warnings() (texts []string) {
	all := s.all()
	for _, o := range all[:min(len(all), maxGapWarnings)] {
		texts = append(texts, o.String())
	}
	if len(all) > maxGapWarnings && all[maxGapWarnings].reason == ReasonBad {
		texts = append(texts, "left out: more nodes than are listed have series without a good value")
	} else if len(all) > maxGapWarnings {
		texts = append(texts, "incomplete: there are more gaps than are listed")
	}
	return append(texts, s.sameTime.warnings()...)
}

func (o outage) String() string {
	at := func(millis int64) model.Time { return model.TimeOf(time.UnixMilli(millis)) }
	which := o.example.address().String()
	if o.series > 1 {
		which = fmt.Sprintf("%d series such as %s", o.series, which)
	}
	switch node := o.example.owner.Name; o.reason {
	case reasonLimit:
		return fmt.Sprintf("incomplete: node %s does not record %s, because it has reached max_series of /history/storage", node, which)
	case ReasonSourceLimit:
		if o.example.isPostponed() {
			return fmt.Sprintf("incomplete: node %s leaves out series, such as of %s at %s, from %s until %s, because it was still creating them; no limit was reached",
				node, o.example.Name, o.example.path, at(o.from), at(o.until))
		}
		return fmt.Sprintf("incomplete: node %s leaves out series, such as of %s at %s, because of max_series or another limit there", node, o.example.Name, o.example.path)
	case reasonTags:
		return fmt.Sprintf("incomplete: the result leaves out %s, because the tags of removed devices are not known", which)
	case reasonUnlisted:
		return fmt.Sprintf("incomplete: the result leaves out any removed devices of node %s, which has not listed them", node)
	case ReasonBad:
		return fmt.Sprintf("left out: node %s has no good value of %s at times between %s and %s", node, which, at(o.from), at(o.until))
	case reasonRollups:
		return fmt.Sprintf("estimated: node %s has only rollups of %s before %s", node, which, at(o.until))
	default:
		return fmt.Sprintf("incomplete: node %s lacks samples of %s from %s until %s (%s)", node, which, at(o.from), at(o.until), o.reason)
	}
}
