package picture

import (
	"bytes"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"

	"banyan/internal/text/charset"
)

const (
	maxSVGDepth = 100
	// maxSVGNesting is how deep SVG files may be embedded in each other, as draw.io does with icons.
	maxSVGNesting = 2
	// maxSVGElements bounds what a browser draws once every <use> is expanded.
	maxSVGElements = 200_000
)

// element is a node of a sanitised drawing. One without a name is text.
type element struct {
	name     xml.Name
	attrs    []xml.Attr
	children []*element
	text     string
}

// sanitizeSVG rebuilds a drawing from the allow-lists, so that a browser never parses the uploaded
// bytes. It drops what does not change the picture: editors' data, comments and the targets of
// links. Anything that could run or load something is an error that names its line.
func sanitizeSVG(file []byte, nesting int) ([]byte, error) {
	if nesting > maxSVGNesting {
		return nil, errors.New("SVG files are embedded too deeply")
	}
	p := svgParser{decoder: xml.NewDecoder(bytes.NewReader(charset.WithoutMark(file))), nesting: nesting, ids: map[string]*element{}}
	p.decoder.CharsetReader = func(string, io.Reader) (io.Reader, error) { return nil, errors.New("save the file as UTF-8") }
	root, err := p.document()
	if syntax := (*xml.SyntaxError)(nil); errors.As(err, &syntax) {
		return nil, fmt.Errorf("line %d is not valid XML: %.100s", syntax.Line, syntax.Msg)
	} else if err != nil {
		line, _ := p.decoder.InputPos()
		return nil, fmt.Errorf("line %d: %w", line, err)
	}
	if p.expandedCount(root, map[*element]int{}) > maxSVGElements {
		return nil, errors.New("its <use> elements refer to themselves, or expand to more than 200,000 elements")
	}
	var out bytes.Buffer
	root.write(&out, "")
	return out.Bytes(), nil
}

func looksLikeXML(file []byte) bool {
	return bytes.HasPrefix(bytes.TrimSpace(charset.WithoutMark(file)), []byte("<"))
}

type svgParser struct {
	decoder *xml.Decoder
	nesting int
	ids     map[string]*element
}

func (p *svgParser) document() (*element, error) {
	for {
		token, err := p.decoder.Token()
		if errors.Is(err, io.EOF) {
			return nil, errors.New("there is no <svg> element")
		} else if err != nil {
			return nil, err
		}
		if start, ok := token.(xml.StartElement); ok {
			if start.Name != (xml.Name{Space: svgSpace, Local: "svg"}) {
				return nil, fmt.Errorf("the file must begin with <svg xmlns=%q>", svgSpace)
			}
			return p.element(start, 0)
		}
	}
}

// element reads up to the end tag. It returns nil for an element that is dropped.
func (p *svgParser) element(start xml.StartElement, depth int) (*element, error) {
	allowed, drawn := allowedElements[start.Name.Space]
	switch {
	case !drawn && start.Name.Space != mathSpace, droppedElements[start.Name.Local]:
		return nil, p.decoder.Skip()
	case !allowed[start.Name.Local]:
		return nil, fmt.Errorf("the element <%.40s> is not allowed", start.Name.Local)
	case depth > maxSVGDepth:
		return nil, fmt.Errorf("elements are nested more than %d deep", maxSVGDepth)
	}
	e := &element{name: start.Name}
	for _, attr := range start.Attr {
		if err := p.attribute(e, attr); err != nil {
			return nil, fmt.Errorf("%.40s of <%s> %w", attr.Name.Local, e.name.Local, err)
		}
	}
	if err := p.content(e, depth); err != nil {
		return nil, err
	}
	if e.name.Local == "style" {
		// The parts of a style sheet are joined first: a comment could split a word.
		var sheet strings.Builder
		for _, child := range e.children {
			sheet.WriteString(child.text)
		}
		e.children = []*element{{text: sheet.String()}}
		if err := checkCSS(sheet.String()); err != nil {
			return nil, fmt.Errorf("<style> %w", err)
		}
	}
	return e, nil
}

