package zabbix

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/text/lazyregexp"
)

// element is an element of an XML document, or the document itself.
type element struct {
	name       string
	attributes []xml.Attr
	text       []byte // of its own, without that of its children
	children   []*element
}

// decodeXML ignores namespaces, and expands no entities but the standard ones.
func decodeXML(reply string) (*element, error) {
	if strings.Count(reply, "<")+strings.Count(reply, "=") > maxJSONValues {
		return nil, fmt.Errorf("the reply has more than %d XML tags and attributes", maxJSONValues)
	}
	open := []*element{{}}
	for decoder := xml.NewDecoder(strings.NewReader(reply)); ; {
		token, err := decoder.Token()
		switch {
		case errors.Is(err, io.EOF) && len(open[0].children) > 0:
			return open[0], nil
		case errors.Is(err, io.EOF):
			return nil, errors.New("the reply is not XML")
		case err != nil: // its text may quote the reply
			return nil, fmt.Errorf("byte %d of the reply: malformed XML", decoder.InputOffset())
		}
		switch parent := open[len(open)-1]; t := token.(type) {
		case xml.StartElement:
			child := &element{name: t.Name.Local, attributes: t.Attr}
			parent.children = append(parent.children, child)
			open = append(open, child)
		case xml.EndElement:
			open = open[:len(open)-1]
		case xml.CharData:
			parent.text = append(parent.text, t...)
		}
	}
}

// xpath is the part of XPath that goes from the root to a text or an attribute, child by child.
type xpath []location

// location selects children by name, and then by a position or by a text that they have.
type location struct {
	name     string // or @NAME, or text(); these end a path
	position int    // from 1; 0 for all
	test     xpath
	equals   string
}

const (
	xmlName   = `[A-Za-z_][\w.-]*`
	xmlEnding = `text\(\)|@` + xmlName
)

var (
	xpathEnding = lazyregexp.New(`^/(` + xmlEnding + `)$`)
	xpathStep   = lazyregexp.New(`^/(` + xmlName + `)(?:\[\s*(?:([1-9]\d{0,5})|((?:` + xmlName + `/)*(?:` + xmlEnding + `))\s*=\s*(?:'([^']*)'|"([^"]*)"))\s*\])?`)
)

func parseXPath(text string) (steps xpath, err error) {
	for rest := text; ; {
		if ending := xpathEnding.FindStringSubmatch(rest); ending != nil && len(steps) > 0 {
			return append(steps, location{name: ending[1]}), nil
		}
		found := xpathStep.FindStringSubmatch(rest)
		if found == nil {
			return nil, fmt.Errorf("byte %d of the path: expected /NAME, and at the end /text() or /@NAME", len(text)-len(rest)+1)
		}
		next := location{name: found[1], equals: found[4] + found[5]}
		next.position, _ = strconv.Atoi(found[2])
		for name := range strings.FieldsFuncSeq(found[3], func(c rune) bool { return c == '/' }) {
			next.test = append(next.test, location{name: name})
		}
		steps = append(steps, next)
		rest = rest[len(found[0]):]
	}
}

// texts returns all that the path selects below an element.
func (x xpath) texts(from *element, macros map[string]string) (all []string) {
	if len(x) == 0 {
		return nil
	}
	first := x[0]
	if first.name == "text()" && len(from.text) > 0 {
		return []string{string(from.text)}
	}
	for _, attribute := range from.attributes {
		if first.name == "@"+attribute.Name.Local {
			return []string{attribute.Value}
		}
	}

	wanted, known := withMacros(first.equals, macros)
	position := 0
	for _, child := range from.children {
		if child.name != first.name {
			continue
		}
		passesTest := first.test == nil || known && slices.Contains(first.test.texts(child, nil), wanted)
		if !passesTest {
			continue
		}
		position++
		if first.position == 0 || first.position == position {
			all = append(all, x[1:].texts(child, macros)...)
		}
	}
	return all
}
