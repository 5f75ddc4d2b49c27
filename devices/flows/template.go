package flows

import (
	"bytes"
	"encoding/binary"
	"errors"
	"time"

	"github.com/netsampler/goflow2/v2/decoders/netflow"

	"banyan/model"
)

const (
	variableSize = 0xffff // the length that marks a variable-length field
	maxFields    = 128    // per template, after adjacent unused fields are merged
	firstDataSet = 256    // lower set IDs are for templates
)

// template is the layout of records. Adjacent unused fields are merged, and so skipped at once.
type template struct {
	fields    []netflow.Field
	elements  []element  // the information element of each field
	minSize   int        // minimum size of a record; never 0
	isOptions bool       // an options template, whose records describe the exporter
	bootField int        // index of the boot time field, the base of uptimes; -1 for none
	refreshed model.Time // when the exporter last sent it
}

var (
	errNoBytes    = errors.New("a template whose records have no bytes")
	errManyFields = errors.New("a template with too many fields of variable length")
	errCut        = errors.New("a template that is cut short")
)

// compile builds a template from a list of fields. The first scopes fields use another numbering,
// and are skipped.
func compile(fields []netflow.Field, scopes int) (*template, error) {
	t := &template{bootField: -1}
	there := map[uint16]bool{}
	for i := range fields {
		there[fields[i].Type] = there[fields[i].Type] || !fields[i].PenProvided
	}
	var seen [elementCount]bool
	for i := range fields {
		f := fields[i]
		e := elementOf(&f)
		for _, better := range preferredIDs[f.Type] {
			if !f.PenProvided && there[better] {
				e = notRead
			}
		}
		if i < scopes || seen[e] {
			e = notRead
		}
		seen[e] = e != notRead
		t.minSize += int(f.Length)
		if f.Length == variableSize {
			t.minSize -= variableSize - 1
		}
		last := len(t.fields) - 1
		skipped := e == notRead && f.Length != variableSize
		followsSkipped := last >= 0 && t.elements[last] == notRead && t.fields[last].Length != variableSize
		if skipped && followsSkipped && int(f.Length)+int(t.fields[last].Length) < variableSize {
			t.fields[last].Length += f.Length
			continue
		}
		if e == systemInit {
			t.bootField = len(t.fields)
		}
		t.fields = append(t.fields, f)
		t.elements = append(t.elements, e)
	}
	switch {
	case t.minSize == 0:
		return nil, errNoBytes
	case len(t.fields) > maxFields:
		return nil, errManyFields
	}
	return t, nil
}

// readTemplate parses the first template of a set, and returns the rest. It checks the length
// first, because the decoder allocates as many fields as the template claims. At the end of the set
// it returns no template and no rest.
func readTemplate(set []byte, f format, options bool) (id uint16, t *template, rest []byte, err error) {
	if len(set) < 4 || binary.BigEndian.Uint16(set) < firstDataSet {
		return 0, nil, nil, nil // padding
	}
	id = binary.BigEndian.Uint16(set)
	size, err := templateSize(set, f, options)
	if err != nil {
		return id, nil, nil, err
	}
	record := bytes.NewBuffer(set[:size:size])
	var fields []netflow.Field
	scopes := 0
	switch {
	case !options:
		var all []netflow.TemplateRecord
		if all, err = netflow.DecodeTemplateSet(uint16(f), record); err == nil && len(all) == 1 {
			fields = all[0].Fields
		}
	case f == formatNetFlow9:
		var all []netflow.NFv9OptionsTemplateRecord
		if all, err = netflow.DecodeNFv9OptionsTemplateSet(record); err == nil && len(all) == 1 {
			fields = append(all[0].Scopes, all[0].Options...)
			scopes = len(all[0].Scopes)
		}
	default:
		var all []netflow.IPFIXOptionsTemplateRecord
		if all, err = netflow.DecodeIPFIXOptionsTemplateSet(record); err == nil && len(all) == 1 {
			fields = append(all[0].Scopes, all[0].Options...) // IPFIX scopes are ordinary elements
		}
	}
	if err == nil {
		t, err = compile(fields, scopes)
	}
	if t != nil {
		t.isOptions = options
	}
	return id, t, set[size:], err
}

// templateSize returns the size in bytes of the first template of a set.
func templateSize(set []byte, f format, options bool) (int, error) {
	at, count := 4, int(binary.BigEndian.Uint16(set[2:]))
	if options {
		if len(set) < 6 {
			return 0, errCut
		}
		at = 6
		other := int(binary.BigEndian.Uint16(set[4:]))
		if f == formatNetFlow9 {
			count = count/4 + other/4
		} else if other > count {
			return 0, errCut // more scopes than fields
		}
	}
	for range count {
		if len(set) < at+4 {
			return 0, errCut
		}
		if f == formatIPFIX && set[at]&0x80 != 0 {
			at += 4 // skip the enterprise number
		}
		at += 4
	}
	if len(set) < at {
		return 0, errCut
	}
	return at, nil
}

// read parses the next record from data, which has at least the template's minSize, and returns the
// rest. It returns false if the record is truncated.
func (t *template) read(r *dataRecord, data []byte, at *origin) (rest []byte, whole bool) {
	if t.bootField >= 0 {
		r.bootTime = t.bootTime(data)
		at.bootTime = r.bootTime
	}

	for i, e := range t.elements {
		length := int(t.fields[i].Length)
		if length == variableSize {
			length, data = variableLength(data)
		}
		if length > len(data) {
			return nil, false
		}

		if e != notRead && i != t.bootField {
			r.set(e, data[:length], at)
		}
		data = data[length:]
	}
	return data, true
}

// bootTime reads the boot time field ahead of the others, because uptime fields before it need it.
func (t *template) bootTime(data []byte) model.Time {
	var value []byte
	for _, f := range t.fields[:t.bootField+1] {
		length := int(f.Length)
		if length == variableSize {
			length, data = variableLength(data)
		}
		if length > len(data) {
			return 0
		}
		value, data = data[:length], data[length:]
	}
	return addUnits(0, number(value), time.Millisecond)
}

// variableLength reads the prefix of a variable-length field (RFC 7011, section 7). If that is cut
// short, the length exceeds the rest.
func variableLength(data []byte) (length int, rest []byte) {
	switch {
	case len(data) >= 1 && data[0] < 0xff:
		return int(data[0]), data[1:]
	case len(data) >= 3:
		return int(binary.BigEndian.Uint16(data[1:])), data[3:]
	}
	return 1, nil
}
