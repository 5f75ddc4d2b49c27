package help

import (
	"fmt"
	"net/url"
	"path"
	"strings"
	"sync"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"
)

// markdown omits raw HTML and links to scripts, as goldmark does by default. It aligns table cells
// with an attribute, because the policy forbids inline styles.
var markdown = sync.OnceValue(func() goldmark.Markdown {
	tables := extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))
	return goldmark.New(
		goldmark.WithExtensions(tables),
		goldmark.WithRendererOptions(renderer.WithNodeRenderers(util.Prioritized(blocks{}, 0))),
	)
})

// document is the syntax tree of a page.
type document struct {
	file   string
	source []byte
	root   ast.Node
	// headings begins with the page's title.
	headings []heading
}

type heading struct {
	Level  int
	Text   string
	Anchor string
}

// load returns the page at an address, with an id on each heading.
func (m *manual) load(address string) *document {
	d := &document{file: m.pages[address]}
	d.source = contentOf(m.files, d.file)
	d.root = markdown().Parser().Parse(text.NewReader(d.source))

	taken := map[string]bool{}
	for _, node := range descendants[*ast.Heading](d.root) {
		title := d.textOf(node)
		anchor := anchorOf(title)
		for n := 1; taken[anchor]; n++ {
			anchor = fmt.Sprintf("%s-%d", anchorOf(title), n)
		}
		taken[anchor] = true

		node.SetAttributeString("id", anchor)
		d.headings = append(d.headings, heading{Level: node.Level, Text: title, Anchor: anchor})
	}
	return d
}

func (d *document) title() string {
	if len(d.headings) == 0 {
		return addressOf(d.file)
	}
	return d.headings[0].Text
}

// anchorOf returns the anchor that GitHub gives to a heading, so that one link works in both places.
func anchorOf(title string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ', r == '-':
			return '-'
		case r == '_', isWordRune(r):
			return unicode.ToLower(r)
		}
		return -1
	}, title)
}

// target returns the file that a link names, and the link's fragment with its "#". The file is empty
// for a link to another site, or within the page.
func (d *document) target(destination []byte) (file, fragment string) {
	link, err := url.Parse(string(destination))
	if err != nil || link.IsAbs() || link.Path == "" {
		return "", ""
	}
	if link.Fragment != "" {
		fragment = "#" + link.Fragment
	}
	return path.Join(path.Dir(d.file), link.Path), fragment
}

// textOf returns the text below a node on one line, without markup, pictures and code blocks.
func (d *document) textOf(node ast.Node) string {
	var plain strings.Builder
	_ = ast.Walk(node, func(n ast.Node, entering bool) (ast.WalkStatus, error) { // it returns no error
		if n.Kind() == ast.KindImage {
			return ast.WalkSkipChildren, nil
		}
		if n.Type() == ast.TypeBlock {
			plain.WriteByte(' ')
		}
		if t, isText := n.(*ast.Text); isText && entering {
			plain.Write(util.UnescapePunctuations(t.Value(d.source)))
			if t.SoftLineBreak() {
				plain.WriteByte(' ')
			}
		}
		return ast.WalkContinue, nil
	})
	return oneLine(plain.String())
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// descendants lists the nodes of one type at and below root, in the order of the text.
func descendants[T ast.Node](root ast.Node) []T {
	var found []T
	_ = ast.Walk(root, func(n ast.Node, entering bool) (ast.WalkStatus, error) { // it returns no error
		if node, matches := n.(T); matches && entering {
			found = append(found, node)
		}
		return ast.WalkContinue, nil
	})
	return found
}
