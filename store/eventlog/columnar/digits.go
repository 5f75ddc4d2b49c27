package columnar

import (
	"encoding/binary"
	"math/bits"
)

func isDigit(c byte) bool { return c-'0' <= 9 }

// maskBytes is how many bytes one mask describes.
const maskBytes = 64

// digitMask returns a bit for each digit among the first span bytes of a text. It tests eight bytes
// at a time, because a branch on each byte is mispredicted at both ends of every number.
func digitMask(text []byte) (mask uint64) {
	const each = 0x0101010101010101
	text = text[:min(len(text), maskBytes)]
	at := 0
	for ; at+8 <= len(text); at += 8 {
		values := binary.LittleEndian.Uint64(text[at:]) ^ '0'*each
		above9 := (values&(0x7f*each) + 0x76*each) | values
		mask |= (^above9 >> 7 & each) * 0x0102040810204080 >> 56 << at // gathers the lowest bit of each byte
	}
	for ; at < len(text); at++ {
		if isDigit(text[at]) {
			mask |= 1 << at
		}
	}
	return mask
}

// takeDigits appends the digits of a text to a list. It replaces them with 0 in the text, which
// turns the text into its template.
func takeDigits(to, text []byte) []byte {
	for from := 0; from < len(text); from += maskBytes {
		for mask := digitMask(text[from:]); mask != 0; mask &= mask - 1 {
			at := from + bits.TrailingZeros64(mask)
			to = append(to, text[at])
			text[at] = '0'
		}
	}
	return to
}

// putDigits turns a template back into a text, in place. The text's digits begin at digits[next],
// and lie step bytes apart.
func putDigits(template, digits []byte, next, step int) {
	for from := 0; from < len(template); from += maskBytes {
		for mask := digitMask(template[from:]); mask != 0; mask &= mask - 1 {
			if at := from + bits.TrailingZeros64(mask); template[at] == '0' { // a malformed template has other digits
				template[at] = digits[next]
				next += step
			}
		}
	}
}