func (p *svgParser) content(e *element, depth int) error {
	for {
		token, err := p.decoder.Token()
		if err != nil {
			return err
		}
		switch token := token.(type) {
		case xml.EndElement:
			return nil
		case xml.CharData:
			if len(token) == 0 {
				continue
			}
			e.children = append(e.children, &element{text: string(token)})
		case xml.StartElement:
			child, err := p.element(token, depth+1)
			if err != nil {
				return err
			}
			if child != nil {
				e.children = append(e.children, child)
			}
		}
	}
}

func (p *svgParser) attribute(e *element, attr xml.Attr) (err error) {
	name, value := attr.Name.Local, attr.Value
	switch space := attr.Name.Space; {
	case space == xmlSpace && name == "space":
		name = "xml:space"
	case name == "href" && (space == "" || space == xlinkSpace):
		if e.name.Local == "a" {
			return nil
		}
		value, err = p.reference(e, strings.TrimSpace(value))
	case space != "":
		return nil
	case strings.HasPrefix(strings.ToLower(name), "on"):
		return errors.New("is a script, which is not allowed")
	case !allowedAttributes[name]:
		return nil
	case name != "id" && name != "class":
		err = checkCSS(value)
	}
	if e.attr(name) != nil {
		return err // it has both href and xlink:href
	}
	if name == "id" && p.ids[value] == nil {
		p.ids[value] = e
	}
	e.attrs = append(e.attrs, xml.Attr{Name: xml.Name{Local: name}, Value: value})
	return err
}

// reference checks the target of an href. It allows a part of the same file and, for an <image>, an
// embedded picture.
func (p *svgParser) reference(e *element, target string) (string, error) {
	isImage := e.name.Local == "image" || e.name.Local == "feImage"
	if strings.HasPrefix(target, "#") && e.name.Local != "image" {
		return target, nil
	}
	head, data, embedded := strings.Cut(target, ";base64,")
	if !isImage || !embedded || !strings.HasPrefix(head, "data:image/") {
		return "", fmt.Errorf("refers to %.60q, outside of the file: embed it", target)
	}
	file, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(data), ""))
	if err != nil {
		return "", errors.New("is not valid base64")
	}
	file, mediaType, err := check(file, p.nesting+1)
	if err != nil {
		return "", fmt.Errorf("embeds a picture that is refused: %w", err)
	}
	return "data:" + mediaType + ";base64," + base64.StdEncoding.EncodeToString(file), nil
}

// expandedCount counts the elements that e draws once each <use> is expanded. It stops just above the
// limit, which is also the result for a cycle.
func (p *svgParser) expandedCount(e *element, counted map[*element]int) int {
	if count, known := counted[e]; known || e == nil || e.name.Local == "" {
		return count
	}
	counted[e] = maxSVGElements + 1
	count := 1
	if href := e.attr("href"); href != nil && e.name.Local == "use" {
		count += p.expandedCount(p.ids[fragment(href.Value)], counted)
	}
	for _, child := range e.children {
		count = min(count+p.expandedCount(child, counted), maxSVGElements+1)
	}
	counted[e] = count
	return count
}

// fragment returns the ID that a reference names. Browsers decode it first.
func fragment(href string) string {
	if id, err := url.PathUnescape(href[1:]); err == nil {
		return id
	}
	return href[1:]
}

func (e *element) attr(name string) *xml.Attr {
	for i := range e.attrs {
		if e.attrs[i].Name.Local == name {
			return &e.attrs[i]
		}
	}
	return nil
}

var (
	textEscaper      = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", "\r", "&#13;")
	attributeEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", `"`, "&quot;", "\r", "&#13;")
)

func (e *element) write(out *bytes.Buffer, outerSpace string) {
	if e.name.Local == "" {
		out.WriteString(textEscaper.Replace(e.text))
		return
	}
	out.WriteString("<" + e.name.Local)
	if e.name.Space != outerSpace {
		out.WriteString(` xmlns="` + e.name.Space + `"`)
	}
	for _, attr := range e.attrs {
		out.WriteString(" " + attr.Name.Local + `="` + attributeEscaper.Replace(attr.Value) + `"`)
	}
	if len(e.children) == 0 {
		out.WriteString("/>")
		return
	}
	out.WriteString(">")
	for _, child := range e.children {
		child.write(out, e.name.Space)
	}
	out.WriteString("</" + e.name.Local + ">")
}
