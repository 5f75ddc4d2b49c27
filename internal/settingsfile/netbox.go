package settingsfile

import (
	"crypto/sha256"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"banyan/internal/text/yamlfile"
	"banyan/model"

	"golang.org/x/text/unicode/norm"
)

// netboxAddresses are the columns in which NetBox exports addresses with their prefix length.
var netboxAddresses = []string{"IP Address", "IPv4 Address", "IPv6 Address", "OOB IP", "primary_ip", "primary_ip4", "primary_ip6"}

// addressColumns returns NetBox's address columns if any of them has a prefix length, and else nil.
func addressColumns(table *model.Sheet) (columns []int) {
	for _, name := range netboxAddresses {
		columns = append(columns, table.Find(name)...)
	}
	for _, row := range table.Rows {
		for _, column := range columns {
			if !table.Fit(row) {
				break
			}
			if _, err := netip.ParsePrefix(row[column].Text); err == nil {
				return columns
			}
		}
	}
	return nil
}

// blank reports whether a cell is empty. Some versions of NetBox export a dash for an empty cell.
func blank(text string) bool { return text == "" || text == "—" || text == "&mdash;" }

// maxNamedRows is how many rows without an address are named. Most of an inventory can be passive.
const maxNamedRows = 5

// netbox adapts the rows of a NetBox export to a template. It strips the prefix length from the
// addresses that the template's settings use, and skips rows without an address, with a note.
// Lists from other sources are left unchanged.
func (f *File) netbox(t *template, list *rows) {
	if len(list.instances) == 0 {
		return
	}
	table := list.instances[0].sheet
	columns := addressColumns(table)
	if columns == nil {
		return
	}
	settings := &template{}
	for _, s := range t.body.settings {
		settings.collectNestedVariables(&File{problems: newProblems(&yamlfile.Reader{})}, s.value, 0) // problems were already reported
	}
	leftOut := 0
	list.instances = slices.DeleteFunc(list.instances, func(i *instance) bool {
		i.fromNetbox = true
		address := ""
		for _, v := range settings.variables {
			c, given := i.values[v.name]
			if !given || !slices.Contains(columns, c.column) {
				continue
			}
			if blank(c.text) {
				if leftOut++; leftOut <= maxNamedRows {
					f.Notes = append(f.Notes, fmt.Sprintf("%s:%d: left out, because it has no %s", i.at.file, i.at.Line, table.Header[c.column].Text))
				}
				return true
			}
			if prefix, err := netip.ParsePrefix(c.text); err == nil {
				c.text = prefix.Addr().String()
				c.ipv6 = prefix.Addr().Is6()
			}
			i.values[v.name], address = c, c.text
		}
		for name, c := range i.values {
			switch {
			case address == "":
			case slices.Contains(table.Find("Name"), c.column) && (blank(c.text) || c.text == "Unnamed device"):
				c.text = address
			case blank(c.text):
				c.text = ""
			}
			i.values[name] = c
		}
		i.addressed = address != ""
		return false
	})
	if leftOut > maxNamedRows {
		f.Notes = append(f.Notes, fmt.Sprintf("%s: %d rows in all are left out, because they have no address", list.what, leftOut))
	}
}

// forPath returns the instance to substitute into a path. For a NetBox export, its values are
// converted to valid path segments.
func (i *instance) forPath() *instance {
	if !i.fromNetbox {
		return i
	}
	made := &instance{values: make(map[string]cell, len(i.values)), at: i.at}
	for name, c := range i.values {
		// For compatibility, a slash still starts a new path level in lists that need no conversion.
		if _, err := model.ParsePath("/" + c.text); c.text != "" && (err != nil || i.addressed) {
			c.text, c.ipv6 = segmentOf(c.text), false
		}
		made.values[name] = c
	}
	return made
}

// segmentOf turns a name into a path segment. The result does not depend on other rows, so it is
// the same in the next export. If letters are lost, a hash suffix keeps different names distinct.
func segmentOf(name string) string {
	if model.CheckSegment(name) == nil {
		return name
	}
	lost := false
	segment := strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Mn, r):
			return -1
		case r != '-' && model.CheckSegment("x"+string(r)) == nil:
			return r
		}
		lost = lost || unicode.IsLetter(r) || unicode.IsDigit(r)
		return ' '
	}, norm.NFD.String(strings.ReplaceAll(name, "ß", "ss")))), "-")
	if !lost && model.CheckSegment(segment) == nil {
		return segment
	}
	sum := sha256.Sum256([]byte(name))
	return strings.TrimPrefix(fmt.Sprintf("%.200s-%x", segment, sum[:4]), "-")
}

// textBetween returns the cell's text for insertion between before and after. An IPv6 address
// needs brackets in a URL and before a port.
func (c cell) textBetween(before, after string) string {
	if c.ipv6 && (strings.HasSuffix(before, "://") || strings.HasPrefix(after, ":")) {
		return "[" + c.text + "]"
	}
	return c.text
}
