package peering

import (
	"strings"
	"testing"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/modelv1"
	"banyan/tree"
	"banyan/tree/subscription"

	"google.golang.org/protobuf/encoding/protowire"
	pb "google.golang.org/protobuf/proto"
)

// laterSchema is a kind of a later version: a setting and a variable have a type that this one does not know, and there is a field that it does not know.
func laterSchema(t *testing.T) *model.Schema {
	t.Helper()
	wire := &modelv1.Schema{
		Kind:      "later",
		Settings:  []*modelv1.Setting{{Name: "area", Type: 10, Right: modelv1.Right_RIGHT_CONFIGURE}},
		Variables: []*modelv1.Variable{{Name: "where", Type: 10}, {Name: "load", Type: modelv1.Type_TYPE_FLOAT64}},
	}
	wire.ProtoReflect().SetUnknown(protowire.AppendString(protowire.AppendTag(nil, 99, protowire.BytesType), "unheard of"))
	raw, err := pb.Marshal(wire)
	if err != nil {
		t.Fatal(err)
	}
	s, err := proto.ToSchema(raw)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Data from a later version passes through this one unchanged: value types, and fields of a context
// and its kind. A tier that hides part of a context does not forward the parts that it cannot decode.
func TestLaterVersionGoesThrough(t *testing.T) {
	hq, north, berlin := newNode("hq"), newNode("north"), newNode("berlin")
	schema := laterSchema(t)
	where := model.Later(10, protowire.AppendString(protowire.AppendTag(nil, 10, protowire.BytesType), "52.5,13.4"))
	extra := string(protowire.AppendString(protowire.AppendTag(nil, 77, protowire.BytesType), "said later"))
	path := model.MustPath("/car")
	put := tree.Put{
		ID: model.ContextID{Node: berlin.hop.Node, Epoch: model.Epoch{Ordinal: 1}, Number: 1}, Path: path, Schema: schema, Settings: []model.Value{where},
		Version: model.Version{Epoch: berlin.epoch, Number: 1}, Extra: extra,
	}
	berlin.tree.Apply([]tree.Put{put}, nil)
	publish := func() {
		c, _ := berlin.tree.Lookup(path)
		var b tree.Batch
		b.Add(c.Slots.First, model.Sample{Value: where, Source: 5})
		b.Add(c.Slots.First+1, model.Sample{Value: model.Float64(1), Source: 5})
		berlin.tree.Publish(&b)
	}
	publish()
	lower, upper := join(t, mirrorOf(north, berlin, "/berlin"), berlin, 100*second), join(t, mirrorOf(hq, north, "/north"), north, 100*second)
	both := func() {
		lower.settle()
		upper.settle()
	}
	both()
	publish()
	both()
	at := model.MustPath("/north/berlin/car")
	check := func(what string) {
		t.Helper()
		c, there := hq.tree.Lookup(at)
		if !there || c.Schema.Raw != schema.Raw || !c.Setting(0).Equal(where) || c.Extra != extra {
			t.Errorf("%s: came as kind %s, setting %s, extra %q", what, c.Schema.Kind, c.Setting(0).JSON(), c.Extra)
		}
		if r, _ := hq.tree.Read(model.Address{Path: at, Name: "where"}); !r.Sample.Value.Equal(where) || r.Sample.Source != 5 {
			t.Errorf("%s: the sample is %s at %d", what, r.Sample.Value.JSON(), r.Sample.Source)
		}
	}
	check("at first")
	extra = strings.Replace(extra, "later", "newer", 1)
	put.Extra, put.Version.Number = extra, 2
	berlin.tree.Apply([]tree.Put{put}, nil)
	both()
	check("after a change")

	hidden := newNode("guest")
	north.view = subscription.NewView(north.tree, model.Root, withoutLoad{})
	guest := join(t, mirrorOf(hidden, north, "/north"), north, 100*second)
	guest.settle()
	if c, there := hidden.tree.Lookup(at); !there || c.Extra != "" || len(c.Schema.Variables) != 1 {
		t.Errorf("a tier that hides a part passes on %q of %d variables", c.Extra, len(c.Schema.Variables))
	}
}

// withoutLoad hides one variable.
type withoutLoad struct{ everything }

func (withoutLoad) Key() string { return "without load" }
func (withoutLoad) Schema(s *model.Schema) (*model.Schema, error) {
	return proto.DeriveSchema(s, func(_ model.EntrySort, entry string) bool { return entry != "load" })
}
