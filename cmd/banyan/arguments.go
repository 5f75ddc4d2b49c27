package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"banyan/internal/validtext"
	"banyan/model"
	"banyan/yamlfile/sheet"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

// maxTypedBytes limits a value on standard input. It fits the JSON form of the largest value.
const maxTypedBytes = 8 << 20

// named holds the named values of a command line: NAME=TEXT or NAME:=JSON.
type named struct {
	texts  map[string]string
	values map[string]*structpb.Value
}

// parseNamed reads NAME=TEXT and NAME:=JSON.
func parseNamed(args []string) (named, error) {
	n := named{texts: map[string]string{}, values: map[string]*structpb.Value{}}
	for _, arg := range args {
		name, text, found := strings.Cut(arg, "=")
		if !found {
			return n, fmt.Errorf("%q is not NAME=VALUE", arg)
		}
		name, asJSON := strings.CutSuffix(name, ":")
		if err := model.CheckName(name); err != nil {
			return n, err
		}
		if n.has(name) {
			return n, fmt.Errorf("%s is given twice", name)
		}
		if err := validtext.Plain(text); err != nil {
			return n, fmt.Errorf("%s: %w", name, err)
		}
		if !asJSON {
			n.texts[name] = text
			continue
		}
		value, err := parseJSON(text)
		if err != nil {
			return n, fmt.Errorf("%s: %w", name, err)
		}
		n.values[name] = value
	}
	return n, nil
}

func (n *named) has(name string) bool {
	_, typed := n.texts[name]
	_, valued := n.values[name]
	return typed || valued
}

// names returns all names, sorted.
func (n *named) names() []string {
	return slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Keys(n.texts)), slices.Collect(maps.Keys(n.values)))))
}

// revealing returns the names whose value is not null.
func (n *named) revealing() []string {
	return slices.DeleteFunc(n.names(), func(name string) bool { return n.values[name] != nil && n.values[name].AsInterface() == nil })
}

// namedFlags are --values and --stdin, which give values outside the arguments.
type namedFlags struct {
	values, secret string
	verbatim       bool // standard input is not converted from another encoding
}

func (f *namedFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.values, "values", "", "all values as one JSON object; - reads it from standard input")
	cmd.Flags().StringVar(&f.secret, "stdin", "", "name of a value to read from standard input, which keeps it out of the process list")
}

// read merges the values of arguments and flags.
func (f *namedFlags) read(c *cli, cmd *cobra.Command, args []string) (named, error) {
	n, err := parseNamed(args)
	if err != nil {
		return n, usagef(cmd, "%v", err)
	}
	if f.values != "" {
		text := f.values
		if text == "-" {
			if text, err = c.readText(f.verbatim); err != nil {
				return n, err
			}
		}
		object, err := parseJSON(text)
		if err != nil || object.GetStructValue() == nil {
			return n, usagef(cmd, "--values is not a JSON object: %v", err)
		}
		for name, value := range object.GetStructValue().GetFields() {
			if n.has(name) {
				return n, usagef(cmd, "%s is given twice", name)
			}
			n.values[name] = value
		}
	}
	if f.secret != "" {
		if n.has(f.secret) || f.values == "-" {
			return n, usagef(cmd, "%s is given twice", f.secret)
		}
		if n.texts[f.secret], err = c.readText(f.verbatim); err != nil {
			return n, err
		}
	}
	return n, nil
}

// readInput reads all of standard input as text, without its final line break.
func (c *cli) readInput() (string, error) { return c.readText(false) }

func (c *cli) readText(verbatim bool) (string, error) {
	raw, err := io.ReadAll(io.LimitReader(c.in, maxTypedBytes+1))
	if err != nil {
		return "", err
	}
	if len(raw) > maxTypedBytes {
		return "", model.Errorf(model.KindInvalid, "standard input holds more than %d bytes", maxTypedBytes)
	}
	// A table may be in a format or encoding that a spreadsheet saved. A single line may be a
	// password, so its encoding is not guessed.
	legacy := !utf8.Valid(raw) && bytes.ContainsAny(bytes.TrimSpace(raw), "\r\n")
	convertible := sheet.IsWorkbook(raw) || sheet.IsUTF16(raw) || legacy
	if convertible && !verbatim {
		text, err := sheet.Read(raw, sheet.Options{})
		if err != nil {
			return "", model.Errorf(model.KindInvalid, "standard input: %w", err)
		}
		raw = []byte(strings.TrimPrefix(text, "\uFEFF"))
	}
	line := 0
	for part := range bytes.Lines(raw) {
		if line++; !utf8.Valid(part) {
			return "", &model.Error{Kind: model.KindInvalid, Detail: fmt.Sprintf("line %d of standard input is not UTF-8", line), Remedy: "save the file as UTF-8"}
		}
	}
	text := strings.TrimSuffix(string(raw), "\n")
	return strings.TrimSuffix(text, "\r"), nil
}

// parseJSON reads one JSON value. Protobuf carries numbers as float64, so an integer that would lose
// digits is sent as a string: an int64 accepts that form, and a float64 rejects it instead of
// rounding silently.
func parseJSON(text string) (*structpb.Value, error) {
	if err := validtext.JSON(text); err != nil {
		return nil, err
	}

	decoder := json.NewDecoder(bytes.NewReader([]byte(text)))
	decoder.UseNumber()
	var decoded any
	if err := decoder.Decode(&decoded); err != nil {
		return nil, fmt.Errorf("%.64q is not JSON: %w", text, err)
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%.64q is more than one JSON value", text)
	}
	return structpb.NewValue(exact(decoded))
}

// exact converts JSON numbers to float64, or to strings where that would lose digits.
func exact(decoded any) any {
	switch v := decoded.(type) {
	case json.Number:
		f, err := v.Float64()
		if whole, isWhole := v.Int64(); err != nil || isWhole == nil && int64(f) != whole {
			return v.String()
		}
		return f
	case []any:
		for i := range v {
			v[i] = exact(v[i])
		}
	case map[string]any:
		for key := range v {
			v[key] = exact(v[key])
		}
	}
	return decoded
}

// parseAddress reads PATH:NAME.
func parseAddress(cmd *cobra.Command, text string) (model.Address, error) {
	address, err := model.ParseAddress(text)
	if err != nil {
		return address, usagef(cmd, "%v", err)
	}
	if address.Name == "" {
		return address, usagef(cmd, "%s names only a context: write PATH:NAME", address)
	}
	return address, nil
}

// parsePath reads an optional path, which defaults to the root.
func parsePath(cmd *cobra.Command, args []string) (model.Path, error) {
	if len(args) == 0 {
		return model.Root, nil
	}
	path, err := model.ParsePath(args[0])
	if err != nil {
		return path, usagef(cmd, "%v", err)
	}
	return path, nil
}
