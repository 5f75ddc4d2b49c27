// Package promtargets reads the target groups of Prometheus's static, file and HTTP service discovery,
// and relabels them into targets. It does not fetch them, and knows nothing of devices.
package promtargets

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"strings"

	"banyan/internal/text/charset"
	"banyan/internal/text/yamlfile"

	"go.yaml.in/yaml/v4"
)

// MaxBytes is the maximum size of a file or a reply.
const MaxBytes = 4 << 20

// Group is some targets with common labels.
type Group struct {
	Targets []string          `json:"targets"`
	Labels  map[string]string `json:"labels"`
	At      string            `json:"-"` // FILE:LINE
	Meta    map[string]string `json:"-"` // labels that its source adds, like __meta_url
}

// ParserOf returns the parser for a file's extension, or nil.
func ParserOf(name string) func(string, []byte) ([]Group, error) {
	switch strings.ToLower(filepath.Ext(name)) {
	case ".json":
		return ParseJSON
	case ".yml", ".yaml":
		return ParseYAML
	}
	return nil
}

// IsFilePattern reports whether a text is an absolute path that has a parser, with wildcards only in its
// last element.
func IsFilePattern(pattern string) bool {
	_, err := filepath.Match(pattern, "")
	canonical := filepath.IsAbs(pattern) && filepath.Clean(pattern) == pattern
	oneFolder := err == nil && !strings.ContainsAny(filepath.Dir(pattern), "*?[")
	return canonical && oneFolder && ParserOf(pattern) != nil
}

// IsURL reports whether a text is an HTTP URL without credentials.
func IsURL(text string) bool {
	u, err := url.Parse(text)
	isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
	return isHTTP && u.Hostname() != "" && u.User == nil
}

// ParseJSON reads a list of groups. An error begins with name:LINE.
func ParseJSON(name string, source []byte) ([]Group, error) {
	if len(source) > MaxBytes {
		return nil, fmt.Errorf("%s has more than %d bytes", name, MaxBytes)
	}
	source, _ = charset.Decode(source, charset.UTF8) // as in encoding/json, an invalid byte becomes U+FFFD
	line, counted := 1, 0
	position := func(offset int) string { // offsets only grow
		offset = min(max(offset, counted), len(source))
		line = line + bytes.Count(source[counted:offset], []byte("\n"))
		counted = offset
		return fmt.Sprintf("%s:%d", name, line)
	}
	if err := json.Unmarshal(source, new(json.RawMessage)); err != nil {
		syntax := &json.SyntaxError{}
		errors.As(err, &syntax)
		return nil, fmt.Errorf("%s: this is not JSON: %w", position(int(syntax.Offset)-1), err)
	}
	decoder := json.NewDecoder(bytes.NewReader(source))
	decoder.DisallowUnknownFields()
	const form = `[{"targets": ["HOST:PORT"], "labels": {"NAME": "TEXT"}}]`
	if first, _ := decoder.Token(); first == nil { // null, as Go programs write an empty list
		return nil, nil
	} else if first != json.Delim('[') {
		return nil, fmt.Errorf("%s: expected a list like %s", position(0), form)
	}
	var all []Group
	for decoder.More() {
		rest := bytes.TrimLeft(source[decoder.InputOffset():], ", \t\r\n")
		g := &Group{At: position(len(source) - len(rest))}
		where := g.At
		var mismatch *json.UnmarshalTypeError
		switch err := decoder.Decode(&g); {
		case errors.As(err, &mismatch):
			return nil, fmt.Errorf("%s: %s cannot be a %s: write it like %s", where, strings.TrimSuffix("group."+mismatch.Field, "."), mismatch.Value, form)
		case err != nil:
			return nil, fmt.Errorf("%s: %.200s", where, err.Error())
		case g == nil:
			return nil, fmt.Errorf("%s: a group cannot be null", where)
		case len(g.Targets) > 0:
			all = append(all, *g)
		}
	}
	return all, nil
}

// ParseYAML reads a list of groups. An empty file is an error, since it may be one that is being written.
func ParseYAML(name string, source []byte) ([]Group, error) {
	r := &yamlfile.Reader{File: name, What: "list of targets", Begin: "write [] for no targets", MaxBytes: MaxBytes}
	root := r.Document(source)
	if root == nil {
		return nil, r.Err()
	}
	if root.Tag == "!!null" {
		r.Add(yamlfile.Start, r.Begin, "the file is empty")
	}
	all := ReadGroups(r, root, "the file")
	return all, r.Err()
}

// ReadGroups reads a list of groups within a larger file. what names the list in problems.
func ReadGroups(r *yamlfile.Reader, list *yaml.Node, what string) (all []Group) {
	items, _ := r.List(list, what)
	for _, item := range items {
		g := Group{At: fmt.Sprintf("%s:%d", r.File, item.Line), Labels: map[string]string{}}
		r.Fields(item, "a group", []string{"targets", "labels"}, func(e yamlfile.Entry) {
			if e.Name == "targets" {
				nodes, _ := r.List(e.Value, "targets")
				for _, n := range nodes {
					target, _ := r.Text(n, "a target")
					g.Targets = append(g.Targets, target)
				}
				return
			}
			labels, _ := r.Mapping(e.Value, "labels")
			size := 0
			for _, label := range labels {
				if label.Value.Tag != "!!null" {
					g.Labels[label.Name], _ = r.Text(label.Value, "the label "+label.Name)
					size += len(g.Labels[label.Name])
				}
			}
			if size > MaxBytes {
				r.Add(yamlfile.MarkOf(e.Value), "use fewer aliases", "the labels expand to more than %d bytes", MaxBytes)
			}
		})
		if len(g.Targets) > 0 {
			all = append(all, g)
		}
	}
	return all
}
