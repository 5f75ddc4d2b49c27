package mapping

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/text/clip"
	"banyan/model"
)

// Limits of discovery. They keep a schema below model.MaxSchemaBytes.
const (
	maxGroups    = 1000
	maxFields    = 256
	maxNameBytes = 100
	maxDepth     = 8
)

// Name makes a variable name or a path segment of any text. A text that has to be changed gets its
// hash appended, so that different texts keep different names, in whatever order they appear.
func Name(text string) string {
	if len(text) <= maxNameBytes && model.CheckName(text) == nil {
		return text
	}
	return hashedName(text, text)
}

// hashedName returns the part of text that is valid in a name, followed by a hash of identity.
func hashedName(text, identity string) string {
	safe := strings.Map(func(r rune) rune {
		if r < 0x80 && model.CheckSegment("x"+string(r)) == nil {
			return r
		}
		return '_'
	}, text)
	sum := sha256.Sum256([]byte(identity))
	return cmp.Or(strings.Trim(safe[:min(len(safe), maxNameBytes-9)], "_."), "field") + "_" + hex.EncodeToString(sum[:4])
}

// Clip returns the beginning of a text, for a label or a description.
func Clip(text string) string {
	text = strings.Map(func(r rune) rune { return max(r, ' ') }, text)
	return clip.Prefix(text, maxNameBytes)
}

// group is the context that holds the discovered variables of one key, or of one of its series.
type group struct {
	key, segment, label string
	nesting             Nesting // covers only this run, since the values of an earlier run are not good anyway
	schema              *model.Schema
	last                []devices.Update
}

func (g *group) place(publish devices.Publisher) (devices.Publisher, error) {
	return publish.Child(g.segment, g.label, g.schema)
}

// group finds or makes the group of a key. Groups from before a restart keep their variables.
func (v *View) group(publish devices.Publisher, key string, series *Series) (*group, error) {
	kind := v.shape.Kind + ".values"
	if v.groups == nil {
		v.groups = map[string]*group{}
		for _, child := range devices.StoredChildren(publish) {
			if child.Schema != nil && child.Schema.Kind == kind {
				v.groups[child.Segment] = &group{segment: child.Segment, schema: child.Schema, last: make([]devices.Update, len(child.Schema.Variables))}
			}
		}
	}
	segment := v.segmentOf(key, series)
	g := v.groups[segment]
	if g == nil {
		if len(v.groups) >= maxGroups {
			return nil, model.Errorf(model.KindInvalid, "the device already has %d contexts, which is the maximum", maxGroups)
		}
		g = &group{segment: segment, schema: &model.Schema{Kind: kind}}
		v.groups[segment] = g
	}
	g.key = key
	g.label = Clip(key)
	if series != nil {
		g.label = Clip(series.String())
	}
	return g, nil
}

func (v *View) segmentOf(key string, series *Series) string {
	suffix := ""
	if series != nil {
		suffix = "." + series.Segment()
	}

	segment := Name(strings.ReplaceAll(strings.TrimPrefix(key, "/"), "/", ".")) + suffix
	if g := v.groups[segment]; g != nil && g.key != "" && g.key != key {
		return Name(key+"/") + suffix // avoid a name clash when the keys a/b and a.b both exist
	}
	return segment
}

// declare adds the variables that the group lacks. The first value decides the type.
func (g *group) declare(fields []Field) (err error) {
	grown := &model.Schema{Kind: g.schema.Kind, Description: "Values found in messages.", Variables: slices.Clip(g.schema.Variables)}
	for _, f := range fields {
		variable := model.Variable{Name: Name(f.name()), Type: f.Value.Type()}
		if f.Value.IsNone() || grown.VariableIndex(variable.Name) >= 0 {
			continue
		}
		if len(grown.Variables) >= maxFields {
			err = model.Errorf(model.KindInvalid, "%.80q is not shown: a context has at most %d discovered variables", f.name(), maxFields)
			break
		}
		if variable.Type == model.TypeInt64 && exact(f.Value.Int64()) {
			variable.Type = model.TypeFloat64 // use a float even for an integer, since 21 may be followed by 21.5
		}
		if variable.Name != f.name() {
			variable.Description = Clip(f.name())
		}
		grown.Variables = append(grown.Variables, variable)
		g.last = append(g.last, devices.Update{})
	}
	if len(grown.Variables) > len(g.schema.Variables) {
		g.schema = grown
	}
	return err
}

