package yamlfile

import (
	"bytes"
	"fmt"
	"regexp"
	"unicode/utf8"
)

// falseSpace matches a line up to a no-break or other special space where YAML needs a plain one.
var falseSpace = regexp.MustCompile(`(?m)^[ -]*(?:[^\s#]+:)??([^\PZ ])`)

// findFalseSpace finds the first no-break space in an indentation or after a key. Text copied from a
// web page often has them. YAML treats one as a letter, so its own error messages are misleading.
func findFalseSpace(file string, source []byte) (p Problem, found bool) {
	match := falseSpace.FindSubmatchIndex(source)
	if match == nil {
		return p, false
	}

	lineStart, at := match[0], match[2]
	space, _ := utf8.DecodeRune(source[at:])
	return Problem{
		File: file, Line: 1 + bytes.Count(source[:at], []byte("\n")), Column: 1 + utf8.RuneCount(source[lineStart:at]),
		Text: fmt.Sprintf("this is a no-break or other special space, %U", space), Remedy: "replace each with a plain space",
	}, true
}
