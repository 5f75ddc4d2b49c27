package ingest

import (
	"strings"

	"banyan/model"
)

// fields collects the fields of one event, with unique names. err is the first problem.
type fields struct {
	all []model.Argument
	err error
}

func (f *fields) reset() { f.all, f.err = f.all[:0], nil }

// add adds a field. An exact duplicate and a field without a value are dropped. The same name with
// another value becomes name.2, and so on up to name.9.
func (f *fields) add(name string, value model.Value) {
	if value.IsNone() || f.err != nil {
		return
	}
	if len(f.all) == model.MaxEventFields {
		f.err = model.Errorf(model.KindInvalid, "it has more than %d fields", model.MaxEventFields)
		return
	}
	name = strings.ToValidUTF8(name, "\uFFFD")
	unique := name
	for suffix := '2'; ; suffix++ {
		at := index(f.all, unique)
		if at >= 0 && f.all[at].Value.Equal(value) {
			return
		}
		if at < 0 || suffix > '9' { // a tenth use of the name makes the event invalid
			f.all = append(f.all, model.Argument{Name: unique, Value: value})
			return
		}
		unique = name + "." + string(suffix)
	}
}

// join adds fields whose names differ from each other.
func (f *fields) join(others []model.Argument) {
	own := f.all
	for i := range others {
		if len(f.all) == model.MaxEventFields || index(own, others[i].Name) >= 0 {
			f.add(others[i].Name, others[i].Value)
			continue
		}
		f.all = append(f.all, others[i])
	}
}

func index(all []model.Argument, name string) int {
	for i := range all {
		if all[i].Name == name {
			return i
		}
	}
	return -1
}

// nestedName returns the dotted name of a field inside the object outer. It refuses long names
// here, because nested objects would make them ever longer.
func (f *fields) nestedName(outer, name string) string {
	if len(outer)+1+len(name) > model.MaxEventSource {
		if f.err == nil {
			f.err = model.Errorf(model.KindInvalid, "a field's name has more than %d bytes", model.MaxEventSource)
		}
		return ""
	}
	return outer + "." + name
}

// fieldArena allocates the fields of many events together. Allocating a slice per event would take
// a third of the decoding time.
type fieldArena struct{ free []model.Argument }

// arenaLength is the maximum number of fields in one allocation: 28 KiB, a size that the allocator
// does not round up.
const arenaLength = 512

// clone copies the fields of one event into the arena.
func (s *fieldArena) clone(all []model.Argument) []model.Argument {
	if len(all) == 0 {
		return nil
	}
	if len(s.free)+len(all) > cap(s.free) {
		s.free = make([]model.Argument, 0, max(len(all), min(2*cap(s.free), arenaLength)))
	}
	start := len(s.free)
	s.free = append(s.free, all...)
	return s.free[start:len(s.free):len(s.free)]
}
