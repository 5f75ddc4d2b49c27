// Package tenantpath converts between the paths of a node and paths that are relative to a tenant's
// home, by their text alone. It does not check that a tenant exists, and confines nothing: package
// isolation does.
package tenantpath

import (
	"cmp"
	"strings"

	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

var (
	homeAbove = lazyregexp.New(`^(.*?/tenants/[^/]+)/(sites/[^/]+/)?`)
	pathLike  = lazyregexp.New(`[\w.*}-]*/[\w.*/-]*`)

	// isList matches paths and patterns that are separated by commas, each perhaps with a delay or a name.
	isList = lazyregexp.New(`^[\s,]*((\d\S*\s+)?/[^\s,]*\s*(,[\s,]*|$))+$`)
	// These match the text before a path in a command, and in code.
	afterVerb      = lazyregexp.New(`(^|=>)\s*(set|call)\s+$`)
	afterPathName  = lazyregexp.New(`(^|[^.\w])path("\s*:|\s*[=!][=~]?|\.(below|startsWith)\()\s*\\?["']$`)
	afterSeparator = lazyregexp.New(`((^|[^.\w])\w+\(|[:,\[])\s*\\?["']$|[^|]\|$`)
	inUsualFolder  = lazyregexp.New(`^/(alerts|devices|models|reports|sites)(/|$)`)
)

// lookBehind is how much of the text before a path decides whether it is one.
const lookBehind = 64

// HomeOf returns the home /.../tenants/NAME that a context lies below. The contexts of a tenant's
// probes have none, since their settings hold the probe's paths.
func HomeOf(context model.Path) (model.Path, bool) {
	found := homeAbove.FindStringSubmatch(context.String())
	if found == nil || found[2] != "" {
		return model.Root, false
	}
	return model.MustPath(found[1]), true
}

// Resolve returns a setting's value with each path as a node has it that sees the tenant at home. A path
// may be relative to the home, or as the tenant's worker or a node above it shows it. Patterns that already
// reach into the home, such as /**, and paths of other tenants, stay as they are.
func Resolve(v model.Value, home model.Path) model.Value {
	if to, isRef := v.Ref(); isRef {
		if path, err := model.ParsePath(resolve(to.Path.String(), home)); err == nil {
			return model.Ref(model.Address{Path: path, Name: to.Name})
		}
	}
	if v.Type() == model.TypeString {
		return model.String(resolveText(v.Text(), home))
	}

	table := v.Table()
	if table == nil {
		return v
	}
	copied := &model.Table{Columns: table.Columns}
	for _, row := range table.Rows {
		cells := make([]model.Value, len(row))
		for i, cell := range row {
			cells[i] = Resolve(cell, home)
		}
		copied.Rows = append(copied.Rows, cells)
	}
	return model.TableValue(copied)
}

// resolveText resolves the paths of a list, a command or code. Other text that looks like a path, such
// as a file name that a condition compares, must keep its meaning.
func resolveText(text string, home model.Path) string {
	list := isList.MatchString(text)
	return replace(text, func(before, path string) string {
		switch {
		case list && (before == "" || strings.ContainsAny(before[len(before)-1:], ", \t\r\n")):
		case afterVerb.MatchString(before), afterPathName.MatchString(before):
		case afterSeparator.MatchString(before) && inUsualFolder.MatchString(cut(path, home)):
		default:
			return path
		}
		return resolve(path, home)
	})
}

func resolve(path string, home model.Path) string {
	if below := cut(path, home); below != path {
		return home.String() + below
	}
	first, _, _ := strings.Cut(path[1:], "/")
	if first == "" || first == "tenants" || first == "workers" {
		return path
	}
	if pattern, err := model.ParsePattern(path); strings.Contains(first, "*") && (err != nil || pattern.MayMatchBelow(home)) {
		return path
	}
	return home.String() + path
}

// cut removes the tenant's home from a path, as its worker or any node above that shows it.
func cut(path string, home model.Path) string {
	above, below, found := strings.Cut(path, "/tenants/"+home.Base())
	isWorker := strings.HasSuffix(above[:max(strings.LastIndexByte(above, '/'), 0)], "/workers")
	isHome := found && (above == "" || isWorker) && (below == "" || below[0] == '/')
	if !isHome {
		return path
	}
	return below
}

// Shorten makes the paths in a text that lie below a tenant's home relative to it.
func Shorten(text string, home model.Path) string {
	if !strings.Contains(text, "/tenants/") {
		return text
	}
	return replace(text, func(_, path string) string { return cmp.Or(cut(path, home), path) })
}

// replace changes everything in a text that begins like a path.
func replace(text string, change func(before, path string) string) string {
	var out strings.Builder
	copied := 0
	for _, at := range pathLike.FindAllStringIndex(text, -1) {
		if text[at[0]] == '/' {
			out.WriteString(text[copied:at[0]] + change(text[max(at[0]-lookBehind, 0):at[0]], text[at[0]:at[1]]))
			copied = at[1]
		}
	}
	return out.String() + text[copied:]
}
