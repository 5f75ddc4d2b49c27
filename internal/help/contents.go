package help

import (
	"maps"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"
)

// part is a top-level part of the navigation: Guides or Reference.
type part struct {
	Title  string
	Groups []group
}

type group struct {
	Title   string
	Entries []entry
}

type entry struct {
	Title   string
	Address string
	// summary is the entry's whole line on the front page.
	summary string
}

// Has reports whether the group lists an address.
func (g group) Has(address string) bool {
	return slices.ContainsFunc(g.Entries, func(e entry) bool { return e.Address == address })
}

// listContents takes the navigation from the front page: each list below a third-level heading is
// a group. The drivers, which that page does not list, are the last group.
func (m *manual) listContents() []part {
	var parts []part
	d := m.load("")
	for _, list := range descendants[*ast.List](d.root) {
		above, isHeading := list.PreviousSibling().(*ast.Heading)
		if !isHeading || above.Level != 3 {
			continue
		}

		title := d.partTitle(above)
		if len(parts) == 0 || parts[len(parts)-1].Title != title {
			parts = append(parts, part{Title: title})
		}
		last := &parts[len(parts)-1]
		last.Groups = append(last.Groups, group{Title: d.textOf(above), Entries: m.entriesOf(d, list)})
	}

	if len(parts) > 0 {
		last := &parts[len(parts)-1]
		last.Groups = append(last.Groups, m.drivers())
	}
	return parts
}

// partTitle returns the second-level heading that a node is below.
func (d *document) partTitle(node ast.Node) string {
	for ; node != nil; node = node.PreviousSibling() {
		if h, isHeading := node.(*ast.Heading); isHeading && h.Level == 2 {
			return d.textOf(h)
		}
	}
	return ""
}

// entriesOf returns the served pages that a list links to.
func (m *manual) entriesOf(d *document, list *ast.List) []entry {
	var entries []entry
	for _, link := range descendants[*ast.Link](list) {
		file, _ := d.target(link.Destination)
		if address := addressOf(file); m.pages[address] == file {
			entries = append(entries, entry{Title: d.textOf(link), Address: address, summary: d.textOf(link.Parent())})
		}
	}
	return entries
}

func (m *manual) drivers() group {
	drivers := group{Title: "Drivers"}
	for _, address := range slices.Sorted(maps.Keys(m.pages)) {
		if strings.HasPrefix(address, "devices/") {
			drivers.Entries = append(drivers.Entries, entry{Title: m.load(address).title(), Address: address})
		}
	}
	return drivers
}
