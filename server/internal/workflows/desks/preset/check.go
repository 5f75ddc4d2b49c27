package preset

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"banyan/server/internal/core/jsonapi"
)

// Needs is what a ticket's life asks of a desk, besides its Config.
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
	Unchecked []string // what the desk does not tell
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

// oneOf requires that the desk offers one of the names in a setting. An empty offer tells nothing.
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

// unlessHidden drops the error of a list that the account may not read, or that the desk lacks.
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
