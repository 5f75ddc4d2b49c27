package promconfig

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"banyan/internal/prometheus/promrules"
	"banyan/internal/text/lazyregexp"
	"banyan/model"

	common "github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"
)

var unquotedSafe = lazyregexp.New(`^[\w/][\w./-]*$`)

// scalar writes a text as YAML. Its readers take any scalar but null as text, so numbers need no quotes.
func scalar(text string) string {
	if unquotedSafe.MatchString(text) && !strings.EqualFold(text, "null") {
		return text
	}
	return promrules.Quoted(text)
}

// blockSafe matches lines that a YAML block scalar can hold unchanged.
var blockSafe = lazyregexp.New(`^([!-~][^\pC\p{Zl}\p{Zp}]*\n)+$`)

// set writes a setting, unless it is empty.
func (j *job) set(name, text string) {
	switch {
	case text == "":
	case len(text) > model.MaxValueBytes:
		j.refuse(j.at(name), "%s has more than %d bytes", name, model.MaxValueBytes)
	case blockSafe.MatchString(text):
		j.settings = fmt.Appendf(j.settings, "      %s: |\n", name)
		for line := range strings.Lines(text) {
			j.settings = fmt.Appendf(j.settings, "        %s", line)
		}
	default:
		j.settings = fmt.Appendf(j.settings, "      %s: %s\n", name, scalar(text))
	}
}

func (j *job) setDuration(name string, d time.Duration) { j.set(name, common.Duration(d).String()) }

func (j *job) setSecret(name string, s secret) {
	if !s.given() {
		return
	}

	reference := strings.TrimPrefix(j.converter.Folder.String(), "/") + "/" + j.segment + "/" + name
	value := promrules.Quoted(s.text)
	if s.file != "" {
		value = "{file: " + scalar(s.file) + "}"
	}
	j.settings = fmt.Appendf(j.settings, "      %s: {secret: %s}\n", name, reference)
	j.secrets = fmt.Appendf(j.secrets, "%s: %s\n", reference, value)
}

// copyBool writes a key as the setting of the same name, unless it has the default.
func (j *job) copyBool(from *section, key string, fallback bool) {
	if value := from.boolean(key, fallback); value != fallback {
		j.set(key, strconv.FormatBool(value))
	}
}

// copyList writes a list as the setting of the same name, with an item on each line, and returns that text.
func (j *job) copyList(key string) string {
	var lines []byte
	for _, item := range j.list(key) {
		lines = append(j.appendFlow(append(lines, "- "...), item), '\n')
	}

	text := string(lines)
	j.noteSecretIn(key, text)
	j.set(key, text)
	return text
}

// appendFlow writes a node on one line, without comments and with its aliases expanded. The node must
// have been read before: a cycle of aliases is then a problem of the file.
func (f *file) appendFlow(out []byte, n *yaml.Node) []byte {
	n = f.Resolve(n)
	separator := ""
	switch {
	case !f.Good(), len(out) > model.MaxValueBytes: // it will not be used
		return out
	case n.Tag == "!!null":
		return append(out, "null"...)
	case n.Kind == yaml.ScalarNode:
		return append(out, scalar(n.Value)...)
	case n.Kind == yaml.SequenceNode:
		out = append(out, '[')
		for _, item := range n.Content {
			out = f.appendFlow(append(out, separator...), item)
			separator = ", "
		}
		return append(out, ']')
	}

	out = append(out, '{')
	entries, _ := f.Mapping(n, "a mapping")
	for _, e := range entries {
		out = f.appendFlow(fmt.Appendf(out, "%s%s: ", separator, scalar(e.Name)), e.Value)
		separator = ", "
	}
	return append(out, '}')
}
