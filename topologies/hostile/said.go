package hostile

import (
	"iter"
	"maps"

	"banyan/proto/linkv1"
	"banyan/proto/modelv1"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// Said is the set of message types and oneof fields that were sent, such as "Value" and
// "ProviderFrame.delta".
type Said map[string]bool

func (s Said) all() iter.Seq[string] { return maps.Keys(s) }

// record adds a message and its nested messages. Only the first elements of a repeated field are
// examined.
func (s Said) record(m protoreflect.Message) {
	name := string(m.Descriptor().Name())
	s[name] = true
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		if field.ContainingOneof() != nil && !field.ContainingOneof().IsSynthetic() {
			s[name+"."+string(field.Name())] = true
		}
		switch {
		case field.Message() == nil:
		case field.IsMap(): // the protocol's maps hold only numbers
			s[string(field.Message().Name())] = true
		case field.IsList():
			for i := range min(value.List().Len(), 8) {
				s.record(value.List().Get(i).Message())
			}
		default:
			s.record(value.Message())
		}
		return true
	})
}

func (p *Peer) record(m interface{ ProtoReflect() protoreflect.Message }) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sent.record(m.ProtoReflect())
}

// Wanted returns all message types and oneof fields that a node accepts from peers, from the
// protocol's descriptors. Each must be covered by a bomb.
func Wanted() []string {
	want := Said{}
	want.addDescriptor((*modelv1.Schema)(nil).ProtoReflect().Descriptor()) // it is carried as its bytes
	services := linkv1.File_banyan_link_v1_link_proto.Services()
	for i := range services.Len() {
		methods := services.Get(i).Methods()
		for j := range methods.Len() {
			want.addDescriptor(methods.Get(j).Input())
			want.addDescriptor(methods.Get(j).Output())
		}
	}
	var list []string
	for name := range want {
		list = append(list, name)
	}
	return list
}

func (s Said) addDescriptor(d protoreflect.MessageDescriptor) {
	name := string(d.Name())
	if s[name] {
		return
	}
	s[name] = true
	fields := d.Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		if field.ContainingOneof() != nil && !field.ContainingOneof().IsSynthetic() {
			s[name+"."+string(field.Name())] = true
		}
		if field.Message() != nil {
			s.addDescriptor(field.Message())
		}
	}
}