// exact reports whether a float64 holds a whole number without rounding.
func exact(whole int64) bool { return whole >= -1<<53 && whole <= 1<<53 }

// discover publishes the fields of a JSON object, or any other payload as the variable value.
func (v *View) discover(publish devices.Publisher, m Message, now model.Time) error {
	fields, err := v.format.Discover(m.content)
	if err != nil {
		v.mark(publish, m.Key, Unreadable)
		return err
	}

	g, err := v.group(publish, m.Key, m.content.Series)
	if err != nil {
		return err
	}
	before := g.schema
	problem := g.declare(fields)
	to, err := g.place(publish)
	if err != nil {
		g.schema, g.last = before, g.last[:len(before.Variables)]
		return err
	}

	b := batch{to: to, group: g, m: &m, now: now}
	problem = cmp.Or(problem, EncodingProblem(fields), g.read(&b, fields, v.stretched(m.when.At, v.staleAfter)))
	if g.schema != before { // a new schema drops the old values, so publish them all
		b.live = slices.DeleteFunc(slices.Clone(g.last), func(u devices.Update) bool { return u.Source == 0 })
	}
	return cmp.Or(b.deliver(), problem)
}

// read adds the fields of a record to a batch, and withdraws the values that the record shows to be gone.
func (g *group) read(b *batch, fields []Field, valid time.Duration) (problem error) {
	for i := range g.last {
		g.last[i].Variable = i
	}

	given := make([]bool, len(g.last))
	for _, f := range fields {
		i := g.schema.VariableIndex(Name(f.name()))
		if i < 0 {
			continue
		}
		variable := &g.schema.Variables[i]
		value, quality := f.as(variable.Type)
		if quality == Unreadable {
			if number, is := Padded(f.Text); is {
				f.Value = model.Int64(number)
				value, quality = f.as(variable.Type)
			}
		}
		if quality == Unreadable && problem == nil {
			problem = model.Errorf(model.KindInvalid, "%.80q was a %s and is now %.80q; call forget to change its type", f.name(), variable.Type, f.Text)
		}
		b.add(variable.Name, &g.last[i], value, quality, valid)
		g.nesting.Add(f.Pointer, i)
		given[i] = true
	}

	displaced := g.nesting.Displaced(fields)
	for i := range g.last {
		switch u := &g.last[i]; {
		case given[i]:
		case b.m.isWholeState():
			b.add(g.schema.Variables[i].Name, u, u.Value, Unsupported, 0)
		case b.m.when.Withdraws(u) && slices.Contains(displaced, i):
			b.add(g.schema.Variables[i].Name, u, model.Value{}, Unsupported, 0)
		}
	}
	return problem
}

// Padded returns the number that a text with leading zeros stands for, in a variable that is a number
// already.
func Padded(text string) (number int64, is bool) {
	number, err := strconv.ParseInt(text, 10, 64)
	return number, err == nil && text[0] == '0'
}

// as gives a field the type of its variable.
func (f *Field) as(typ model.Type) (model.Value, model.Quality) {
	value := f.Value
	if value.Type() == model.TypeString && typ != model.TypeString {
		value = Scalar(f.Text)
	}

	switch {
	case value.IsNone():
		return value, Unsupported
	case f.Undecodable && typ == model.TypeString:
		return value, devices.QualityUndecodable
	case value.Type() == typ:
		return value, model.QualityGood
	case typ == model.TypeString:
		return model.String(f.Text), model.QualityGood
	case value.Type() == model.TypeInt64 && typ == model.TypeFloat64:
		if !exact(value.Int64()) {
			return model.Float64(float64(value.Int64())), model.Quality{Level: model.Uncertain, Reason: model.ReasonRange}
		}
		return model.Float64(float64(value.Int64())), model.QualityGood
	}

	if _, isSwitch := truths[strings.ToLower(value.String())]; isSwitch {
		p := Point{Point: &profiles.Point{Type: typ, Scale: 1}}
		if converted, quality, err := p.parse(value.String(), nil); err == nil {
			return converted, quality
		}
	}
	return model.Value{}, Unreadable
}
