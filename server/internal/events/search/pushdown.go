package search

import (
	"slices"

	"banyan/internal/condition"
	"banyan/model"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store/eventlog"
)

// pushdown returns the filters that the store can apply to its columns, without knowing the caller.
// If blind is set, the condition does not see what fields refer to.
func pushdown(source, name string, where *condition.Condition, blind bool) eventlog.Pushdown {
	p := eventlog.Pushdown{Source: source, Name: name, Contains: where.Substrings()}
	if where == nil || where.NamesPath() { // paths differ from caller to caller, so such a condition is not pushed down
		return p
	}
	p.Message = where.Reads("message")
	p.Fields = where.Reads("fields")
	p.Count = where.Reads("count")
	p.Time = where.Reads("time")
	p.AnyDigits = where.IgnoresDigits()
	p.Exact = blind || !p.Fields
	p.Test = func(e *model.KeptEvent) bool {
		// References also depend on the caller, so events that have them are left to EventSight.
		return !p.Exact && slices.ContainsFunc(e.Fields, refers) || where.Holds(&condition.Subject{KeptEvent: eventrecorder.WithoutSecrets(e), Shown: router.Unreferred})
	}
	return p
}

func refers(f model.Argument) bool {
	return f.Value.Type() == model.TypeRef || f.Value.Type() == model.TypeTable
}
