package alerts

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/blind"
)

// SupposedLimit is the alert of a limit, with the one that would say that it is blind.
type SupposedLimit struct {
	Limit Supposed `json:"limit"`
	Blind Supposed `json:"blind,omitzero"` // zero if blind-limit does not run
}

// supposeBlindness finds the limits that are blind now, and those whose values could stop
// unnoticed. It skips definitions that have turned report_blind off.
func (e *engine) supposeBlindness(all Watches, viewer *author) {
	e.scanBlindLimits()
	note := func(values []blind.Watched, field func(*Watch) *model.Path) {
		for _, value := range values {
			for _, w := range e.watchesOf(value.At, all, viewer) {
				if first := field(w); first.IsRoot() || value.Definition.Compare(*first) < 0 {
					*first = value.Definition
				}
			}
		}
	}
	note(e.blind.Unnoticed(), func(w *Watch) *model.Path { return &w.Unnoticed })
	note(e.blind.Broken(), func(w *Watch) *model.Path { return &w.Blind })
}

// watchesOf returns the entries that a variable counts for, if the viewer sees it. It may be gone.
func (e *engine) watchesOf(at model.Address, all Watches, viewer *author) []*Watch {
	kind := ""
	if c, there := e.Tree.Lookup(at.Path); there {
		kind = c.Schema.Kind
	}
	w, _ := all.above(at.Path)
	if _, ofDevice := e.deviceOf(at.Path); w == nil && !ofDevice { // a model, or a series that is pushed to a receiver
		w = all[model.Root]
	}
	if w == nil || !viewer.sees(e.decider, at.Path, kind, model.EntryVariable, at.Name) {
		return nil
	}
	return w.withTopic(at.Path, kind)
}

// supposedLimits returns the users' definitions that rely on blind-limit, by their paths.
func (e *engine) supposedLimits() map[model.Path]SupposedLimit {
	limits := map[model.Path]SupposedLimit{}
	for path, d := range e.definitions {
		if d.builtin != "" || d.missingFor > 0 || !d.asksForBlindLimit() {
			continue
		}
		l := SupposedLimit{Limit: Supposed{Definition: path, Severity: d.limitOf().Severity, Local: d.local}}
		if by := e.blindDefinition(path); by != nil {
			l.Blind = Supposed{Definition: by.path, Severity: min(by.severity, l.Limit.Severity), Local: by.local || d.local}
		}
		limits[path] = l
	}
	return limits
}

func (w *Watch) addLimits(limits map[model.Path]SupposedLimit) {
	for _, definition := range slices.SortedFunc(slices.Values(w.Definitions), model.Path.Compare) {
		if l, relies := limits[definition]; relies {
			w.Limits = append(w.Limits, l)
		}
	}
}
