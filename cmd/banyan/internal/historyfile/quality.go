package historyfile

import (
	"math"
	"strconv"
	"strings"

	"banyan/model"
)

const (
	good, uncertain, bad, gap = "good", "uncertain", "bad", "gap"
	opcDA, opcUA              = "da", "ua"
)

// qualityWord reads words such as Good, Bad_NotConnected, UncertainLastUsableValue or "192 (Good)".
func qualityWord(text string) string {
	text = strings.ToLower(text)
	startsWithDigit := text != "" && text[0] >= '0' && text[0] <= '9'
	if m := bracketed.FindStringSubmatch(text); m != nil && startsWithDigit {
		text = m[1]
	}
	first, _, _ := strings.Cut(text, "/")
	word := strings.TrimPrefix(normalizeName(first), "opcquality")
	if word == "goodnodata" || word == gap {
		return gap
	}
	for _, level := range []string{good, uncertain, bad} {
		if strings.HasPrefix(word, level) {
			return level
		}
	}
	return statusPhrase(text)
}

// qualityCode reads a decimal or hexadecimal code. One of OPC UA may be written as a negative number.
func qualityCode(text string) (code uint32, ok bool) {
	n, err := strconv.ParseInt(text, 10, 64)
	if digits, isHex := strings.CutPrefix(strings.ToLower(text), "0x"); isHex {
		n, err = strconv.ParseInt(digits, 16, 64)
	}
	return uint32(n), err == nil && n >= math.MinInt32 && n <= math.MaxUint32
}

// standardOf returns the OPC standard to which a quality code must belong, or "" if it could be
// either. For example, 0 is bad in OPC DA and good in OPC UA.
func standardOf(text string) string {
	code, ok := qualityCode(text)
	// OPC UA reserves the bit 0x40. The code 100 is left out, because it may be a percentage.
	onlyDA := code&0x40 != 0 && (code&0x80 != 0 || code <= 0x5b)
	switch {
	case ok && code > math.MaxUint16:
		return opcUA
	case ok && onlyDA:
		return opcDA
	}
	return ""
}

// detectCodeStandard determines whether the quality codes are OPC DA or OPC UA. It looks at all
// rows, including those of other variables.
func (r *reader) detectCodeStandard() error {
	if r.quality < 0 || r.QualityCodes != "" {
		return nil
	}
	for _, row := range r.table.Rows {
		if standard := standardOf(row[r.quality].Text); standard != "" && r.QualityCodes != "" && standard != r.QualityCodes {
			return invalidRow(row, "the qualities mix codes of OPC DA and OPC UA: give --quality-codes da or ua")
		} else if standard != "" {
			r.QualityCodes = standard
		}
	}
	return nil
}

// readQuality returns the quality of a row, from a word, an OPC code or the flag columns.
func (r *reader) readQuality(row []model.Cell) (level, reason string, err error) {
	if r.quality < 0 || row[r.quality].Text == "" {
		return r.qualityFromFlags(row), "", nil
	}
	text := row[r.quality].Text
	code, isCode := qualityCode(text)
	validStatusCode := code&0x60 == 0 && (code&0x400 != 0 || code&0x3ff == 0) // OPC 10000-4: info bits need their type
	switch {
	case !isCode || r.Statuses[text] != "":
		level = r.levelOf(text)
		if word, detail, _ := strings.Cut(strings.ToLower(text), "/"); word == level {
			reason = detail
		}
		if level == "" && row[r.value].Text == "" { // whatever the status says, there is no value
			level = gap
		}
	case r.QualityCodes == "":
		return "", "", invalidRow(row, "the quality %.40q is ambiguous: 0 is bad in OPC DA and good in OPC UA. Give --quality-codes da or ua, say what it means with --status, or give --quality-column none", text)
	case r.QualityCodes == opcDA && code <= math.MaxUint16: // OPC DA 3.0, section 6.8: the bits QQSSSSLL
		r.note("Quality codes are those of OPC DA.")
		level = [4]string{bad, uncertain, "", good}[code>>6&3]
		reason = map[uint32]string{0x04: "not-configured", 0x08: "no-response", 0x0c: "device-error", 0x10: "device-error", 0x18: "no-response", 0x1c: "disabled", 0x44: "stale", 0x54: "out-of-range"}[code&0xfc]
	case r.QualityCodes == opcUA && validStatusCode:
		r.note("Quality codes are those of OPC UA.")
		level = [4]string{good, uncertain, bad, bad}[code>>30]
		if code>>16 == 0xa5 { // Good_NoData
			level = gap
		}
	}
	if level == "" {
		return "", "", invalidRow(row, "the quality %.40q is not good, uncertain, bad or gap, nor a code of OPC (see --quality-codes, --status and --quality-column)", text)
	}
	if flagged := r.qualityFromFlags(row); level == good && flagged != "" {
		level = flagged
	}
	return level, reason, nil
}
