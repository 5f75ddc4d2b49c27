package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"banyan/internal/invalid"
	"banyan/internal/text/sheet"
	"banyan/internal/text/validtext"
	"banyan/model"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

// maxStdinBytes limits a value on standard input. It fits the JSON form of the largest value.
const maxStdinBytes = 8 << 20

// Named holds the named values of a command line: NAME=TEXT or NAME:=JSON.
type Named struct {
	Texts  map[string]string
	Values map[string]*structpb.Value
}

// ParseNamed reads NAME=TEXT and NAME:=JSON.
func ParseNamed(args []string) (Named, error) {
	n := Named{Texts: map[string]string{}, Values: map[string]*structpb.Value{}}
	for _, arg := range args {
		name, text, found := strings.Cut(arg, "=")
		if !found {
			return n, fmt.Errorf("%q is not NAME=VALUE", arg)
		}
		name, asJSON := strings.CutSuffix(name, ":")
		if err := model.CheckName(name); err != nil {
			return n, err
		}
		if n.Has(name) {
			return n, fmt.Errorf("%s is given twice", name)
		}
		if err := validtext.Plain(text); err != nil {
			return n, fmt.Errorf("%s: %w", name, err)
		}
		if !asJSON {
			n.Texts[name] = text
			continue
		}
		value, err := ParseJSON(text)
		if err != nil {
			return n, fmt.Errorf("%s: %w", name, err)
		}
		n.Values[name] = value
	}
	return n, nil
}

// Has reports whether a value of that name was given.
func (n *Named) Has(name string) bool {
	_, hasText := n.Texts[name]
	_, hasValue := n.Values[name]
	return hasText || hasValue
}

// Names returns all names, sorted.
func (n *Named) Names() []string {
	return slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Keys(n.Texts)), slices.Collect(maps.Keys(n.Values)))))
}

// Revealing returns the names whose value is not null, and so could expose a secret.
func (n *Named) Revealing() []string {
	return slices.DeleteFunc(n.Names(), func(name string) bool { return n.Values[name] != nil && n.Values[name].AsInterface() == nil })
}

// NamedFlags are --values and --stdin, which give values outside the arguments.
type NamedFlags struct {
	Values, Secret string
	Encoding       string // of standard input
	Verbatim       bool   // standard input is no table, and keeps a byte order mark of UTF-8
}

// Register adds the flags to a command.
func (f *NamedFlags) Register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.Values, "values", "", "all values as one JSON object; - reads it from standard input")
	cmd.Flags().StringVar(&f.Secret, "stdin", "", "name of a value to read from standard input, which keeps it out of the process list")
	cmd.Flags().StringVar(&f.Encoding, "encoding", "", "`ENCODING` of standard input if it is not UTF-8, like windows-1252")
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		readsInput := f.Secret != "" || f.Values == "-" || slices.Contains(args, "-")
		if f.Encoding != "" && !readsInput {
			return Usagef(cmd, "--encoding is for standard input: for the setting of a device, write encoding=%s", f.Encoding)
		}
		return nil
	}
}

// Read merges the values of arguments and flags.
func (f *NamedFlags) Read(c *Invocation, cmd *cobra.Command, args []string) (Named, error) {
	n, err := ParseNamed(args)
	if err != nil {
		return n, Usagef(cmd, "%v", err)
	}
	if f.Values != "" {
		text := f.Values
		if text == "-" {
			if text, err = f.ReadInput(c); err != nil {
				return n, err
			}
		}
		object, err := ParseJSON(text)
		if err != nil || object.GetStructValue() == nil {
			return n, Usagef(cmd, "--values is not a JSON object: %v", err)
		}
		for name, value := range object.GetStructValue().GetFields() {
			if n.Has(name) {
				return n, Usagef(cmd, "%s is given twice", name)
			}
			n.Values[name] = value
		}
	}
	if f.Secret != "" {
		if n.Has(f.Secret) || f.Values == "-" {
			return n, Usagef(cmd, "%s is given twice", f.Secret)
		}
		if n.Texts[f.Secret], err = f.ReadInput(c); err != nil {
			return n, err
		}
	}
	return n, nil
}

