package zabbixtemplate

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"
	"strings"

	"banyan/internal/text/charset"
	"banyan/internal/text/yamlfile"

	"go.yaml.in/yaml/v4"
)

// Limits of an export.
const (
	MaxBytes = 8 << 20
	maxDepth = 64
)

// node is an element of an export, in any of its formats. Methods accept nil for a missing element.
type node struct {
	name, text string
	line       int
	children   []*node
	used       bool // the conversion has read it
	reported   bool // it and its descendants need no further note
}

// child returns the first child with a name, or nil, and marks it as used.
func (n *node) child(name string) *node {
	if n != nil {
		for _, c := range n.children {
			if c.name == name {
				c.used = true
				return c
			}
		}
	}
	return nil
}

// raw returns the text of a child as it is.
func (n *node) raw(name string) string {
	if c := n.child(name); c != nil {
		return c.text
	}
	return ""
}

func (n *node) get(name string) string { return strings.TrimSpace(n.raw(name)) }

// list returns the elements of the named lists.
func (n *node) list(names ...string) (all []*node) {
	for _, name := range names {
		if c := n.child(name); c != nil {
			all = append(all, c.children...)
		}
	}
	for _, c := range all {
		c.used = true
	}
	return all
}

// enum returns the value of a child that is an enumeration, or fallback if it is missing. Exports
// before Zabbix 4.4 have numbers instead of names: names lists the names in the order of their
// numbers, with - for an unused number.
func (n *node) enum(name, fallback, names string) string {
	text := n.get(name)
	for i, word := range strings.Fields(names) {
		if text == fmt.Sprint(i) && word != "-" {
			return word
		}
	}
	if text == "" {
		return fallback
	}
	return strings.ToUpper(text)
}

func (n *node) disabled() bool {
	return n.enum("status", "", "ENABLED DISABLED") == "DISABLED" || n.get("discover") == "NO_DISCOVER"
}

const exportHint = "export the template from Zabbix as YAML, XML or JSON"

// parseExport returns the element zabbix_export.
func parseExport(file string, source []byte) (*node, error) {
	r := &yamlfile.Reader{File: file, What: "export", Begin: exportHint, MaxBytes: MaxBytes}
	if len(source) > MaxBytes {
		r.Add(yamlfile.Start, "export fewer templates at a time", "the file has more than %d bytes", MaxBytes)
		return nil, r.Err()
	}
	if text, ok := charset.Decode(source, charset.UTF8); ok { // otherwise each parser names the line
		source = text
	}
	root := &node{}
	switch start := bytes.TrimSpace(source); {
	case bytes.HasPrefix(start, []byte("<")):
		fromXML(r, source, root)
	case bytes.HasPrefix(start, []byte("{")):
		fromJSON(r, source, root)
	default:
		if document := r.Document(source); document != nil {
			(&yamlTree{Reader: r}).fill(root, document, 0, false)
		}
	}
	export := root.child("zabbix_export")
	if r.Good() && export == nil {
		r.Add(yamlfile.Start, exportHint, "the file has no zabbix_export")
	}
	return export, r.Err()
}

// yamlTree builds nodes from YAML.
type yamlTree struct {
	*yamlfile.Reader
	copied int // roughly the bytes that aliases have added
}

