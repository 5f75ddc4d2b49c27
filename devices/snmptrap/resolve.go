package snmptrap

import (
	"cmp"
	"fmt"
	"math"
	"slices"
)

// object is the MIB definition of an OID.
type object struct {
	name   string
	kind   objectKind
	hint   string           // DISPLAY-HINT: RFC 2579, section 3.1
	values map[int64]string // enumeration labels
}

// resolver resolves the names in MIB modules to OIDs.
type resolver struct {
	modules   map[string]*module
	byName    map[string]map[string]*definition // by module, then by name
	definedIn map[string]string                 // a module that defines each name, for when the imports do not say
	arcs      map[*definition][]uint32          // results so far; nil while one is being resolved
}

// resolve builds the OID table of all modules. The first module takes precedence. problems has one
// entry for each module with names that cannot be resolved.
func resolve(first *module, others []*module) (objects map[string]*object, problems []string) {
	slices.SortStableFunc(others, func(a, b *module) int { return cmp.Compare(a.name, b.name) })
	all := append([]*module{first}, others...)
	r := newResolver(all)
	objects = map[string]*object{}
	for _, m := range all {
		if r.modules[m.name] != m {
			continue
		}
		if missing := r.add(m, objects); missing != "" {
			problems = append(problems, fmt.Sprintf("%s: %s is not defined (is the module that defines it in the folder?)", m.name, missing))
		}
	}
	return objects, problems
}

func newResolver(all []*module) *resolver {
	r := &resolver{modules: map[string]*module{}, byName: map[string]map[string]*definition{}, definedIn: map[string]string{}, arcs: map[*definition][]uint32{}}
	for _, m := range all {
		if r.modules[m.name] == nil { // if two files have the same module, the first is used
			r.register(m)
		}
	}
	return r
}

func (r *resolver) register(m *module) {
	names := map[string]*definition{}
	for i := range m.definitions {
		names[m.definitions[i].name] = &m.definitions[i]
	}
	r.modules[m.name], r.byName[m.name] = m, names
	for name := range names {
		r.definedIn[name] = cmp.Or(r.definedIn[name], m.name)
	}
	for name := range m.types {
		r.definedIn[name] = cmp.Or(r.definedIn[name], m.name)
	}
}

// add adds a module's objects to the table. If some cannot be resolved, it returns an undefined
// name.
func (r *resolver) add(m *module, objects map[string]*object) (missing string) {
	for i := range m.definitions {
		d := &m.definitions[i]
		arcs := r.oidOf(m, d, 0)
		if !encodable(arcs) {
			if len(arcs) == 0 {
				missing = cmp.Or(d.parent, d.name)
			}
			continue
		}
		o := &object{name: d.name, kind: d.kind}
		r.fill(m, d.syntax, o, 0)
		if key := string(encodeOID(arcs)); o.replaces(objects[key]) {
			objects[key] = o
		}
	}
	return missing
}

// encodable reports whether the first two arcs of an OID fit the one subidentifier that BER gives
// them.
func encodable(arcs []uint32) bool {
	if len(arcs) < 2 || arcs[0] > 2 {
		return false
	}
	if arcs[0] < 2 {
		return arcs[1] <= 39
	}
	return arcs[1] <= math.MaxUint32-80
}

// replaces reports whether an object replaces another module's definition of the same OID. The first
// definition wins, so that a vendor's copy of a standard module changes nothing, unless it is a
// mere node, or the new one has the same name and adds enumeration labels.
func (o *object) replaces(before *object) bool {
	if before == nil {
		return true
	}
	definesNode := before.kind == kindNode && o.kind != kindNode
	addsLabels := before.name == o.name && before.values == nil && o.values != nil
	return definesNode || addsLabels
}

// definingModule returns the module that defines a name used in m.
func (r *resolver) definingModule(m *module, name string, has func(*module) bool) *module {
	if has(m) {
		return m
	}
	if from := r.modules[m.imports[name]]; from != nil && has(from) {
		return from
	}
	if from := r.modules[r.definedIn[name]]; from != nil && has(from) {
		return from
	}
	return nil
}

// oidOf returns the OID of a definition, or nil if it is undefined or circular.
func (r *resolver) oidOf(m *module, d *definition, depth int) []uint32 {
	if arcs, known := r.arcs[d]; known {
		return arcs
	}
	if depth > maxArcs {
		return nil
	}
	r.arcs[d] = nil
	if d.parent == "" || d.parent == "iso" && r.byName[m.name]["iso"] == nil {
		if d.parent == "iso" {
			r.arcs[d] = append([]uint32{1}, d.arcs...)
		} else {
			r.arcs[d] = d.arcs
		}
		return r.arcs[d]
	}
	from := r.definingModule(m, d.parent, func(m *module) bool { return r.byName[m.name][d.parent] != nil })
	if from == nil {
		return nil
	}
	above := r.oidOf(from, r.byName[from.name][d.parent], depth+1)
	if above == nil || len(above)+len(d.arcs) > maxArcs {
		return nil
	}
	if d.kind == kindTrap {
		r.arcs[d] = trapArcs(above, d.arcs[0])
	} else {
		r.arcs[d] = slices.Concat(above, d.arcs)
	}
	return r.arcs[d]
}

// trapArcs returns the SNMPv2 OID of an SNMPv1 trap: RFC 3584, section 3.1. The generic traps are
// those of the enterprise snmp.
func trapArcs(enterprise []uint32, number uint32) []uint32 {
	if slices.Equal(enterprise, []uint32{1, 3, 6, 1, 2, 1, 11}) {
		return []uint32{1, 3, 6, 1, 6, 3, 1, 1, 5, number + 1}
	}
	return slices.Concat(enterprise, []uint32{0, number})
}

// fill copies the display hint and enumeration labels to an object from its type and that type's
// base types.
func (r *resolver) fill(m *module, s syntax, o *object, depth int) {
	if o.hint == "" {
		o.hint = s.hint
	}
	if o.values == nil {
		o.values = s.values
	}
	if s.base == "" || depth > maxArcs {
		return
	}
	from := r.definingModule(m, s.base, func(m *module) bool { _, there := m.types[s.base]; return there })
	if from != nil {
		r.fill(from, from.types[s.base], o, depth+1)
	}
}
