package yamlfile

import (
	"bytes"
	"fmt"
	"regexp"
	"strconv"
	"unicode/utf16"

	"go.yaml.in/yaml/v4"
)

var (
	// surrogatePair matches an emoji as JSON escapes it. It also matches an escaped backslash, to skip it.
	surrogatePair = regexp.MustCompile(`\\\\|\\u([dD][89abAB][[:xdigit:]]{2})\\u([dD][c-fC-F][[:xdigit:]]{2})`)
	longEscape    = regexp.MustCompile(`\\U00[0-9A-F]{6}`)
)

// load parses YAML. The library refuses surrogate pairs, so it gets them as the escapes \U0001F600. Outside
// double quotes they are plain text, which is restored; a file with both forms is left as it is.
func load(source []byte, document *yaml.Node) error {
	written := map[string]string{}
	if bytes.Contains(source, []byte(`\u`)) && !longEscape.Match(source) {
		source = surrogatePair.ReplaceAllFunc(source, func(pair []byte) []byte {
			halves := surrogatePair.FindSubmatch(pair)
			high, _ := strconv.ParseUint(string(halves[1]), 16, 16) // 0 for a backslash
			low, _ := strconv.ParseUint(string(halves[2]), 16, 16)
			if high == 0 {
				return pair
			}
			escape := fmt.Sprintf(`\U%08X`, utf16.DecodeRune(rune(high), rune(low)))
			written[escape] = string(pair)
			return []byte(escape)
		})
	}
	err := yaml.Load(source, document)
	if err == nil && len(written) > 0 {
		restorePairs(document, written)
	}
	return err
}

func restorePairs(n *yaml.Node, written map[string]string) {
	if n.Style&yaml.DoubleQuotedStyle == 0 {
		n.Value = longEscape.ReplaceAllStringFunc(n.Value, func(escape string) string { return written[escape] })
	}
	for _, child := range n.Content {
		restorePairs(child, written)
	}
}
