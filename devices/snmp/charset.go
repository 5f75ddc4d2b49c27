package snmp

import (
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"

	"banyan/devices"
	"banyan/model"
)

// charset is the character encoding of a device's texts. The zero value reads UTF-8, and Latin-1
// where a text is not valid UTF-8.
type charset struct{ encoding encoding.Encoding }

func parseCharset(name string) (charset, error) {
	if name == "" || name == "auto" {
		return charset{}, nil
	}
	e, err := htmlindex.Get(name)
	if canonical, _ := htmlindex.Name(e); err != nil || canonical == "replacement" || strings.HasPrefix(canonical, "utf-16") {
		return charset{}, devices.BadSetting("encoding", "%.40q is not supported: use auto, or a name like gbk, big5, shift_jis, euc-kr, windows-1251", name)
	}
	return charset{e}, nil
}

// decode converts a reading to UTF-8, if it has octets and its point is shown as text.
func (c charset) decode(p *point, r reading) reading {
	if c.encoding != nil && r.form == octets && p.as == asText {
		if text, err := c.encoding.NewDecoder().String(r.text); err == nil {
			r.text = text
		}
	}
	return r
}

// encode converts a text to the device's encoding, for writing.
func (c charset) encode(p *point, v model.Value) (model.Value, error) {
	writesText := v.Type() == model.TypeString && p.as == asText && p.set != "hex"
	if c.encoding == nil || !writesText {
		return v, nil
	}
	raw, err := c.encoding.NewEncoder().String(v.Text())
	if err != nil {
		return v, model.Errorf(model.KindInvalid, "the text has characters that the device's encoding lacks")
	}
	return model.Bytes([]byte(raw)), nil
}
