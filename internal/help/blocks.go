package help

import (
	"fmt"
	"html"
	"strings"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/util"
)

// blocks renders the elements that differ from goldmark's. The writer reports errors when flushed.
type blocks struct{}

// RegisterFuncs implements renderer.NodeRenderer.
func (blocks) RegisterFuncs(r renderer.NodeRendererFuncRegisterer) {
	r.Register(ast.KindHeading, renderHeading)
	r.Register(ast.KindCodeBlock, renderCode)
	r.Register(ast.KindFencedCodeBlock, renderCode)
}

// renderHeading makes a heading a link to itself.
func renderHeading(w util.BufWriter, _ []byte, node ast.Node, entering bool) (ast.WalkStatus, error) {
	level := node.(*ast.Heading).Level
	if entering {
		anchor, _ := node.AttributeString("id") // has no character that needs escaping
		_, _ = fmt.Fprintf(w, `<h%d id="%s"><a href="#%[2]s">`, level, anchor)
	} else {
		_, _ = fmt.Fprintf(w, "</a></h%d>\n", level)
	}
	return ast.WalkContinue, nil
}

// renderCode shows the file name of a block such as "yaml site.yaml", and sets the commands of a
// console block apart from their output.
func renderCode(w util.BufWriter, source []byte, node ast.Node, entering bool) (ast.WalkStatus, error) {
	if !entering {
		return ast.WalkContinue, nil
	}

	var language, file string
	if fenced, is := node.(*ast.FencedCodeBlock); is && fenced.Info != nil {
		language, file, _ = strings.Cut(string(fenced.Info.Value(source)), " ")
	}
	if file != "" {
		_, _ = fmt.Fprintf(w, `<p class="file">%s</p>`, html.EscapeString(file))
	}

	_, _ = w.WriteString(`<pre tabindex="0"><code>`)
	continued := false
	for line := range strings.Lines(string(node.Lines().Value(source))) {
		isCommand := continued || strings.HasPrefix(line, "$ ")
		continued = isCommand && strings.HasSuffix(line, "\\\n")
		if language == "console" && !isCommand {
			_, _ = fmt.Fprintf(w, "<samp>%s</samp>", html.EscapeString(line))
		} else {
			_, _ = w.WriteString(html.EscapeString(line))
		}
	}
	_, _ = w.WriteString("</code></pre>\n")
	return ast.WalkContinue, nil
}
