package help

import (
	"bytes"
	"html/template"
	"io/fs"
	"sync"

	"github.com/yuin/goldmark/ast"
	tableast "github.com/yuin/goldmark/extension/ast"
)

var templates = sync.OnceValue(func() *template.Template {
	return template.Must(template.ParseFS(assets, "assets/*.html"))
})

// view is what assets/page.html shows: a page's body, a search's results, or else "not found".
type view struct {
	Title      string
	Address    string
	Root       string
	Navigation template.HTML

	Body    template.HTML
	Outline []heading

	Query   string
	Results []result
}

func (m *manual) renderPage(address string) []byte {
	d := m.load(address)
	m.rewriteLinks(d, rootFrom(address))
	for _, table := range descendants[*tableast.Table](d.root) {
		table.SetAttributeString("tabindex", "0") // a wide table scrolls, also by keyboard
	}

	var body bytes.Buffer
	_ = markdown().Renderer().Render(&body, d.source, d.root) // writing to a buffer cannot fail

	v := view{Title: d.title(), Address: address, Navigation: m.renderNavigation(address)}
	v.Body = template.HTML(body.String()) //nolint:gosec // the renderer escapes text and omits raw HTML
	for _, h := range d.headings {
		if h.Level == 2 || h.Level == 3 {
			v.Outline = append(v.Outline, h)
		}
	}
	return render(v)
}

func (m *manual) renderResults(query string, results []result) []byte {
	return render(view{Title: "Search: " + query, Query: query, Results: results, Navigation: m.frontNavigation()})
}

func renderNotFound(address string) []byte {
	// The root is repeated in every link, so a path of many slashes must not make it long.
	const maxRoot = len("../") * 8
	if len(rootFrom(address)) > maxRoot {
		return []byte("There is no such page.\n")
	}
	return render(view{Title: "There is no such page", Address: address})
}

func (m *manual) renderNavigation(address string) template.HTML {
	data := map[string]any{"Address": address, "Root": rootFrom(address), "Contents": m.contents()}
	return template.HTML(execute("contents.html", data)) //nolint:gosec // made by a template
}

func render(v view) []byte {
	v.Root = rootFrom(v.Address)
	return execute("page.html", v)
}

func execute(name string, data any) []byte {
	var out bytes.Buffer
	if err := templates().ExecuteTemplate(&out, name, data); err != nil {
		panic(err) // the template does not fit its data
	}
	return out.Bytes()
}

// rewriteLinks points a page's links and pictures at their addresses.
func (m *manual) rewriteLinks(d *document, root string) {
	for _, image := range descendants[*ast.Image](d.root) {
		if file, _ := d.target(image.Destination); file != "" {
			image.Destination = []byte(root + addressOf(file))
		}
	}

	for _, link := range descendants[*ast.Link](d.root) {
		file, fragment := d.target(link.Destination)
		if file == "" {
			continue
		}
		if _, err := fs.Stat(m.files, file); err != nil {
			unlink(link, file)
			continue
		}
		link.Destination = []byte(root + addressOf(file) + fragment)
	}
}

// unlink replaces a link to a file that is not served by its text, and says where the file is.
func unlink(link *ast.Link, file string) {
	parent := link.Parent()
	for link.HasChildren() {
		parent.InsertBefore(parent, link, link.FirstChild())
	}
	parent.ReplaceChild(parent, link, ast.NewString([]byte(" ("+file+" in the source tree)")))
}
