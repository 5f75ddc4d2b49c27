package wire

import (
	"encoding/hex"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/traditionalchinese"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// Character sets (clause 20.2.9).
const (
	CharsetUTF8     = 0
	CharsetCodePage = 1
	CharsetUCS4     = 3
	CharsetUCS2     = 4
	CharsetLatin1   = 5
)

var charsets = map[byte]encoding.Encoding{
	CharsetUTF8:   charmap.Windows1252, // if it is not valid: this was ASCII until 2008, and old devices send Latin-1
	CharsetUCS4:   utf32.UTF32(utf32.BigEndian, utf32.UseBOM),
	CharsetUCS2:   unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	CharsetLatin1: charmap.Windows1252,
}

var codePages = map[uint64]encoding.Encoding{
	437: charmap.CodePage437, 850: charmap.CodePage850, 1250: charmap.Windows1250, 1251: charmap.Windows1251, 1252: charmap.Windows1252,
	932: japanese.ShiftJIS, 936: simplifiedchinese.GBK, 949: korean.EUCKR, 950: traditionalchinese.Big5,
}

// Text returns a character string in UTF-8.
func Text(v string) Element { return Primitive(TagText, append([]byte{CharsetUTF8}, v...)...) }

// Text reads a character string, without the padding that some devices add.
func (e Element) Text() (string, bool) {
	if !e.holds(TagText, 1, math.MaxInt) {
		return "", false
	}

	in := cursor{data: e.Data}
	charset := in.byte()
	from := charsets[charset]
	switch {
	case charset == CharsetCodePage:
		from = codePages[in.number(2)]
	case charset == CharsetUTF8 && utf8.Valid(in.data):
		from = encoding.Nop
	}
	if from == nil {
		return "", false
	}

	text, err := from.NewDecoder().Bytes(in.data)
	return strings.TrimRight(string(text), "\x00 "), err == nil
}

// String shows a list to users.
func (l List) String() string {
	texts := make([]string, len(l))
	for i, e := range l {
		texts[i] = e.String()
	}
	return strings.Join(texts, ", ")
}

// String shows an element to users. What has no known type is in hexadecimal.
func (e Element) String() string {
	switch e.Class {
	case Absent:
		return ""
	case Constructed:
		return fmt.Sprintf("[%d]{%s}", e.Tag, e.List)
	case Context:
		return fmt.Sprintf("[%d]%x", e.Tag, e.Data)
	}
	if v, ok := e.native(); ok {
		return fmt.Sprint(v)
	}
	return hex.EncodeToString(e.Data)
}

func (e Element) native() (any, bool) {
	switch d := e.Data; {
	case e.Tag == TagNull:
		return "null", true
	case e.Tag == TagBool:
		return e.Bool()
	case e.Tag == TagSigned:
		return e.Signed()
	case e.Tag == TagReal, e.Tag == TagDouble:
		v, ok := e.Float()
		return strconv.FormatFloat(v, 'f', -1, 64), ok
	case e.Tag == TagText:
		return e.Text()
	case e.Tag == TagObject:
		return e.Object()
	case e.holds(TagBits, 2, math.MaxInt):
		digits := strings.NewReplacer("[", "", " ", "", "]", "").Replace(fmt.Sprintf("%08b", d[1:]))
		return digits[:len(digits)-int(d[0]&7)], true
	case e.holds(TagDate, 4, 4):
		return part(d[0], 1900) + "-" + part(d[1], 0) + "-" + part(d[2], 0), true
	case e.holds(TagTime, 4, 4):
		return part(d[0], 0) + ":" + part(d[1], 0) + ":" + part(d[2], 0), true
	}
	return e.Unsigned()
}

func part(n byte, base int) string {
	if n == unspecified {
		return "*"
	}
	return fmt.Sprintf("%02d", base+int(n))
}
