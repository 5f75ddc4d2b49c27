package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/internal/text/yamlfile"
	"banyan/model"

	"go.yaml.in/yaml/v4"
)

// maxFileBytes is the maximum size of a configuration file.
const maxFileBytes = 64 << 10

// ParseFile parses a configuration file. It refuses unknown keys, duplicate keys and values of the
// wrong type, giving the line and column.
func ParseFile(name string, raw []byte) (File, error) {
	f, err := parseFile(name, raw)
	if space, found := yamlfile.FalseSpace(name, raw); err != nil && found {
		err = fmt.Errorf("%w; %s", err, space)
	}
	return f, err
}

func parseFile(name string, raw []byte) (File, error) {
	var f File
	if len(raw) > maxFileBytes {
		return f, model.Errorf(model.KindInvalid, "%s: %d bytes, at most %d are allowed", name, len(raw), maxFileBytes)
	}

	var document yaml.Node
	if err := yaml.Load(raw, &document); err != nil {
		return f, model.Errorf(model.KindInvalid, "%s: %w", name, err)
	}
	root := &document
	if root.Kind == yaml.DocumentNode && len(root.Content) == 1 {
		root = root.Content[0]
	}

	err := readFields(root, "the file", fields{
		"name": text(&f.Name), "data": text(&f.Data),
		"listeners": section("listeners", fields{
			"links": text(&f.Listeners.Links), "api": text(&f.Listeners.API), "http": text(&f.Listeners.HTTP),
			"status": text(&f.Listeners.Status), "proxy_protocol": list(&f.Listeners.ProxyProtocol, checkProxy),
		}),
		"api": section("api", fields{
			"certificate": text(&f.API.Certificate), "key": text(&f.API.Key), "acme": f.ACME.section(),
			"trusted_proxies": list(&f.TrustedProxies, checkProxy),
		}),
		"limits": section("limits", fields{
			"memory": size(&f.Ceilings.Memory), "process_memory": size(&f.Ceilings.ProcessMemory),
			"contexts": count(&f.Ceilings.Contexts), "devices": count(&f.Ceilings.Devices),
			"connections": count(&f.Ceilings.Connections), "query_samples": count(&f.Ceilings.QuerySamples),
		}),
		"certificates": section("certificates", fields{"root": duration(&f.Certificates.Root), "link": duration(&f.Certificates.Link)}),
		"upgrades":     f.Upgrades.section(),
		"log":          section("log", fields{"level": text(&f.Log.Level), "format": text(&f.Log.Format)}),
	})

	if err == nil && f.Name == "" {
		err = errorAt(root, "name is missing: the node's name")
	}
	if err == nil && f.Data == "" {
		err = errorAt(root, "data is missing: the node's directory")
	}
	if err == nil {
		err = f.validate()
	}
	if err != nil {
		return File{}, model.Errorf(model.KindInvalid, "%s:%w", name, err)
	}
	f.Source = string(raw)
	return f, nil
}

// fields maps the keys allowed in a YAML mapping to their parsers.
type fields map[string]func(*yaml.Node) error

// errorAt returns an error that starts with the line and column of n.
func errorAt(n *yaml.Node, format string, args ...any) error {
	return fmt.Errorf("%d:%d: %s", n.Line, n.Column, fmt.Sprintf(format, args...))
}

// section returns a parser for a mapping with the given keys.
func section(name string, inside fields) func(*yaml.Node) error {
	return func(n *yaml.Node) error { return readFields(n, name, inside) }
}

func text(to *string) func(*yaml.Node) error {
	return func(n *yaml.Node) error {
		if n.Kind != yaml.ScalarNode || n.Tag == "!!null" {
			return errorAt(n, "a text is expected here")
		}
		*to = n.Value
		return nil
	}
}

func size(to *int64) func(*yaml.Node) error {
	return func(n *yaml.Node) error {
		bytes, err := parseSize(n.Value)
		if err != nil {
			return errorAt(n, "%s", err)
		}
		*to = bytes
		return nil
	}
}

func duration(to *time.Duration) func(*yaml.Node) error {
	return func(n *yaml.Node) error {
		d, err := model.ParseDuration(n.Value)
		if err != nil || n.Kind != yaml.ScalarNode || d <= 0 {
			return errorAt(n, "a duration like 24h is expected here")
		}
		*to = d
		return nil
	}
}

func count(to *int) func(*yaml.Node) error {
	return func(n *yaml.Node) error {
		number, err := strconv.Atoi(n.Value)
		if err != nil || n.Kind != yaml.ScalarNode {
			return errorAt(n, "a number is expected here")
		}
		*to = number
		return nil
	}
}

// readFields parses a mapping, and refuses unknown and duplicate keys. what names the mapping in
// errors.
func readFields(n *yaml.Node, what string, known fields) error {
	if n.Kind != yaml.MappingNode {
		return errorAt(n, "%s must be a mapping of keys to values", what)
	}
	seen := map[string]bool{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		read := known[key.Value]
		if read == nil {
			return errorAt(key, "%s has no key %q: there are %s", what, key.Value, known.names())
		}
		if seen[key.Value] {
			return errorAt(key, "%q appears twice", key.Value)
		}
		seen[key.Value] = true
		if err := read(value); err != nil {
			return err
		}
	}
	return nil
}

func (f fields) names() string {
	var names []string
	for name := range f {
		names = append(names, name)
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}
