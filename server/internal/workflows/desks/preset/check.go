package preset

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"banyan/server/internal/core/jsonapi"
)

// Needs lists the status changes and priorities that tickets need at a desk.
type Needs struct {
	Moves      []Need
	Priorities []string
}

// Need is a change of status, with the setting that names its statuses.
type Need struct {
	Setting string
	Move
}

// Findings is the outcome of a check.
type Findings struct {
	Problems  []string // each names the setting or the right to change
	Unchecked []string // what the desk's API does not let us check
}

func (f *Findings) problem(format string, arguments ...any) {
	f.Problems = append(f.Problems, fmt.Sprintf(format, arguments...))
}

func (f *Findings) unchecked(what ...string) {
	for _, item := range what {
		if !slices.Contains(f.Unchecked, item) {
			f.Unchecked = append(f.Unchecked, item)
		}
	}
}

// oneOf records a problem unless the desk offers one of the wanted names. If the desk lists nothing,
// the setting is recorded as unchecked.
func (f *Findings) oneOf(setting string, offered []string, wanted ...string) {
	switch {
	case len(offered) == 0:
		f.unchecked(setting)
	case !Lists(offered, wanted...):
		f.problem("%s: the desk has no %s, only %s", setting, strings.Join(wanted, " or "), strings.Join(offered, ", "))
	}
}

func (f *Findings) priorities(offered []string, needs Needs) {
	for _, priority := range needs.Priorities {
		f.oneOf("priorities", offered, priority)
	}
}

// Lists reports whether a list has one of the names, in any case.
func Lists(list []string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		return name != "" && slices.ContainsFunc(list, func(item string) bool { return strings.EqualFold(item, name) })
	})
}

// unlessHidden returns err, unless it means that the account may not read a list, or that the desk
// does not have it.
func unlessHidden(err error) error {
	if status := jsonapi.Failure(err).Status; status == http.StatusForbidden || status == http.StatusNotFound {
		return nil
	}
	return err
}

// named is an item of one of a desk's lists.
type named struct{ Name string }

func (n named) name() string { return n.Name }

func namesOf[T interface{ name() string }](items []T) (names []string) {
	for _, item := range items {
		names = append(names, item.name())
	}
	return names
}
