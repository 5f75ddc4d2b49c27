package signin

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// The letters of Russian and Ukrainian, and how a user name spells each. The signs are left out.
var (
	cyrillic = []rune("абвгдеёжзийклмнопрстуфхцчшщъыьэюяєіїґ")
	latin    = strings.Split("a,b,v,g,d,e,e,zh,z,i,i,k,l,m,n,o,p,r,s,t,u,f,kh,ts,ch,sh,shch,,y,,e,iu,ia,ie,i,i,g", ",")
)

// latinName names a new user whose account name has letters, but none that a user name may have.
// For other accounts it returns "".
func latinName(user *entry) string {
	isASCIILetter := func(r rune) bool { return r <= unicode.MaxASCII && unicode.IsLetter(r) }
	if strings.ContainsFunc(user.name, isASCIILetter) || !strings.ContainsFunc(user.name, unicode.IsLetter) {
		return ""
	}

	var name strings.Builder
	for _, r := range strings.ToLower(user.name) {
		switch i := slices.Index(cyrillic, r); {
		case i >= 0:
			name.WriteString(latin[i])
		case unicode.IsLetter(r):
			return fmt.Sprintf("user-%.4x", sha256.Sum256([]byte(user.subject)))
		default:
			name.WriteRune(r)
		}
	}
	return name.String()
}
