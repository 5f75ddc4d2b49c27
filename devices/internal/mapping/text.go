package mapping

import (
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"time"

	"banyan/internal/text/dialect"
	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

// This file parses payloads as real firmware writes them. Anything ambiguous is rejected, not guessed.

// unquoted is a text without the quotes of a JSON string around it.
func unquoted(text string) string {
	var inner string
	if strings.HasPrefix(text, `"`) && json.Unmarshal([]byte(text), &inner) == nil {
		text = inner
	}
	return strings.TrimSpace(text)
}

var (
	decimalComma = lazyregexp.New(`^[-+]?\d+,\d+$`)
	thousands    = lazyregexp.New(`^[-+]?[1-9]\d{0,2},\d{3}$`)
)

// PlainNumber rewrites a number for strconv: without quotes, with a decimal point, in base 10. It
// leaves 1,234 alone, which may be a thousand times 1.234.
func PlainNumber(text string) string {
	text = unquoted(text)
	if digits, hex := strings.CutPrefix(strings.ToLower(text), "0x"); hex {
		if whole, err := strconv.ParseUint(digits, 16, 64); err == nil {
			return strconv.FormatUint(whole, 10)
		}
	}
	if strings.Contains(text, ",") && decimalComma.MatchString(text) && !thousands.MatchString(text) {
		return strings.Replace(text, ",", ".", 1)
	}
	return text
}

// parseJSON decodes JSON, or failing that what repairJSON makes of it.
func parseJSON(text string) (any, error) {
	value, err := decodeJSON(text)
	if err != nil && strings.IndexAny(text, "{[") == 0 { // a bare word, like "offline", is not a message without fields
		return decodeJSON(repairJSON(text))
	}
	return value, err
}

func decodeJSON(text string) (value any, err error) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&value); err != nil {
		return nil, err
	}
	if strings.TrimSpace(text[decoder.InputOffset():]) != "" {
		return nil, errors.New("text follows the JSON value")
	}
	return value, nil
}

var (
	jsonToken = lazyregexp.New(`(?s)"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|,\s*[}\]]|[^\s"'{}\[\]:,]+`)

	// bareWords are what printf, Arduino and Python write where JSON has null, true and false.
	bareWords = map[string]string{
		"nan": "null", "inf": "null", "infinity": "null", "ovf": "null", "none": "null", "null": "null", "undefined": "null", "true": "true", "false": "false",
	}
	controlEscaper = strings.NewReplacer("\n", `\n`, "\r", `\r`, "\t", `\t`)
	requoter       = strings.NewReplacer(`\\`, `\\`, `\'`, `'`, `\"`, `\"`, `"`, `\"`)
)

// repairJSON rewrites nan and similar words, single quotes, raw line breaks in strings and trailing commas,
// so that one broken sensor does not invalidate the other values. Other bare words, such as keys without
// quotes and numbers like +5 or 007, become strings.
func repairJSON(text string) string {
	return jsonToken.ReplaceAllStringFunc(text, func(token string) string {
		switch word, known := bareWords[strings.ToLower(strings.TrimLeft(token, "+-"))]; {
		case token[0] == '"':
			return controlEscaper.Replace(token)
		case token[0] == '\'':
			return `"` + controlEscaper.Replace(requoter.Replace(token[1:len(token)-1])) + `"`
		case token[0] == ',':
			return token[1:]
		case known:
			return word
		case json.Valid([]byte(token)):
			return token
		}
		quoted, _ := json.Marshal(token) // a string always encodes
		return string(quoted)
	})
}

// parseTime reads ISO 8601, or a number since 1970 whose unit follows from its size. A time without an
// offset needs a zone. One before 2000 is uncertain: the device's clock is not set, or it is an uptime.
func parseTime(text string, zone *time.Location) (model.Value, model.Quality, error) {
	if at, ok := dialect.ParseTime(unquoted(text), zone); ok {
		return model.Instant(at), model.QualityGood, nil
	}
	at, ok := dialect.UnixTime(PlainNumber(text))
	switch {
	case !ok || at < 0:
		return model.Value{}, model.QualityGood, model.Errorf(model.KindInvalid, "%.80q is not a time", unquoted(text))
	case at.Std().Year() < 2000:
		return model.Instant(at), model.Quality{Level: model.Uncertain, Reason: model.ReasonRange}, nil
	}
	return model.Instant(at), model.QualityGood, nil
}
