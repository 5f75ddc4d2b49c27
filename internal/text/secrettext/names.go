package secrettext

import (
	"slices"
	"strings"

	"banyan/internal/text/lazyregexp"
)

// evidence is what a name says about its value.
type evidence uint8

const (
	ordinary evidence = iota
	possible          // such as key: a parameter of that name is secret if its value looks generated
	likely            // such as token: a parameter is secret, and anything else if its value looks generated
	certain           // such as password
)

// The lists hold names in lower case, without separators. An ending also matches longer names.
var (
	certainEndings = strings.Fields(`password passwort passwd passphrase passhash authphrase privphrase authpass privpass dbpass clientpass
		apikey accesskey accountkey authkey privkey privatekey secretkey sharedkey subscriptionkey licensekey routingkey authorization`)
	// Longer names with these endings are certain, such as access_token.
	likelyEndings = []string{"token", "secret"}
	// These tokens are positions in a listing.
	cursorEndings = strings.Fields("pagetoken nexttoken continuationtoken synctoken skiptoken")
	likelyWords   = strings.Fields("pass pwd community cookie sig psk jsessionid phpsessid")
	possibleWords = strings.Fields("key auth code appid signature hmac jwt sid sessionid credentials")
)

// judge returns the evidence of a name, by its last word. token_file and password.max_age are ordinary.
func judge(name string) evidence {
	name = strings.ToLower(strings.TrimRight(name, "0123456789"))
	word := name[strings.LastIndexAny(name, "_.-")+1:]
	joined := strings.Map(func(r rune) rune {
		if r == '_' || r == '.' || r == '-' {
			return -1
		}
		return r
	}, name)
	endsWithOne := func(endings []string) bool {
		return slices.ContainsFunc(endings, func(ending string) bool { return strings.HasSuffix(joined, ending) })
	}

	switch {
	case endsWithOne(cursorEndings):
		return ordinary
	case slices.Contains(likelyEndings, joined), slices.Contains(likelyWords, word) && !endsWithOne(certainEndings):
		return likely
	case endsWithOne(certainEndings), endsWithOne(likelyEndings):
		return certain
	case slices.Contains(possibleWords, word):
		return possible
	}
	return ordinary
}

// IsParameter reports whether a parameter or a macro seems to be a secret, by its name and its value.
func IsParameter(name, value string) bool {
	return value != "" && !isPlaceholder(value) && judge(name).holds(value, true)
}

// holds reports whether the value of a name with this evidence is a secret.
func (e evidence) holds(value string, isParameter bool) bool {
	if !isParameter && e != certain {
		return e == likely && looksGenerated(value)
	}
	if e == possible {
		return looksGenerated(value) && !isFile(value)
	}
	return e != ordinary && !isSwitch(value) && !isFile(value)
}

func isSwitch(value string) bool {
	return slices.Contains([]string{"true", "false", "yes", "no", "on", "off", "none", "null", "0", "1"}, strings.ToLower(value))
}

// isFile reports whether a value names a file in one of the usual folders. A key in Base64 may begin
// with a slash too.
func isFile(value string) bool {
	folder, _, _ := strings.Cut(strings.TrimPrefix(value, "/"), "/")
	return value[0] == '/' && slices.Contains([]string{"", "etc", "home", "opt", "root", "run", "srv", "tmp", "usr", "var"}, folder)
}

// placeholder matches $NAME$, $NAME, ${name}, {$NAME}, {{.Name}}, <name> and ***, alone or after "user:".
var placeholder = lazyregexp.New(`^(\w*:)?(\$\w+\$|\$[A-Z_]+|\$\d|\$\{[\w.]*\}?|\{[{$#].*|\{\w*\}?|<[\w -]*>?|\*+|\.\.\.)$`)

func isPlaceholder(value string) bool { return value == Mask || placeholder.MatchString(value) }

// looksGenerated reports whether a text has a run of letters and digits that is unlike a word, a number,
// or a word with a number such as server01.
func looksGenerated(text string) bool {
	for run := range strings.FieldsFuncSeq(text, func(r rune) bool { return r > 127 || !isAlphanumeric(byte(r)) }) {
		var digits, capitals, turns int
		for i := range len(run) {
			if isDigit(run[i]) {
				digits++
			} else if run[i] <= 'Z' {
				capitals++
			}
			if i > 0 && isDigit(run[i]) != isDigit(run[i-1]) {
				turns++
			}
		}

		mixesCase := capitals > 0 && capitals+digits < len(run)
		switch {
		case len(run) < 8, digits == len(run):
		case turns >= 2, turns == 1 && (mixesCase || len(run) >= 16):
			return true
		case len(run) >= 24, len(run) >= 16 && mixesCase && capitals*4 >= len(run):
			return true
		}
	}
	return false
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isAlphanumeric(c byte) bool { return isDigit(c) || 'a' <= c|0x20 && c|0x20 <= 'z' }

func isNameByte(c byte) bool { return isAlphanumeric(c) || c == '_' || c == '-' || c == '.' }

// tokenPrefixes begin the tokens, invitations and recovery keys of Banyan, and then the tokens of Slack,
// GitHub and GitLab, and any JSON Web Token.
var tokenPrefixes = strings.Fields("bsn_ btk_ bds_ bcl_ banyan1. AGE-SECRET-KEY- xoxb- xoxp- ghp_ github_pat_ glpat- eyJhbGci")

// minToken is the least number of bytes after a prefix.
const minToken = 10

// scanTokens finds what is recognized by its own form, wherever it stands.
func (s *scanner) scanTokens() {
	for _, prefix := range tokenPrefixes {
		s.each(prefix, func(at int) int {
			end := s.skip(at, isNameByte)
			if end-at-len(prefix) >= minToken && !isAlphanumeric(s.byteAt(at-1)) {
				s.add(at, end)
			}
			return end
		})
	}

	const heading = "PRIVATE KEY-----"
	s.each(heading, func(at int) int {
		start := s.skip(at+len(heading), isSpace)
		length := strings.Index(s.text[start:], "-----END ")
		if length < 0 {
			return len(s.text)
		}
		if key := strings.TrimSpace(s.text[start : start+length]); !strings.Contains(key, `"`) {
			s.add(start, start+len(key))
		}
		return start + length + len(heading) + len("-----END ")
	})
}
