package devicetest

import (
	"context"
	"reflect"
	"testing"
	"time"

	"banyan/devices"
	"banyan/model"
)

// shapeOf returns the device's schema, without the common entries.
func (s *suite) shapeOf(d devices.Device) *model.Schema {
	if shaper, shaped := d.(devices.Shaper); shaped {
		return shaper.Shape()
	}
	return s.own
}

// keepsItsShape checks that a device's shape is valid, matches its kind, and is the same when it is
// opened again. Each change of shape costs a commit.
func (s *suite) keepsItsShape(t *testing.T, sample devices.Settings) {
	first, shaped := s.open(t, sample).(devices.Shaper)
	if !shaped {
		return
	}
	shape := first.Shape()
	if shape == nil || shape.Kind != s.own.Kind || !devices.SameSettings(shape.Settings, s.own.Settings) {
		t.Fatalf("the shape is not of the kind %s, or has other settings: %+v", s.own.Kind, shape)
	}
	if err := devices.Complete(shape).Validate(); err != nil {
		t.Error(err)
	}
	checkGuarded(t, shape)
	second, _ := s.open(t, sample).(devices.Shaper)
	if again := second.Shape(); !reflect.DeepEqual(shape, again) {
		t.Errorf("opened again the device has another shape: %+v, first it was %+v", again, shape)
	}
}

// childrenAreGuarded polls once, and checks the children's writable variables: the rights that they
// require, and that the device accepts writes to them.
func (s *suite) childrenAreGuarded(t *testing.T, sample devices.Settings) {
	d := s.open(t, sample)
	record := NewRecorder(s.shapeOf(d))
	ctx, cancel := context.WithTimeout(t.Context(), slack)
	defer cancel()
	if err := d.Poll(ctx, record); err != nil {
		t.Fatal(err)
	}
	writer, writes := d.(devices.ChildWriter)
	ended, end := context.WithCancel(t.Context())
	end()
	record.each(nil, func(path []string, schema *model.Schema) {
		checkGuarded(t, schema)
		if len(schema.Settings) > 0 {
			t.Errorf("child %v has settings, which nobody acts by", path)
		}
		for _, v := range schema.Variables {
			if !v.Writable {
				continue
			}
			if !writes {
				t.Errorf("%s of child %v is writable, and the device is no ChildWriter", v.Name, path)
				continue
			}
			began := time.Now()
			_ = writer.WriteChild(ended, path, v.Name, someValue(v.Type), record)
			if took := time.Since(began); took > slack {
				t.Errorf("setting %s of child %v took %s although its context had ended", v.Name, path, took)
			}
		}
	})
	if writes {
		err := writer.WriteChild(ctx, []string{"there-is-no-such-child"}, "x", model.Bool(true), record)
		if model.KindOf(err) != model.KindNotFound {
			t.Errorf("a value for a child that is not there: got %v, expected an error of kind not-found", err)
		}
	}
}

// each calls visit for all descendants.
func (r *Recorder) each(parentPath []string, visit func(path []string, schema *model.Schema)) {
	for _, segment := range r.Children() {
		child := r.At(segment)
		path := append(parentPath[:len(parentPath):len(parentPath)], segment)
		visit(path, child.schema)
		child.each(path, visit)
	}
}