// ReadInput reads all of standard input as text, without its final line break.
func (c *Invocation) ReadInput() (string, error) { return c.readText(nil) }

// ReadInput is Invocation.ReadInput in the encoding that the flags name.
func (f *NamedFlags) ReadInput(c *Invocation) (string, error) { return c.readText(f) }

// readText takes nil from a command without NamedFlags.
func (c *Invocation) readText(f *NamedFlags) (string, error) {
	raw, err := io.ReadAll(io.LimitReader(c.In, maxStdinBytes+1))
	if err != nil {
		return "", err
	}
	if len(raw) > maxStdinBytes {
		return "", model.Errorf(model.KindInvalid, "standard input holds more than %d bytes", maxStdinBytes)
	}

	var text string
	switch {
	case f == nil:
		text, err = sheet.Text(raw, "")
	case f.Verbatim && f.Encoding == "" && utf8.Valid(raw):
		text = string(raw)
	case sheet.IsWorkbook(raw) && !f.Verbatim:
		text, err = sheet.Read(raw, sheet.Options{})
	default:
		text, err = sheet.Text(raw, f.Encoding)
	}

	if bad, is := errors.AsType[*model.SheetError](err); is && errors.Is(err, sheet.ErrEncoding) {
		remedy := "save the file as UTF-8"
		if f != nil {
			remedy += ", or name its encoding, like --encoding windows-1252"
		}
		name := cmp.Or(cmp.Or(f, &NamedFlags{}).Encoding, "UTF-8")
		return "", invalid.Input(remedy, "line %d of standard input is not %s", bad.Line, name)
	} else if err != nil {
		return "", model.Errorf(model.KindInvalid, "standard input: %w", err)
	}
	return strings.TrimSuffix(strings.TrimSuffix(text, "\n"), "\r"), nil
}

// ParseJSON reads one JSON value. Protobuf carries numbers as float64, so an integer that would lose
// digits is sent as a string: an int64 accepts that form, and a float64 rejects it instead of
// rounding silently.
func ParseJSON(text string) (*structpb.Value, error) {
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
	return structpb.NewValue(convertNumbers(decoded))
}

// convertNumbers converts JSON numbers to float64, or to strings where that would lose digits.
func convertNumbers(decoded any) any {
	switch v := decoded.(type) {
	case json.Number:
		f, err := v.Float64()
		if whole, isWhole := v.Int64(); err != nil || isWhole == nil && int64(f) != whole {
			return v.String()
		}
		return f
	case []any:
		for i := range v {
			v[i] = convertNumbers(v[i])
		}
	case map[string]any:
		for key := range v {
			v[key] = convertNumbers(v[key])
		}
	}
	return decoded
}

// ParseAddress reads PATH:NAME.
func ParseAddress(cmd *cobra.Command, text string) (model.Address, error) {
	address, err := model.ParseAddress(text)
	if err != nil {
		return address, Usagef(cmd, "%v", err)
	}
	if address.Name == "" {
		return address, Usagef(cmd, "%s names only a context: write PATH:NAME", address)
	}
	return address, nil
}

// ParseLink returns the path of the link that the first argument names.
func ParseLink(cmd *cobra.Command, args []string) (model.Path, error) {
	path, err := LinksPath.Child(args[0])
	if err != nil {
		return path, Usagef(cmd, "%v", err)
	}
	return path, nil
}

// ParsePath reads an optional path, which defaults to the root.
func ParsePath(cmd *cobra.Command, args []string) (model.Path, error) {
	if len(args) == 0 {
		return model.Root, nil
	}
	path, err := model.ParsePath(args[0])
	if err != nil {
		return path, Usagef(cmd, "%v", err)
	}
	return path, nil
}

// Texts makes a map of name and value pairs, and omits empty values.
func Texts(pairs ...string) map[string]string {
	given := map[string]string{}
	for i := 0; i+1 < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			given[pairs[i]] = pairs[i+1]
		}
	}
	return given
}
