package zabbix

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
)

// format says how a reply becomes a document. The zero value is JSON.
type format struct {
	cut      *regexp.Regexp // its first group is the part of the reply to use; nil for all
	csv, xml bool
}

// part applies cut.
func (f format) part(reply string) (string, error) {
	if f.cut == nil {
		return reply, nil
	}
	found := f.cut.FindStringSubmatch(reply)
	if found == nil {
		return "", errors.New("the reply does not match cut")
	}
	return found[1], nil
}

// decode returns an *element for XML, and otherwise the values of JSON.
func (f format) decode(reply string) (any, error) {
	text, err := f.part(reply)
	switch {
	case err != nil:
		return nil, err
	case f.csv:
		return decodeCSV(text)
	case f.xml:
		return decodeXML(text)
	}
	return decodeJSON(text)
}

// documents caches the reply that was decoded last, since consecutive points often select from the same one.
type documents struct {
	reply, cut string
	csv, xml   bool
	value      any
}

func (d *documents) decode(f format, reply string) (any, error) {
	cut := ""
	if f.cut != nil {
		cut = f.cut.String()
	}
	sameFormat := d.cut == cut && d.csv == f.csv && d.xml == f.xml
	if d.value != nil && d.reply == reply && sameFormat {
		return d.value, nil
	}
	value, err := f.decode(reply)
	if err == nil {
		*d = documents{reply: reply, cut: cut, csv: f.csv, xml: f.xml, value: value}
	}
	return value, err
}

// decodeCSV returns a list with an object for each line, whose members the first line names.
func decodeCSV(text string) (any, error) {
	if strings.Count(text, ",")+strings.Count(text, "\n") > maxJSONValues {
		return nil, fmt.Errorf("the reply has more than %d fields", maxJSONValues)
	}
	reader := csv.NewReader(strings.NewReader(text))
	reader.FieldsPerRecord = -1 // a short line lacks its last members
	names, err := reader.Read()
	if err != nil {
		return nil, fmt.Errorf("the reply has no CSV header: %w", err)
	}
	list := []any{}
	for {
		fields, err := reader.Read()
		switch {
		case errors.Is(err, io.EOF):
			return list, nil
		case err != nil:
			return nil, fmt.Errorf("the reply is not CSV: %w", err)
		case len(fields) > len(names):
			return nil, fmt.Errorf("row %d of the reply has more fields than its header", len(list)+1)
		}
		object := make(map[string]any, len(fields))
		for i, field := range fields {
			object[names[i]] = field
		}
		list = append(list, object)
	}
}
