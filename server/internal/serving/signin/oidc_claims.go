package signin

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
)

// claims is what a provider says about a person.
type claims map[string]any

// person has the claims of the ID token, and those of UserInfo if it was read. They are not merged,
// so that the email_verified of one never vouches for the address in the other.
type person struct {
	token, userInfo claims
	refreshToken    string
}

// source returns the claims from which to take the one with this name.
func (p *person) source(name string) claims {
	if p.token.isComplete(name) || p.userInfo.find(name) == nil {
		return p.token
	}
	return p.userInfo
}

// find returns a claim, or nil. A dot selects a nested claim or is part of a name, because providers
// name claims by URLs and by client IDs. Longer names are tried first.
func (c claims) find(name string) any {
	if value, there := c[name]; there {
		return value
	}
	for dot := strings.LastIndexByte(name, '.'); dot >= 0; dot = strings.LastIndexByte(name[:dot], '.') {
		if object, is := c[name[:dot]].(map[string]any); is {
			if value := claims(object).find(name[dot+1:]); value != nil {
				return value
			}
		}
	}
	return nil
}

// verifiedBy has the standard claims that users can enter themselves, each with the claims that say
// whether the provider has checked it. Entra ID has xms_edov in place of email_verified.
var verifiedBy = map[string][]string{
	"email":        {"email_verified", "xms_edov"},
	"phone_number": {"phone_number_verified"},
}

// verified reports whether a claim can be relied on, and whether the provider says so either way.
func (c claims) verified(name string) (verified, known bool) {
	flags, needed := verifiedBy[name]
	for _, flag := range flags {
		if value := c[flag]; value != nil {
			return value == true || value == "true", true // some providers send a string
		}
	}
	return !needed, !needed
}

// isComplete reports whether a claim is present, along with its verification flag if it needs one.
func (c claims) isComplete(name string) bool {
	_, known := c.verified(name)
	return known && c.find(name) != nil
}

// userName returns a claim as the name of a new user, unless it is marked as unverified.
func (c claims) userName(name string) string {
	if verified, known := c.verified(name); known && !verified {
		return ""
	}
	return c.text(name)
}

func (c claims) text(name string) string {
	text, _ := c.find(name).(string)
	return text
}

// list reads a claim that is an array of names, a single name, or an object with names as its keys.
func (c claims) list(name string) (names []string) {
	switch value := c.find(name).(type) {
	case string:
		return []string{value}
	case map[string]any:
		return slices.Sorted(maps.Keys(value))
	case []any:
		for _, item := range value {
			if text, is := item.(string); is {
				names = append(names, text)
			}
		}
	}
	return names
}

// withheld reports whether the provider only points to where a claim can be fetched, as some do for
// people with very many groups.
func (p *person) withheld(name string) bool {
	elsewhere := slices.Concat(p.token.list("_claim_names"), p.userInfo.list("_claim_names"))
	return p.source(name).find(name) == nil && slices.Contains(elsewhere, name)
}

// groups returns the names in a claim that may give roles, and a description for the audit log.
func (c claims) groups(name string) (groups []string, grounds string) {
	switch verified, _ := c.verified(name); {
	case c.find(name) == nil:
		return nil, "no claim " + name + " in the ID token or UserInfo"
	case !verified:
		return nil, fmt.Sprintf("%s %.64q is not verified", name, c.text(name))
	}
	groups = c.list(name)
	return groups, fmt.Sprintf("groups %q", groups)
}

// labelOf returns a person's full name, as far as it fits a context's label.
func labelOf(name string) string {
	printable := slices.DeleteFunc([]rune(name), func(r rune) bool { return !unicode.IsPrint(r) })
	return strings.TrimSpace(string(printable[:min(len(printable), 60)]))
}
