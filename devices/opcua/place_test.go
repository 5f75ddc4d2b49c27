package opcua

import (
	"slices"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/model"
	"banyan/proto"
)

// encodingTree has one child, whose schema it encodes and decodes as a node does.
type encodingTree struct {
	devices.Publisher
	stored []devices.StoredChild
	child  *devicetest.Recorder // replaced, without values, when the hash changes
}

func (e *encodingTree) StoredChildren() []devices.StoredChild { return slices.Clone(e.stored) }

func (e *encodingTree) Child(segment, label string, schema *model.Schema) (devices.Publisher, error) {
	encoded, err := proto.NewSchema(*schema)
	if err != nil {
		return nil, err
	}
	if e.stored == nil || e.stored[0].Schema.Hash != encoded.Hash {
		e.stored = []devices.StoredChild{{Segment: segment, Label: label, Schema: encoded}}
		e.child = devicetest.NewRecorder(encoded)
	}
	return e.child, nil
}

func TestRediscoveryKeepsValues(t *testing.T) {
	tree := &encodingTree{Publisher: devicetest.NewRecorder(schema)}
	st := &stream{device: &device{}, publish: tree}
	place := func(names ...string) *item {
		found := &discovery{}
		o := found.top.add("Objects", "Objects")
		for _, name := range names {
			o.items = append(o.items, &item{point: &profiles.Point{Name: name, Type: model.TypeInt64}})
		}
		if err := st.place(found); err != nil {
			t.Fatal(err)
		}
		return found.items[0]
	}

	it := place("b")
	it.last = devices.Update{Value: model.Int64(7), Source: model.TimeOf(time.Now())}
	st.items = map[string]*item{it.address: it}
	if place("b").to != it.to {
		t.Error("an unchanged object was rebound")
	}

	place("a", "b")
	if got := tree.child.Named("b").Value; !got.Equal(it.last.Value) {
		t.Errorf("after a variable was added, the other is %s", got)
	}
}
