package wire

import (
	"encoding/hex"
	"fmt"
	"math"
	"strconv"
	"strings"

	"golang.org/x/text/encoding/unicode/utf32"

	"banyan/internal/text/charset"
)

// Character sets (clause 20.2.9).
const (
	CharsetUTF8     = 0
	CharsetCodePage = 1
	CharsetUCS4     = 3
	CharsetUCS2     = 4
	CharsetLatin1   = 5
)

// codePages has the names of the code pages that are known.
var codePages = map[uint64]string{
	437: "cp437", 850: "cp850", 1250: "windows-1250", 1251: "windows-1251", 1252: "windows-1252",
	932: "shift_jis", 936: "gbk", 949: "euc-kr", 950: "big5",
}

// Text returns a character string in UTF-8.
func Text(v string) Element { return Primitive(TagText, append([]byte{CharsetUTF8}, v...)...) }

// Text reads a character string, without the padding that some devices add.
func (e Element) Text() (string, bool) {
	text, isText, _ := e.TextIn(charset.UTF8)
	return text, isText
}

// TextIn is Text for a device that sends another encoding as character set 0, which was ASCII until 2008.
// Any other character set is read as it is declared. Bytes that are not valid become U+FFFD.
func (e Element) TextIn(encoding charset.Encoding) (text string, isText, valid bool) {
	if !e.holds(TagText, 1, math.MaxInt) {
		return "", false, true
	}

	in := cursor{data: e.Data}
	name := ""
	switch in.byte() {
	case CharsetUTF8:
		text, valid = charset.Decode(string(in.data), encoding)
		return strings.TrimRight(text, "\x00 "), true, valid
	case CharsetUCS4: // no setting can name it
		decoded, err := utf32.UTF32(utf32.BigEndian, utf32.UseBOM).NewDecoder().Bytes(in.data)
		return strings.TrimRight(string(decoded), "\x00 "), err == nil, true
	case CharsetUCS2:
		name = "utf-16be"
	case CharsetLatin1:
		name = "windows-1252"
	case CharsetCodePage:
		name = codePages[in.number(2)]
	}
	if name == "" {
		return "", false, true
	}

	encoding, _ = charset.Named(name) // the names above are valid
	text, valid = charset.Decode(string(in.data), encoding)
	return strings.TrimRight(text, "\x00 "), true, valid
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
