package snmptrap

import (
	_ "embed"
	"strings"
	"sync"
)

//go:embed builtin.mib
var builtinText []byte

// builtin returns the definitions that are known without any file. It is parsed like any other
// module, and a test checks that it is valid.
var builtin = sync.OnceValue(func() *module {
	all, err := readModules(builtinText)
	if err != nil {
		panic(err)
	}
	return all[0]
})

const (
	maxLabels     = 50_000 // cached names of variables, and of traps
	maxLabelBytes = 200
)

// names resolves OIDs to names. It is not safe for concurrent use.
type names struct {
	objects map[string]*object // by encoded OID
	labels  map[string]label   // a cache: devices send the same variables repeatedly
	traps   map[string]trapLabel
}

// label is the name of one variable.
type label struct {
	field  string  // with the index, as in ifIndex.3; the numeric OID if it has no name
	name   string  // without the index
	object *object // never nil
}

var unnamed = &object{}

func newNames(objects map[string]*object) *names {
	return &names{objects: objects, labels: map[string]label{}, traps: map[string]trapLabel{}}
}

// find returns the known object with the longest prefix of an OID, and the remaining suffix.
func (n *names) find(oid []byte) (*object, []byte) {
	for end := len(oid); end > 0; end-- {
		if oid[end-1]&moreOctets != 0 {
			continue // in the middle of an arc
		}
		if o := n.objects[string(oid[:end])]; o != nil {
			return o, oid[end:]
		}
	}
	return nil, nil
}

// label returns a variable's name. ok is false if its OID is malformed.
func (n *names) label(oid []byte) (l label, ok bool) {
	if l, ok = n.labels[string(oid)]; ok {
		return l, true
	}
	text, ok := appendOID(nil, oid)
	if !ok {
		return l, false
	}
	l = label{field: string(text), name: string(text), object: unnamed}
	if o, index := n.find(oid); o != nil && o.kind == kindValue {
		l = label{field: o.name + indexText(index), name: o.name, object: o}
	}
	if len(l.field) > maxLabelBytes {
		l.field = l.field[:maxLabelBytes]
	}
	if len(n.labels) >= maxLabels {
		clear(n.labels)
	}
	n.labels[string(oid)] = l
	return l, true
}

// indexText formats an instance suffix, such as .0, .3 or .4.192.0.2.1.
func indexText(index []byte) string {
	var b strings.Builder
	for len(index) > 0 {
		n, rest, ok := arc(index)
		if !ok {
			break
		}
		b.WriteByte('.')
		b.WriteString(decimal(n))
		index = rest
	}
	return b.String()
}

// trapLabel is a trap's numeric OID and its name, which defaults to the OID.
type trapLabel struct{ oid, name string }

// trap returns a trap's name. ok is false if its OID is malformed.
func (n *names) trap(oid []byte, translated bool) (l trapLabel, ok bool) {
	if l, ok = n.traps[string(oid)]; ok {
		return l, true
	}
	text, ok := appendOID(nil, oid)
	if !ok {
		return l, false
	}
	l = trapLabel{string(text), string(text)}
	if o := n.objects[string(oid)]; o != nil {
		l.name = o.name
	} else if o := n.withoutZero(oid); translated && o != nil {
		l.name = o.name
	}
	if len(n.traps) >= maxLabels {
		clear(n.traps)
	}
	n.traps[string(oid)] = l
	return l, true
}

// withoutZero finds a notification that was sent as an SNMPv1 trap. Translating one always inserts
// a zero before the last arc, which the notification's definition may not have.
func (n *names) withoutZero(oid []byte) *object {
	last := len(oid) - 1
	for last > 0 && oid[last-1]&moreOctets != 0 {
		last--
	}
	if last < 1 || oid[last-1] != 0 {
		return nil
	}
	if o := n.objects[string(oid[:last-1])+string(oid[last:])]; o != nil && o.kind == kindNotification {
		return o
	}
	return nil
}
