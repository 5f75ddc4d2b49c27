package release

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

var versionPart = regexp.MustCompile(`[0-9]+|.`)

// Compare orders versions as tools/version makes them: 1.2.0~dev5 < 1.2.0~rc1 < 1.2.0 < 1.10.0. A hyphen
// counts as a tilde. "devel" comes after all numbers, so such a build is never replaced.
func Compare(a, b string) int {
	return slices.CompareFunc(partsOf(a), partsOf(b), func(x, y part) int {
		return cmp.Or(cmp.Compare(x.rank, y.rank), cmp.Compare(len(x.text), len(y.text)), strings.Compare(x.text, y.text))
	})
}

// The ranks of a version's parts.
const (
	prerelease = iota
	end
	number
	character
)

type part struct {
	rank int
	text string
}

func partsOf(version string) (all []part) {
	for _, text := range versionPart.FindAllString(version, -1) {
		switch {
		case text == "~", text == "-":
			all = append(all, part{rank: prerelease})
		case text[0] >= '0' && text[0] <= '9':
			all = append(all, part{number, strings.TrimLeft(text, "0")})
		default:
			all = append(all, part{character, text})
		}
	}
	return append(all, part{rank: end})
}
