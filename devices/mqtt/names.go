package mqtt

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"strings"
	"unicode"

	"banyan/model"

	"golang.org/x/text/unicode/norm"
)

const (
	maxNameBytes   = 100
	maxDescription = 200
)

// nameAll returns the variable name of each metric. A metric keeps any name that it had before, and no
// other metric gets that name. A new metric gets its plain name if that is unambiguous, and otherwise a
// name with a hash. The result does not depend on the order of the metrics in the birth.
func (u *unit) nameAll(metrics []*birthMetric) []string {
	if u.slots == nil {
		u.slots = map[string]slot{}
	}
	if len(u.slots) > maxOfUnit { // bounds memory if an edge node keeps inventing metric names
		present := map[string]bool{}
		for _, b := range metrics {
			present[describe(b.name)] = true
		}
		maps.DeleteFunc(u.slots, func(description string, _ slot) bool { return !present[description] })
	}
	taken := map[string]bool{onlineVariable.Name: true}
	for _, s := range u.slots {
		taken[s.variable] = true
	}
	names, claims := make([]string, len(metrics)), map[string]int{}
	for i, b := range metrics {
		if names[i] = u.slots[describe(b.name)].variable; names[i] == "" {
			claims[plainName(b.name)]++
		}
	}
	for i, b := range metrics {
		plain := plainName(b.name)
		if names[i] != "" || taken[plain] {
			continue
		}
		if plain == b.name || claims[plain] == 1 && legible(b.name) {
			names[i], taken[plain] = plain, true
		}
	}
	for i, b := range metrics {
		for round := 0; names[i] == ""; round++ {
			if name := hashedName(b.name, round); !taken[name] {
				names[i], taken[name] = name, true
			}
		}
	}
	return names
}

// plainName replaces what a variable's name cannot hold: "Line 1/Speed" becomes Line_1.Speed.
func plainName(metric string) string {
	if metric == onlineVariable.Name {
		return metric + "_2"
	}
	name := strings.Map(func(r rune) rune {
		switch {
		case r == '/':
			return '.'
		case r < unicode.MaxASCII && model.CheckSegment("x"+string(r)) == nil:
			return r
		}
		return '_'
	}, metric)
	return strings.Trim(name[:min(len(name), maxNameBytes)], ".")
}

// legible reports whether the plain name keeps all words, and loses at most accents and punctuation.
func legible(metric string) bool {
	return strings.Trim(plainName(metric), "_.-") != "" && !strings.ContainsFunc(metric, func(r rune) bool {
		return unicode.IsLetter(r) && !unicode.In(r, unicode.Latin, unicode.Common)
	})
}

// hashedName returns the part of a name that can be written in ASCII, followed by a hash of the whole
// name. Each round gives a different hash.
func hashedName(metric string, round int) string {
	var text strings.Builder
	for _, r := range norm.NFKD.String(metric) {
		switch latin, known := romanised[unicode.ToLower(r)]; {
		case known && unicode.IsUpper(r) && latin != "":
			text.WriteString(strings.ToUpper(latin[:1]) + latin[1:])
		case known:
			text.WriteString(latin)
		case !unicode.IsMark(r):
			text.WriteRune(r)
		}
	}
	words := strings.FieldsFunc(plainName(text.String()), func(r rune) bool { return r == '_' })
	name := strings.Trim(strings.Join(words, "_"), "._")
	if name == "" {
		name = "metric"
	}
	return name + "_" + hashOf(metric, round)
}

func hashOf(metric string, round int) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %s", round, metric))
	return fmt.Sprintf("%x", sum[:4])
}

// describe converts a metric's name to a variable's description, which identifies it after a restart.
func describe(metric string) string {
	text := strings.ToValidUTF8(metric[:min(len(metric), maxDescription)], "?")
	if text != metric {
		text += "... " + hashOf(metric, 0) + hashOf(metric, 1)
	}
	return text
}

// romanised maps Cyrillic, Greek and special Latin letters to ASCII. Variable names depend on it.
var romanised = func() map[rune]string {
	letters := map[rune]string{}
	for pair := range strings.FieldsSeq(`аa бb вv гg дd еe жzh зz иi кk лl мm нn оo пp рr сs тt уu фf хkh цts чch шsh щshch ъ ыy ь эe юyu яya
		єye іi ґg ђdj јj љlj њnj ћc џdz αa βv γg δd εe ζz ηi θth ιi κk λl μm νn ξx οo πp ρr σs ςs τt υy φf χch ψps ωo ßss æae øo łl đd œoe ıi`) {
		letter := []rune(pair)[0]
		letters[letter] = pair[len(string(letter)):]
	}
	return letters
}()
