package processing

import (
	"regexp"
	"strings"

	"banyan/model"
)

// cefHead names the header fields of the Common Event Format, in order.
var cefHead = []string{"cef_version", "device_vendor", "device_product", "device_version", "signature", "event", "cef_severity"}

// cefName matches an extension's key and equals sign, at the start or after white space.
var cefName = regexp.MustCompile(`(?:^|[ \t])([A-Za-z0-9_.\[\]-]+)=`)

// cefStart finds the version. rsyslog puts a space after "CEF:", and syslog parsers then take "CEF"
// for the program name, so the message may begin with the version.
var cefStart = regexp.MustCompile(`(?:CEF: *|^ *)(\d(?:\.\d+)?)\|`)

// parseCEF parses CEF:0|vendor|product|version|signature|name|severity|name=value name=value,
// starting anywhere in text.
func parseCEF(text string) (found []model.Argument, ok bool) {
	at := cefStart.FindStringSubmatchIndex(text)
	if at == nil {
		return nil, false
	}
	rest := text[at[2]:]
	for _, name := range cefHead {
		part, after, closed := cutUnescaped(rest, '|')
		if !closed && (name != "cef_severity" || part == "") { // without extensions the last bar may be missing
			return nil, false
		}
		found = append(found, model.Argument{Name: name, Value: textValue(unescape(part))})
		rest = after
	}
	names := cefName.FindAllStringSubmatchIndex(rest, -1)
	for i, at := range names {
		end := len(rest)
		if i+1 < len(names) {
			end = names[i+1][0]
		}
		found = append(found, model.Argument{Name: rest[at[2]:at[3]], Value: textValue(unescape(strings.TrimSpace(rest[at[1]:end])))})
	}
	return found, true
}

// cutUnescaped cuts text at the first separator that is not escaped by a backslash.
func cutUnescaped(text string, separator byte) (before, after string, found bool) {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case separator:
			return text[:i], text[i+1:], true
		}
	}
	return text, "", false
}

var cefEscapes = strings.NewReplacer(`\\`, `\`, `\|`, `|`, `\=`, `=`, `\n`, "\n", `\r`, "\r")

func unescape(text string) string { return cefEscapes.Replace(text) }
