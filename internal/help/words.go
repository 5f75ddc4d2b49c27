package help

import (
	"iter"
	"slices"
	"strings"
	"sync"
	"unicode"
)

// word is a run of letters and digits in a text.
type word struct {
	term       string // its stem, in lower case
	start, end int    // byte offsets
}

func isWordRune(r rune) bool { return unicode.IsLetter(r) || unicode.IsNumber(r) }

func wordsOf(text string) iter.Seq[word] {
	return func(yield func(word) bool) {
		end := 0
		for field := range strings.FieldsFuncSeq(text, func(r rune) bool { return !isWordRune(r) }) {
			start := end + strings.Index(text[end:], field)
			end = start + len(field)
			if !yield(word{term: stem(strings.ToLower(field)), start: start, end: end}) {
				return
			}
		}
	}
}

// termsOf returns the distinct terms of a query or a heading, without the stop words.
func termsOf(text string) []string {
	var terms []string
	for w := range wordsOf(text) {
		isStopWord := slices.Contains(stopWords, strings.ToLower(text[w.start:w.end]))
		if !isStopWord && !slices.Contains(terms, w.term) {
			terms = append(terms, w.term)
		}
	}
	return terms
}

// stopWords are words that form a question, and say nothing about its subject.
var stopWords = strings.Fields(`a about an and are as at banyan be by can could do does for from get how i if in is it
	make many me much my need of on or our s should something t tell that the there this to
	too use using want we what when where which why will with you your`)

// suffixes are removed in two rounds: first the plural, then the ending of a verb or its noun.
var suffixes = [][]struct{ ending, replacement string }{
	{{"ies", "y"}, {"ss", "ss"}, {"us", "us"}, {"s", ""}},
	{{"ification", "ify"}, {"ation", ""}, {"ating", ""}, {"ated", ""}, {"ate", ""}, {"ied", "y"}, {"ing", ""}, {"ed", ""}, {"e", ""}},
}

// stem reduces the forms of an English word to one, such as "configur" for "configured" and
// "configuration". The result need not be a word.
func stem(word string) string {
	const minStem = 3

	for _, round := range suffixes {
		for _, s := range round {
			if rest, found := strings.CutSuffix(word, s.ending); found && len(rest) >= minStem {
				word = rest + s.replacement
				break
			}
		}
	}

	// This gives "logging" and "log" the same stem, and likewise "installed" and "install".
	if n := len(word); n > minStem && word[n-1] == word[n-2] {
		return word[:n-1]
	}
	return word
}

// synonyms has the manual's terms for the words that a newcomer may use instead.
var synonyms = sync.OnceValue(func() map[string][]string {
	terms := map[string][]string{}
	for typed, written := range map[string]string{
		"2fa mfa":                   "factor",
		"account colleague":         "user",
		"alarm":                     "alert",
		"bandwidth":                 "traffic",
		"branch office":             "site",
		"config":                    "configuration",
		"clone duplicate":           "copy",
		"dependency":                "parent",
		"gui ui frontend":           "console",
		"host":                      "device",
		"keyword":                   "contains",
		"trigger":                   "alert threshold",
		"bulk mass":                 "import",
		"create new":                "add",
		"crontab cronjob":           "cron",
		"delete uninstall":          "remove",
		"downtime":                  "maintenance availability",
		"email smtp":                "mail",
		"excel xlsx":                "spreadsheet",
		"forgot forgotten":          "lost",
		"graph plot":                "chart",
		"ha redundancy redundant":   "failover cluster",
		"hotkey shortcut":           "keyboard",
		"k8s":                       "kubernetes",
		"login logon":               "sign",
		"mute snooze":               "silence shelve maintenance",
		"permission privilege rbac": "rights role",
		"postgres":                  "postgresql",
		"ram":                       "memory sizing",
		"requirement":               "sizing",
		"roster oncall":             "rota",
		"saml sso":                  "oidc",
		"scan":                      "discover",
		"sms":                       "twilio",
		"ssl":                       "tls certificate",
		"timezone":                  "zone",
		"update":                    "upgrade",
		"uptime":                    "availability",
		"url webpage homepage":      "website",
	} {
		for _, term := range termsOf(typed) {
			terms[term] = termsOf(written)
		}
	}
	return terms
})
