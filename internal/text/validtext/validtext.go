// Package validtext refuses input in which a decoder would silently replace characters with U+FFFD.
// It does not check syntax, and converts nothing.
package validtext

import (
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"banyan/internal/invalid"
	"banyan/model"
)

// Plain refuses text that is not UTF-8.
func Plain(text string) error {
	if utf8.ValidString(text) {
		return nil
	}
	return invalid.Input("convert it, or encode it with base64", "the text is not valid UTF-8")
}

// JSON also refuses an escape that is half of a surrogate pair, which UTF-8 cannot represent.
func JSON(text string) error {
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' {
			continue
		}
		switch first := escaped(text[i:]); {
		case !utf16.IsSurrogate(first):
			i++
		case utf16.DecodeRune(first, escaped(text[i+escapeLength:])) == utf8.RuneError:
			return invalid.Input("encode binary data with base64", "the text is not valid UTF-8: it has half of a surrogate pair")
		default:
			i += escapeLength
		}
	}
	return Plain(text)
}

const escapeLength = len(`\u0000`)

// escaped returns the code of the \u escape that begins a text, or 0.
func escaped(text string) rune {
	if len(text) < escapeLength || !strings.HasPrefix(text, `\u`) {
		return 0
	}
	code, _ := strconv.ParseUint(text[2:escapeLength], 16, 16) // the decoder reports bad syntax
	return rune(code)
}

// Parse is model.ParseText for text that must not be altered.
func Parse(t model.Type, text string) (model.Value, error) {
	check := Plain
	if t == model.TypeTable && strings.HasPrefix(strings.TrimSpace(text), "{") {
		check = JSON
	}
	if err := check(text); err != nil {
		return model.Value{}, err
	}
	return model.ParseText(t, text)
}
