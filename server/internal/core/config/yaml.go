package config

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"banyan/internal/text/yamlfile"
	"banyan/model"
)

// maxFileBytes is the maximum size of a configuration file.
const maxFileBytes = 64 << 10

// ParseFile parses a configuration file. It reports all unknown keys, duplicate keys and values of the
// wrong type, with their line and column.
func ParseFile(name string, raw []byte) (File, error) {
	var f File
	r := &yamlfile.Reader{File: name, What: "configuration", Begin: "begin with name: and data:", MaxBytes: maxFileBytes}
	root := r.Document(raw)
	if root == nil {
		return f, r.Err()
	}

	section(fields{
		"name": text(&f.Name), "data": text(&f.Data),
		"listeners": section(fields{
			"links": text(&f.Listeners.Links), "api": text(&f.Listeners.API), "http": text(&f.Listeners.HTTP),
			"status": text(&f.Listeners.Status), "proxy_protocol": list(&f.Listeners.ProxyProtocol, checkProxy),
		}),
		"api": section(fields{
			"certificate": text(&f.API.Certificate), "key": text(&f.API.Key), "acme": f.ACME.section(),
			"trusted_proxies": list(&f.TrustedProxies, checkProxy),
		}),
		"limits": section(fields{
			"memory": size(&f.Ceilings.Memory), "process_memory": size(&f.Ceilings.ProcessMemory),
			"contexts": count(&f.Ceilings.Contexts), "devices": count(&f.Ceilings.Devices),
			"connections": count(&f.Ceilings.Connections), "query_samples": count(&f.Ceilings.QuerySamples),
		}),
		"certificates": section(fields{"root": duration(&f.Certificates.Root), "link": duration(&f.Certificates.Link)}),
		"upgrades":     f.Upgrades.section(),
		"log":          section(fields{"level": text(&f.Log.Level), "format": text(&f.Log.Format)}),
	})(r, yamlfile.Entry{Name: "the file", Value: root})

	if r.Good() && f.Name == "" {
		r.Add(yamlfile.MarkOf(root), "give the node's name", "name is missing")
	}
	if r.Good() && f.Data == "" {
		r.Add(yamlfile.MarkOf(root), "give the node's directory", "data is missing")
	}
	if err := r.Err(); err != nil {
		return File{}, err
	}
	if err := f.validate(); err != nil {
		return File{}, model.Errorf(model.KindInvalid, "%s: %w", name, err)
	}
	f.Source = string(raw)
	return f, nil
}

// field parses the value of a key, and records its problems.
type field func(*yamlfile.Reader, yamlfile.Entry)

// fields maps the keys allowed in a YAML mapping to their parsers.
type fields map[string]field

// section returns a parser for a mapping with the given keys.
func section(inside fields) field {
	return func(r *yamlfile.Reader, e yamlfile.Entry) {
		r.Fields(e.Value, e.Name, slices.Sorted(maps.Keys(inside)), func(key yamlfile.Entry) { inside[key.Name](r, key) })
	}
}

// scalar returns a parser for a single value. hint says how to write it.
func scalar[T any](to *T, hint string, parse func(string) (T, error)) field {
	return func(r *yamlfile.Reader, e yamlfile.Entry) {
		written, ok := r.Text(e.Value, e.Name)
		if !ok {
			return
		}
		var err error
		if *to, err = parse(written); err != nil {
			r.Fault(yamlfile.MarkOf(e.Value), hint, err)
		}
	}
}

func text(to *string) field {
	return func(r *yamlfile.Reader, e yamlfile.Entry) { *to, _ = r.Text(e.Value, e.Name) }
}

func size(to *int64) field { return scalar(to, "write a size like 512MiB", parseSize) }

func duration(to *time.Duration) field {
	return scalar(to, "write one like 24h", func(written string) (time.Duration, error) {
		if d, err := model.ParseDuration(written); err == nil && d > 0 {
			return d, nil
		}
		return 0, fmt.Errorf("%.40q is not a positive duration", written)
	})
}

func count(to *int) field {
	return scalar(to, "write one like 1000", func(written string) (int, error) {
		if number, err := strconv.Atoi(written); err == nil {
			return number, nil
		}
		return 0, fmt.Errorf("%.40q is not a whole number", written)
	})
}
