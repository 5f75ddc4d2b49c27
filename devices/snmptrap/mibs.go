package snmptrap

import (
	"context"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"banyan/model"
)

const defaultFolder = "mibs"

// MIBs translates between names and OIDs for other drivers, with the modules in the default folder
// of a node. It reads them when it is first used. It is safe for concurrent use.
type MIBs struct {
	mu        sync.Mutex // guards the rest
	folder    folder
	library   *library // nil until it is used
	checkedAt time.Time
	reported  *library // the library at the last call of Changed
}

// NewMIBs returns the modules of a node's directory. If dir is empty, only the built-in names are
// known.
func NewMIBs(dir string) *MIBs {
	return &MIBs{folder: folder{dir: dir, name: defaultFolder, indexNames: true}}
}

// MIBsIn returns the modules of any folder.
func MIBsIn(path string) *MIBs {
	path, _ = filepath.Abs(path) // without a working directory, no module is found
	return &MIBs{folder: folder{dir: filepath.Dir(path), name: filepath.Base(path), indexNames: true}}
}

// current returns the library, after reloading it if that is due. The caller holds mu.
func (m *MIBs) current() *library {
	if m.library == nil || time.Since(m.checkedAt) >= reloadEvery {
		if l := m.folder.reload(context.Background()); l != nil {
			m.library = l
		}
		m.checkedAt = time.Now()
		if m.reported == nil {
			m.reported = m.library
		}
	}
	return m.library
}

// Changed reports whether the modules have changed since they were first used, or since the last call.
func (m *MIBs) Changed() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.library == nil {
		return false
	}
	before := m.reported
	m.reported = m.current()
	return m.reported != before
}

// OID translates a name such as ifDescr, sysName.0 or IF-MIB::ifDescr.3 to numbers.
func (m *MIBs) OID(text string) (string, error) {
	m.mu.Lock()
	l := m.current()
	m.mu.Unlock()
	name, index, indexed := strings.Cut(text, ".")
	module, bare, qualified := strings.Cut(name, "::")
	if !qualified {
		bare = name
	}
	found := l.identifiers[bare]
	if qualified {
		coveredByBuiltin := module == "IF-MIB" || module == "SNMPv2-MIB"
		found = slices.DeleteFunc(slices.Clone(found), func(i identifier) bool {
			return i.module != module && (!coveredByBuiltin || i.module != builtin().name)
		})
	}
	if len(found) == 0 {
		e := model.Errorf(model.KindInvalid, "%.80q is not an object identifier, nor a name in a loaded MIB module", text)
		e.Remedy = "write numbers, or put the module and those that it imports into the folder " + defaultFolder + " of the node's directory"
		return "", e
	}
	// A vendor's copy of a standard module does not make a built-in name ambiguous.
	if at := slices.IndexFunc(found, func(i identifier) bool { return i.oid != found[0].oid }); at >= 0 && found[0].module != builtin().name {
		e := model.Errorf(model.KindInvalid, "%s and %s both define %s", found[0].module, found[at].module, bare)
		e.Remedy = "write " + found[at].module + "::" + bare
		return "", e
	}
	if indexed {
		return found[0].oid + "." + index, nil
	}
	return found[0].oid, nil
}

// Name translates an OID to the name of its object with the index, such as ifDescr.3. It returns ""
// if no module defines the object.
func (m *MIBs) Name(oid string) string {
	var arcs []uint32
	for text := range strings.SplitSeq(oid, ".") {
		n, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return ""
		}
		arcs = append(arcs, uint32(n))
	}
	if len(arcs) < 2 {
		return ""
	}
	m.mu.Lock()
	known := names{objects: m.current().objects}
	m.mu.Unlock()
	if o, index := known.find(encodeOID(arcs)); o != nil && o.kind == kindValue {
		return o.name + indexText(index)
	}
	return ""
}

// identifier is the OID that a module gives to a name.
type identifier struct{ module, oid string }

// identifiers lists the definitions of each name, in the order of the modules.
func identifiers(all []*module) map[string][]identifier {
	r := newResolver(all)
	found := map[string][]identifier{}
	for _, m := range all {
		if r.modules[m.name] != m {
			continue
		}
		for i := range m.definitions {
			d := &m.definitions[i]
			var texts []string
			for _, arc := range r.oidOf(m, d, 0) {
				texts = append(texts, decimal(uint64(arc)))
			}
			if len(texts) > 0 {
				found[d.name] = append(found[d.name], identifier{m.name, strings.Join(texts, ".")})
			}
		}
	}
	return found
}
