package release

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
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

var versionStart = regexp.MustCompile(`^([0-9]{1,6})\.([0-9]{1,6})\.[0-9]`)

// Distance returns how many releases lie from one version to another: 0 within 1.2.x, 1 from 1.2.x to
// 1.3.x, and less than 0 if to is the earlier one. The first release of a major version counts as the
// next after any of the major version before. It is 0 if either has no number, such as "devel".
func Distance(from, to string) int {
	a, b := versionStart.FindStringSubmatch(from), versionStart.FindStringSubmatch(to)
	if a == nil || b == nil {
		return 0
	}
	number := func(digits string) int {
		n, _ := strconv.Atoi(digits) // the pattern admits only small numbers
		return n
	}

	switch majors := number(b[1]) - number(a[1]); {
	case majors < 0:
		return -Distance(to, from)
	case majors > 0:
		return majors + number(b[2])
	}
	return number(b[2]) - number(a[2])
}
