package processing

import (
	"bytes"
	"encoding/json"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"banyan/internal/invalid"
	"banyan/internal/text/clip"
	"banyan/model"

	"github.com/go-logfmt/logfmt"
)

// Formats lists the text formats that a processor can parse.
var Formats = []string{"regexp", "grok", "logfmt", "json", "cef"}

// parser extracts fields from text. It returns false if the text is not in its format.
type parser func(text string) ([]model.Argument, bool)

// Limits on patterns, which run on every matching event.
const (
	maxPattern = 4096
	maxSteps   = 5000
)

func parserOf(format, pattern string) (parser, error) {
	if (pattern != "") != (format == "regexp" || format == "grok") {
		return nil, &model.Error{Kind: model.KindInvalid, Detail: "the formats regexp and grok need a pattern, and other formats take none", Remedy: `write it like parse=regexp 'pattern=from (?P<address>\S+)'`}
	}
	switch format {
	case "":
		return nil, nil
	case "regexp":
		return regexpParser(pattern)
	case "grok":
		return grokParser(pattern)
	case "logfmt":
		return parseLogfmt, nil
	case "json":
		return parseJSON, nil
	case "cef":
		return parseCEF, nil
	}
	return nil, &model.Error{Kind: model.KindInvalid, Detail: "texts cannot be parsed as " + format, Remedy: "use " + strings.Join(Formats, ", ")}
}

func checkPattern(pattern string) error {
	if len(pattern) > maxPattern {
		return invalid.Input("", "the pattern has %d bytes, at most %d are allowed", len(pattern), maxPattern)
	}
	return nil
}

func checkSteps(expression string) error {
	parsed, err := syntax.Parse(expression, syntax.Perl)
	if err != nil {
		return invalid.Input("", "the pattern cannot be read: %w", err)
	}
	if steps, err := syntax.Compile(parsed.Simplify()); err != nil || len(steps.Inst) > maxSteps {
		return invalid.Input("", "the pattern is too long: it repeats too much")
	}
	return nil
}

// maxWork bounds the product of a pattern's steps and a text's bytes, which is what a match can cost.
const maxWork = 100 << 20

// maxTextLength returns the longest text that a valid expression may be run on. A longer text
// counts as a parse failure. It is never truncated, because that could change a number at the cut.
func maxTextLength(expression string) int {
	steps := maxWork
	if parsed, err := syntax.Parse(expression, syntax.Perl); err == nil {
		if program, err := syntax.Compile(parsed.Simplify()); err == nil {
			steps = len(program.Inst)
		}
	}
	return max(maxWork/steps, 2<<10)
}

func regexpParser(pattern string) (parser, error) {
	if err := checkPattern(pattern); err != nil {
		return nil, err
	}
	if err := checkSteps(pattern); err != nil {
		return nil, err
	}
	compiled := regexp.MustCompile(pattern)
	names := compiled.SubexpNames()
	longest := maxTextLength(pattern)
	return func(text string) (found []model.Argument, ok bool) {
		if len(text) > longest {
			return nil, false
		}
		groups := compiled.FindStringSubmatchIndex(text)
		for i, name := range names {
			if groups != nil && name != "" && groups[2*i] >= 0 {
				found = append(found, model.Argument{Name: name, Value: textValue(text[groups[2*i]:groups[2*i+1]])})
			}
		}
		return found, groups != nil
	}, nil
}

// parseLogfmt extracts name=value and name="a value" from anywhere in text.
func parseLogfmt(text string) (found []model.Argument, ok bool) {
	decoder := logfmt.NewDecoderSize(strings.NewReader(text), len(text)+1)
	for decoder.ScanRecord() {
		for decoder.ScanKeyval() {
			if decoder.Value() != nil { // ignore keys without a value
				found = append(found, model.Argument{Name: validUTF8(string(decoder.Key())), Value: textValue(string(decoder.Value()))})
			}
		}
	}
	return found, len(found) > 0 && decoder.Err() == nil // after an error the rest of the text is not read
}

// parseJSON extracts the members of a JSON object. Nested names are joined with dots, and arrays
// become JSON text.
func parseJSON(text string) (found []model.Argument, ok bool) {
	decoder := json.NewDecoder(strings.NewReader(strings.TrimPrefix(strings.TrimSpace(text), "@cee:")))
	decoder.UseNumber()
	var object map[string]any
	if len(text) > model.MaxEventBytes || decoder.Decode(&object) != nil {
		return nil, false
	}
	flatten("", object, &found)
	slices.SortFunc(found, func(a, b model.Argument) int { return strings.Compare(a.Name, b.Name) })
	return found, true
}

func flatten(outer string, object map[string]any, into *[]model.Argument) {
	for name, v := range object {
		name = outer + name
		if inner, ok := v.(map[string]any); ok {
			if len(name) < model.MaxEventSource {
				flatten(name+".", inner, into)
			}
			continue
		}
		if value := valueOf(v); !value.IsNone() {
			*into = append(*into, model.Argument{Name: validUTF8(name), Value: value})
		}
	}
}

// valueOf converts a decoded JSON value to a model.Value.
func valueOf(v any) model.Value {
	switch v := v.(type) {
	case nil:
		return model.Value{}
	case string:
		return textValue(v)
	case bool:
		return model.Bool(v)
	case json.Number:
		if whole, err := v.Int64(); err == nil {
			return model.Int64(whole)
		}
		if number, err := v.Float64(); err == nil {
			return model.Float64(number)
		}
		return textValue(v.String())
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if encoder.Encode(v) != nil {
		return model.Value{}
	}
	return textValue(strings.TrimSpace(text.String()))
}

func textValue(text string) model.Value { return model.String(validUTF8(text)) }

func validUTF8(text string) string { return strings.ToValidUTF8(text, "\uFFFD") }

func truncate(text string, limit int) string { return clip.Prefix(text, limit) }
