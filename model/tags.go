package model

import (
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Limits of the tags that one context sets.
const (
	MaxTags          = 32
	MaxTagKeyBytes   = 63
	MaxTagValueBytes = 255
)

// Tags are key/value pairs on a context. Keys are valid Prometheus label names. In a change to a
// context's tags, an empty value removes the key.
type Tags map[string]string

// reservedTags are the labels that every series has already.
var reservedTags = []string{"kind", "node", "node_id", "path"}

// CheckTagKey rejects a key that cannot be a label in queries.
func CheckTagKey(key string) error {
	valid := key != "" && len(key) <= MaxTagKeyBytes && !strings.HasPrefix(key, "__")
	for i, r := range key {
		letter := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
		laterDigit := i > 0 && r >= '0' && r <= '9'
		if r != '_' && !letter && !laterDigit {
			valid = false
		}
	}
	if !valid {
		return invalidf("%.80q is not a tag key: use 1 to %d of A-Z a-z 0-9 _, not starting with a digit or __", key, MaxTagKeyBytes)
	}
	if slices.Contains(reservedTags, key) {
		return invalidf("the tag key %s is reserved: every series has the labels %s", key, strings.Join(reservedTags, ", "))
	}
	return nil
}

// Check validates a change, which may remove MaxTags tags and set as many others.
func (t Tags) Check() error {
	if len(t) > 2*MaxTags {
		return tooManyTags(len(t))
	}
	for _, key := range t.Keys() {
		if err := CheckTagKey(key); err != nil {
			return err
		}
		if v := t[key]; len(v) > MaxTagValueBytes || !utf8.ValidString(v) || strings.ContainsFunc(v, unicode.IsControl) {
			return invalidf("the value of tag %s must be one line of UTF-8 text of at most %d bytes", key, MaxTagValueBytes)
		}
	}
	return nil
}

func tooManyTags(n int) error { return invalidf("%d tags: a context has at most %d", n, MaxTags) }

// With returns the tags after a change.
func (t Tags) With(change Tags) (Tags, error) {
	after := make(Tags, len(t)+len(change))
	maps.Copy(after, t)
	maps.Copy(after, change)
	maps.DeleteFunc(after, func(_, value string) bool { return value == "" })
	if len(after) > MaxTags {
		return nil, tooManyTags(len(after))
	}
	return after, nil
}

// Keys returns the keys in alphabetical order.
func (t Tags) Keys() []string { return slices.Sorted(maps.Keys(t)) }

// Encode returns the form in which tags are stored and sent: sorted lines of KEY=VALUE.
func (t Tags) Encode() string { return t.join("\n") }

// String returns the tags for display.
func (t Tags) String() string { return t.join(", ") }

func (t Tags) join(separator string) string {
	pairs := t.Keys()
	for i, key := range pairs {
		pairs[i] = key + "=" + t[key]
	}
	return strings.Join(pairs, separator)
}

// ParseTags is the reverse of Encode. Empty text gives nil.
func ParseTags(text string) (Tags, error) {
	if text == "" {
		return nil, nil //nolint:nilnil // no tags
	}
	if n := strings.Count(text, "\n") + 1; n > 2*MaxTags {
		return nil, tooManyTags(n)
	}
	t := Tags{}
	for line := range strings.SplitSeq(text, "\n") {
		key, value, found := strings.Cut(line, "=")
		if !found {
			return nil, invalidf("%.80q is not a tag: write KEY=VALUE", line)
		}
		t[key] = value
	}
	if err := t.Check(); err != nil {
		return nil, err
	}
	return t, nil
}
