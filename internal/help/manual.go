package help

import (
	"html/template"
	"io/fs"
	"path"
	"strings"
	"sync"
)

// manual holds the served files, and what has been rendered from them so far. An address is a URL
// relative to /help/, such as "guides/backup". The address of the front page is empty.
type manual struct {
	files fs.FS
	// pages has the Markdown file of each address.
	pages map[string]string
	// resources has the pages, pictures and assets by address. Each is made once, on request.
	resources map[string]func() resource
	contents  func() []part
	// frontNavigation is the navigation of the front page, which search results also use.
	frontNavigation func() template.HTML

	// searching serializes searches, so that together they use at most one CPU.
	searching sync.Mutex
	index     func() *index
}

func newManual(files fs.FS) *manual {
	m := &manual{files: files, pages: map[string]string{}, resources: assetsOf(files)}
	m.contents = sync.OnceValue(m.listContents)
	m.frontNavigation = sync.OnceValue(func() template.HTML { return m.renderNavigation("") })
	m.index = sync.OnceValue(m.buildIndex)

	// Walking embedded files cannot fail.
	_ = fs.WalkDir(files, ".", func(file string, _ fs.DirEntry, _ error) error {
		address := addressOf(file)
		switch path.Ext(file) {
		case ".md":
			m.pages[address] = file
			m.resources[address] = sync.OnceValue(func() resource { return compressed(typeHTML, m.renderPage(address)) })
		case ".png":
			m.resources[address] = embedded(files, file, "image/png")
		}
		return nil
	})
	return m
}

// addressOf returns the address of a file, such as "devices/snmp" for devices/snmp/README.md.
func addressOf(file string) string {
	address := strings.TrimPrefix(file, "docs/")
	address = strings.TrimSuffix(address, "README.md")
	address = strings.TrimSuffix(address, ".md")
	return strings.ToLower(strings.TrimSuffix(address, "/"))
}

// rootFrom returns the relative URL of /help/ from an address. All links are relative, so that the
// manual also works below a reverse proxy's path prefix, as the console does.
func rootFrom(address string) string {
	if depth := strings.Count(address, "/"); depth > 0 {
		return strings.Repeat("../", depth)
	}
	return "./"
}

// contentOf returns a file that is known to be embedded.
func contentOf(files fs.FS, file string) []byte {
	content, _ := fs.ReadFile(files, file)
	return content
}
