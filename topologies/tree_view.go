package topologies

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server"
)

// branch is a context in the live tree view, or an intermediate path segment.
type branch struct {
	segment   string
	kind      string
	variables []*apiv1.Reading
	children  []*branch
}

// readBranch reads the subtree at path, leaving out contexts without values.
func readBranch(ctx context.Context, c *Client, path model.Path, entry *apiv1.Entry) (*branch, error) {
	b := &branch{segment: path.Base(), kind: entry.GetKind()}
	if b.kind != "" {
		info, there, err := c.lookup(ctx, path)
		if err != nil {
			return nil, err
		}
		if !there {
			return b, nil // removed in the meantime
		}
		for _, v := range info.GetVariables() {
			if r := v.GetReading(); r.GetTime() != "" || r.GetValue() != nil {
				b.variables = append(b.variables, r)
			}
		}
	}
	const pageSize = 1000
	for after := ""; entry.GetParent(); {
		list, err := callAPI(ctx, c, c.Tree.List, &apiv1.ListRequest{Path: path.String(), After: after, Limit: pageSize})
		if model.KindOf(err) == model.KindNotFound {
			return b, nil
		}
		if err != nil {
			return nil, err
		}
		for _, e := range list.GetEntries() {
			childPath, err := model.ParsePath(e.GetPath())
			if err != nil {
				return nil, err
			}
			child, err := readBranch(ctx, c, childPath, e)
			if err != nil {
				return nil, err
			}
			if len(child.variables) > 0 || len(child.children) > 0 {
				b.children = append(b.children, child)
			}
			after = childPath.Base()
		}
		if !list.GetMore() {
			break
		}
	}
	return b, nil
}

// detail selects how much of a tree is shown.
type detail struct {
	variables int  // maximum per context
	outside   bool // include the variables of nodes, links, mounts and device discovery
	inside    bool // include the contexts inside devices
}

// nonTerminalDetail is the level of detail when the output is not a terminal.
var nonTerminalDetail = detail{variables: 6, inside: true}

// details are tried in order until the tree fits the window.
var details = []detail{{8, true, true}, {6, true, true}, {4, true, true}, {4, false, true}, {4, false, false}, {3, false, false}, {2, false, false}, {1, false, false}}

// prune returns the tree without the hidden contexts, and without branches left empty by that.
func (d detail) prune(b *branch) *branch {
	pruned := *b
	pruned.children = nil
	device := false
	for _, r := range b.variables {
		device = device || b.kind != server.KindDevices && r.GetName() == devices.VariablePolls // the folder has a total of polls too
	}
	structural := slices.Contains([]string{server.KindDevices, server.KindNode, server.KindMount, server.KindLink}, b.kind)
	if !d.outside && structural {
		pruned.variables = nil
	}
	for _, child := range b.children {
		if device && !d.inside {
			continue
		}
		if child = d.prune(child); len(child.variables) > 0 || len(child.children) > 0 {
			pruned.children = append(pruned.children, child)
		}
	}
	return &pruned
}

// hasUnpolledDevice reports whether any device has yet to be polled.
func (b *branch) hasUnpolledDevice() bool {
	for _, r := range b.variables {
		if r.GetReason() == model.ReasonNotRead.String() {
			return true
		}
	}
	return slices.ContainsFunc(b.children, (*branch).hasUnpolledDevice)
}

// row is a line of the live tree view.
type row struct {
	indent  int
	name    string
	value   string
	quality string // good, uncertain/stale, bad/no-response; empty for a heading
	age     string
	source  string
}

// flatten flattens a tree into rows. It limits the variables shown per context, and counts the rest.
func flatten(b *branch, indent, maxVariables int, now time.Time) []row {
	var rows []row
	variables := slices.Clone(b.variables)
	slices.SortStableFunc(variables, func(x, y *apiv1.Reading) int { return cmp.Compare(rank(x), rank(y)) })
	for i, r := range variables {
		if i == maxVariables && len(variables) > maxVariables+1 {
			rows = append(rows, row{indent: indent, name: fmt.Sprintf("and %d more", len(variables)-maxVariables)})
			break
		}
		rows = append(rows, rowOfReading(r, indent, now))
	}
	for _, child := range b.children {
		name := child.segment
		for len(child.variables) == 0 && len(child.children) == 1 { // join intermediate segments on one line
			child = child.children[0]
			name += "/" + child.segment
		}
		heading := row{indent: indent, name: name}
		if child.kind != "" {
			heading.value = "(" + strings.Map(printable, child.kind) + ")"
		}
		rows = append(append(rows, heading), flatten(child, indent+1, maxVariables, now)...)
	}
	return rows
}

// rank orders variables so that the most useful ones come first.
func rank(r *apiv1.Reading) int {
	switch {
	case r.GetName() == "cpu_percent":
		return 0
	case r.GetUnit() == "%":
		return 1
	case strings.HasPrefix(r.GetName(), "all_"):
		return 3
	}
	return 2
}

func rowOfReading(r *apiv1.Reading, indent int, now time.Time) row {
	quality := r.GetQuality()
	if r.GetReason() != "" {
		quality += "/" + r.GetReason()
	}
	const maxWidth = 28
	v := valueOf(r)
	value := strings.Map(printable, v.String())
	if v.Type() == model.TypeFloat64 {
		value = strconv.FormatFloat(v.Float64(), 'g', 6, 64) // rounded for display; the API has the exact value
	}
	value = truncate(value, maxWidth)
	if r.GetUnit() != "" {
		value += " " + strings.Map(printable, r.GetUnit())
	}
	row := row{indent: indent, name: r.GetName(), value: value, quality: quality}
	if at, err := model.ParseTime(r.GetTime()); err == nil && at != 0 {
		row.age = seconds(now.Sub(at.Std()))
		row.source = at.Std().UTC().Format("15:04:05.000Z")
	}
	return row
}

// seconds formats an age, with tenths below 10 s so that it visibly moves.
func seconds(d time.Duration) string {
	d = max(d, 0) // a clock may be a little ahead
	if d < 10*time.Second {
		return fmt.Sprintf("%.1fs", d.Seconds())
	}
	return shortDuration(d)
}
