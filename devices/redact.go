package devices

import (
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/text/secrettext"
	"banyan/model"
)

// minRedacted is the length from which a secret is removed from a text. A shorter one would match
// parts of ordinary words and numbers.
const minRedacted = 4

// Redactor lists secrets that a device or program may repeat in its messages. Apply it before a
// text is shortened, because it does not find a part of a secret.
type Redactor []string

// Text replaces each secret with ***, also where it is escaped as in a quoted string. Secrets may
// overlap.
func (r Redactor) Text(text string) string {
	var hidden []bool // by byte
	for _, secret := range r {
		if len(secret) < minRedacted {
			continue
		}
		for _, form := range spellings(secret) {
			hidden = markAll(hidden, text, form)
		}
	}
	if hidden == nil {
		return text
	}

	var out strings.Builder
	for i := range hidden {
		if !hidden[i] {
			out.WriteByte(text[i])
		} else if i == 0 || !hidden[i-1] {
			out.WriteString("***")
		}
	}
	return out.String()
}

// spellings returns a secret unchanged, and as it is escaped in a Zabbix key, a Go string and JSON.
func spellings(secret string) []string {
	inner := func(quoted string) string { return quoted[1 : len(quoted)-1] }
	encoded, _ := json.Marshal(secret) // a string always can be
	return slices.Compact([]string{secret, strings.ReplaceAll(secret, `"`, `\"`), inner(strconv.Quote(secret)), inner(string(encoded))})
}

// markAll marks the bytes of each occurrence of part. It allocates the marks at the first one.
func markAll(marks []bool, text, part string) []bool {
	for from := 0; ; {
		at := strings.Index(text[from:], part)
		if at < 0 {
			return marks
		}
		if marks == nil {
			marks = make([]bool, len(text))
		}
		for i := range len(part) {
			marks[from+at+i] = true
		}
		from += at + len(part)
	}
}

// Err returns err, or if that quotes a secret, an error of the same kind without it.
func (r Redactor) Err(err error) error {
	if err == nil || r.Text(err.Error()) == err.Error() {
		return err
	}
	text := r.Text(errorText(err))
	if kind := model.KindOf(err); kind != model.KindInternal {
		return &model.Error{Kind: kind, Detail: text}
	}
	return errors.New(text)
}

var ordinaryWord = regexp.MustCompile(`^[a-z]{1,10}$`)

// redact removes a device's secrets from an error of its driver, which may quote a server.
func (k kind) redact(err error, settings Settings) error {
	if err == nil {
		return nil
	}
	return SecretsOf(k.schema, settings).Err(err)
}

// SecretsOf returns a device's secret settings, and what looks like a secret in its other ones. It skips
// secrets that masking would reveal, because the reader could guess the masked text: a word such as
// "password", or a part of another setting such as the user name.
func SecretsOf(schema *model.Schema, settings Settings) Redactor {
	var secrets Redactor
	var visible []string
	for _, s := range schema.Settings {
		switch text := settings[s.Name].Text(); {
		case s.Type != model.TypeString:
		case s.Secret:
			secrets = append(secrets, secretParts(text)...)
		default:
			at := secrettext.At(schema.Kind, s.Name, func(name string) model.Value { return settings[name] })
			for _, found := range at.Secrets(text) {
				secrets = append(secrets, secretParts(found)...)
			}
			visible = append(visible, at.Replace(text, "\n"))
		}
	}
	shown := strings.Join(visible, "\n")
	return slices.DeleteFunc(secrets, func(s string) bool { return ordinaryWord.MatchString(s) || strings.Contains(shown, s) })
}

// secretParts returns the lines of a setting, and the values of those like "NAME=value" or
// "Authorization: Bearer value".
func secretParts(setting string) (parts []string) {
	for line := range strings.Lines(setting) {
		line = strings.TrimSpace(line)
		parts = append(parts, line)
		if at := strings.IndexAny(line, ":="); at >= 0 {
			value := strings.TrimSpace(line[at+1:])
			parts = append(parts, value, value[strings.LastIndexByte(value, ' ')+1:])
		}
	}
	return parts
}
