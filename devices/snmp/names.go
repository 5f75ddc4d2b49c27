package snmp

import (
	"errors"
	"unicode"

	"banyan/devices/profiles"
	"banyan/model"
)

// MIBs translates between the names in MIB modules and OIDs, which are written without a leading dot.
type MIBs interface {
	// OID returns the numbers for a name such as IF-MIB::ifDescr.3.
	OID(name string) (string, error)

	// Name returns the name of an object with its index, or "" if it has none.
	Name(oid string) string
}

// CheckWith is like Check, and accepts names wherever a profile has an OID.
func CheckWith(mibs MIBs) profiles.Check {
	translate := func(s *profiles.Source, key string) {
		s.Rewrite(key, func(text string) string {
			numbers, err := numbersOf(mibs, text)
			if known, ok := errors.AsType[*model.Error](err); ok {
				s.Fault(key, known.Remedy, "%s", known.Detail)
				return walkRoot.String() // any valid OID, so that the fault is reported once
			}
			return numbers
		})
	}
	return func(p *profiles.Profile) {
		translate(&p.Match, "sys_object_id")
		translate(&p.Match, "has")
		for i := range p.Points {
			translate(&p.Points[i].Source, "oid")
		}
		for _, t := range p.Tables {
			for i := range t.Columns {
				translate(&t.Columns[i].Source, "oid")
			}
		}
		Check(p)
	}
}

// numbersOf translates a name, and returns any other text as it is. mibs may be nil.
func numbersOf(mibs MIBs, text string) (string, error) {
	if mibs == nil || text == "" || !unicode.IsLetter(rune(text[0])) {
		return text, nil
	}
	return mibs.OID(text)
}