// fill copies a YAML node and its descendants into n. copied is true inside an alias or a merge.
func (y *yamlTree) fill(n *node, from *yaml.Node, depth int, copied bool) {
	at := yamlfile.MarkOf(from)
	n.line, copied = from.Line, copied || from.Kind == yaml.AliasNode
	from = y.Resolve(from)
	if !y.Good() {
		return
	} else if copied {
		y.copied += 32 + len(from.Value)
	}
	add := func(name string, value *yaml.Node, copied bool) {
		n.children = append(n.children, &node{name: name})
		y.fill(n.children[len(n.children)-1], value, depth+1, copied)
	}
	switch {
	case y.copied > MaxBytes:
		y.Add(at, "use fewer aliases", "aliases add more than %d bytes", MaxBytes)
	case depth > maxDepth:
		y.Add(at, exportHint, "it is nested more than %d deep", maxDepth)
	case from.Kind == yaml.ScalarNode && from.ShortTag() != "!!null":
		n.text = from.Value
	case from.Kind != yaml.MappingNode:
		for _, value := range from.Content {
			add("", value, copied)
		}
	case slices.ContainsFunc(from.Content, func(key *yaml.Node) bool { return key.Tag == "!!merge" }):
		entries, _ := y.Mapping(from, "the element") // used only for merges, since it allows fewer entries than large exports have
		for _, e := range entries {
			add(e.Name, e.Value, true)
		}
	default:
		seen := map[string]bool{}
		for pair := range slices.Chunk(from.Content, 2) {
			if seen[pair[0].Value] {
				y.Add(yamlfile.MarkOf(pair[0]), "remove one of them", "%.80q is given twice", pair[0].Value)
			}
			seen[pair[0].Value] = true
			add(pair[0].Value, pair[1], copied)
		}
	}
}

func fromXML(r *yamlfile.Reader, source []byte, root *node) {
	d := xml.NewDecoder(bytes.NewReader(source))
	open, texts := []*node{root}, [][]byte{nil}
	for {
		token, err := d.Token()
		line, column := d.InputPos()
		if err == nil && len(open) > maxDepth {
			err = fmt.Errorf("it is nested more than %d deep", maxDepth)
		}
		if err != nil {
			if syntax := (*xml.SyntaxError)(nil); errors.As(err, &syntax) {
				err = errors.New(syntax.Msg)
			}
			if !errors.Is(err, io.EOF) {
				r.Add(yamlfile.Mark{Line: line, Column: column}, exportHint, "this is not XML: %.200v", err)
			}
			return
		}
		last := len(open) - 1
		switch t := token.(type) {
		case xml.StartElement:
			c := &node{name: t.Name.Local, line: line}
			open[last].children = append(open[last].children, c)
			open = append(open, c)
			texts = append(texts, nil)
		case xml.CharData:
			texts[last] = append(texts[last], t...)
		case xml.EndElement:
			open[last].text = string(texts[last])
			open, texts = open[:last], texts[:last]
		}
	}
}

func fromJSON(r *yamlfile.Reader, source []byte, root *node) {
	starts := []int{0}
	for i, c := range source {
		if c == '\n' {
			starts = append(starts, i+1)
		}
	}
	mark := func(offset int64) yamlfile.Mark {
		line := sort.SearchInts(starts, int(max(offset, 1)))
		return yamlfile.Mark{Line: line, Column: max(int(offset)-starts[line-1], 1)}
	}
	if syntax := (*json.SyntaxError)(nil); errors.As(json.Unmarshal(source, new(json.RawMessage)), &syntax) {
		r.Add(mark(syntax.Offset), exportHint, "this is not JSON: %v", syntax)
		return
	}
	d := json.NewDecoder(bytes.NewReader(source))
	d.UseNumber()
	var fill func(n *node, depth int)
	fill = func(n *node, depth int) { // the text is valid, so no token fails
		token, _ := d.Token()
		n.line = mark(d.InputOffset()).Line
		bracket, nested := token.(json.Delim)
		if !nested {
			if token != nil {
				n.text = fmt.Sprint(token)
			}
			return
		}
		if depth > maxDepth {
			r.Add(mark(d.InputOffset()), exportHint, "it is nested more than %d deep", maxDepth)
		}
		for r.Good() && d.More() {
			c := &node{}
			if bracket == '{' {
				key, _ := d.Token()
				c.name, _ = key.(string)
			}
			fill(c, depth+1)
			n.children = append(n.children, c)
		}
		_, _ = d.Token()
	}
	fill(root, 0)
}
