package mapping

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

// maxText is the size of the longest text that a Snapshot publishes, in bytes.
const maxText = 64 << 10

// ErrNull is the error of a Lookup for a value that the source says it does not have.
var ErrNull = errors.New("it is null")

// ErrNotYet is the error of a Lookup for a value that needs another poll.
var ErrNotYet = errors.New("it is not known yet")

// UnreadableChecks warns of what a poll could not read, from the variable unreadable. Without it, the
// checks on such values would be silently unknown, and those on a table would not exist.
var UnreadableChecks = devices.FixedChecks{{
	Name: "unreadable", Variable: "unreadable", Warning: profiles.Level{When: `value != ""`}, Delay: 5 * time.Minute, Live: true,
	Message:     "{device}: cannot read {vars.unreadable}",
	Description: "Values of the profile cannot be read, so their checks do not work. Grant the missing privilege, or correct the profile.",
}}

// Lookup returns the text of a point or a column, and when it was read.
type Lookup func(p *profiles.Point) (text string, at model.Time, err error)

// Row is one row of a table. Its name identifies it from poll to poll.
type Row struct {
	Name   string
	Lookup Lookup
}

// indexEscaper keeps the indexes ("a,b", "c") and ("a", "b,c") apart.
var indexEscaper = strings.NewReplacer(`\`, `\\`, `,`, `\,`)

// RowName joins the values that identify a row.
func RowName(index []string) string {
	if len(index) == 1 {
		return index[0]
	}
	parts := make([]string, len(index))
	for i, part := range index {
		parts[i] = indexEscaper.Replace(part)
	}
	return strings.Join(parts, ",")
}

// Snapshot publishes the points and tables of a profile from a source that gives its whole state at
// each poll. It publishes every value every time, so one that cannot be read never stays good. Only
// polls may use it.
type Snapshot struct {
	plan   *Plan
	first  int // index of the first point in the device's shape
	tables []snapshotTable

	before, after map[counterKey]counter
	problems      []string
}

type snapshotTable struct {
	*profiles.Table
	schema *model.Schema
	rows   devices.Rows
}

type counterKey struct {
	point *profiles.Point
	row   string
}

type counter struct {
	value *big.Rat
	at    model.Time
}

// Plan is what the snapshots of all devices with one profile share.
type Plan struct {
	profile *profiles.Profile
	zone    *time.Location  // for timestamps without an offset; nil rejects them
	schemas []*model.Schema // of the rows of each table
}

// CheckSnapshot is the part of a driver's Check that all users of a Snapshot share. keys decodes the
// driver's own keys of each point and column. No point may have one of the reserved names.
func CheckSnapshot(p *profiles.Profile, timezone string, reserved []string, keys func(point *profiles.Point, column bool)) *Plan {
	plan := &Plan{profile: p, zone: checkZone(p, timezone)}
	check := func(points []profiles.Point, column bool) {
		for i := range points {
			point := &points[i]
			keys(point, column)
			switch {
			case !column && slices.Contains(reserved, point.Name):
				point.Source.Fault("", "rename the point", "the %s driver uses this name itself", p.Kind)
			case point.Writable:
				point.Source.Fault("writable", "leave it out", "the %s driver only reads", p.Kind)
			case point.Type == model.TypeBytes:
				point.Source.Fault("type", "write string", "the %s driver reads no bytes", p.Kind)
			case point.Type == model.TypeNone:
				point.Type = model.TypeFloat64
			}
		}
	}
	check(p.Points, false)
	for i := range p.Tables {
		check(p.Tables[i].Columns, true)
		plan.schemas = append(plan.schemas, p.Tables[i].Schema(p.Kind))
	}
	return plan
}

// checkZone reads the option timezone of a profile. It returns nil if there is none.
func checkZone(p *profiles.Profile, name string) *time.Location {
	if name == "" {
		return nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		p.Options.Fault("timezone", "write a zone like Europe/Berlin or UTC", "there is no time zone %.80q", name)
	}
	return zone
}

// NewSnapshot makes the snapshot of a device whose driver has the schema base.
func (p *Plan) NewSnapshot(base *model.Schema) *Snapshot {
	s := &Snapshot{plan: p, first: len(base.Variables)}
	for i := range p.profile.Tables {
		t := &p.profile.Tables[i]
		s.tables = append(s.tables, snapshotTable{t, p.schemas[i], devices.Rows{Segment: t.Name, Label: t.Title}})
	}
	return s
}

// Interrupt forgets the counters after a failed poll: the source may have restarted unnoticed.
func (s *Snapshot) Interrupt() { s.before = nil }

// Publish publishes one poll. problem says what could not be read, and is empty if all could. An
// error means that the node does not allow the contexts of a table.
func (s *Snapshot) Publish(to devices.Publisher, points Lookup, rows func(*profiles.Table) ([]Row, error)) (problem string, err error) {
	s.after, s.problems = map[counterKey]counter{}, nil
	defer func() { s.before = s.after }()
	to.Publish(s.updates(s.plan.profile.Points, s.first, "", Row{Lookup: points}))
	keep := make([]string, len(s.tables))
	for i := range s.tables {
		t := &s.tables[i]
		keep[i] = t.Name
		list, unread := rows(t.Table)
		if unread == nil {
			unread = distinct(list)
		}
		if unread != nil {
			s.note(t.Name, unread)
			err = t.markBad(to)
		} else {
			err = s.place(to, t, list)
		}
		if err != nil {
			return "", err
		}
	}
	to.Keep(keep)
	return strings.Join(s.problems, "; "), nil
}

// note adds to the problems of this poll. Points that share a cause report it once.
func (s *Snapshot) note(what string, err error) {
	const maxProblems = 5
	cause := fmt.Sprintf(": %.300s", strings.ToValidUTF8(err.Error(), "\uFFFD"))
	switch {
	case len(s.problems) > maxProblems, slices.ContainsFunc(s.problems, func(p string) bool { return strings.HasSuffix(p, cause) }):
	case len(s.problems) == maxProblems:
		s.problems = append(s.problems, "and more")
	default:
		s.problems = append(s.problems, what+cause)
	}
}

func distinct(rows []Row) error {
	const maxName = 200
	seen := make(map[string]int, len(rows))
	for i, row := range rows {
		switch {
		case seen[row.Name] > 0:
			return fmt.Errorf("rows %d and %d have the same index, %.40q", seen[row.Name], i+1, row.Name)
		case len(row.Name) > maxName:
			return fmt.Errorf("the index of row %d is longer than %d bytes", i+1, maxName)
		}
		seen[row.Name] = i + 1
	}
	return nil
}

func (s *Snapshot) place(to devices.Publisher, t *snapshotTable, list []Row) error {
	rows := make([]devices.Row, len(list))
	batches := make([][]devices.Update, len(list))
	label := t.schema.VariableIndex(t.Label)
	for i, row := range list {
		rows[i] = devices.Row{Name: row.Name, Schema: t.schema}
		batches[i] = s.updates(t.Columns, 0, t.Name+"/"+row.Name+":", row)
		if label >= 0 && batches[i][label].Value.Type() == model.TypeString {
			rows[i].Label = batches[i][label].Value.Text()
		}
	}
	children, err := t.rows.Place(to, rows)
	for i, child := range children {
		child.Publish(batches[i])
	}
	return err
}

// markBad marks the rows of a table that cannot be read as bad, including rows from an earlier run. The rows
// are not removed, because that would end their alerts.
func (t *snapshotTable) markBad(to devices.Publisher) error {
	folder, err := to.Child(t.Name, t.Title, devices.FolderSchema)
	if err != nil {
		return err
	}
	batch := make([]devices.Update, len(t.Columns))
	for i := range batch {
		batch[i] = devices.Update{Variable: i, Quality: Unreadable, Source: model.TimeOf(time.Now())}
	}
	for _, stored := range devices.StoredChildren(folder) {
		child, err := folder.Child(stored.Segment, stored.Label, t.schema)
		if err != nil {
			return err
		}
		child.Publish(batch)
	}
	return nil
}

func (s *Snapshot) updates(points []profiles.Point, first int, prefix string, row Row) []devices.Update {
	batch := make([]devices.Update, len(points))
	for i := range points {
		p := &points[i]
		text, at, err := row.Lookup(p)
		u := devices.Update{Variable: first + i, Source: at}
		if err == nil {
			u.Value, u.Quality, err = s.convert(p, row.Name, text, at)
		}
		switch {
		case errors.Is(err, ErrNull):
			u.Quality = Unsupported
		case errors.Is(err, ErrNotYet):
			u.Quality = model.QualityNotRead
		case err != nil:
			u.Value, u.Quality = model.Value{}, Unreadable
			s.note(prefix+p.Name, err)
		}
		batch[i] = u
	}
	return batch
}

// decimalNumber matches the numbers that are cheap to hold exactly.
var decimalNumber = lazyregexp.New(`^[-+]?\d{1,400}(\.\d{0,400})?([eE][-+]?\d{1,3})?$`)

// exactly returns a number without rounding it, or nil.
func exactly(text string) *big.Rat {
	if !decimalNumber.MatchString(text) {
		return nil
	}
	exact, _ := new(big.Rat).SetString(text)
	return exact
}

func (s *Snapshot) convert(p *profiles.Point, row, text string, at model.Time) (model.Value, model.Quality, error) {
	if len(text) > maxText {
		return model.Value{}, Unreadable, fmt.Errorf("the value has %d bytes, at most %d are allowed", len(text), maxText)
	}
	point := Point{Point: p, Zone: s.plan.zone}
	whole := p.Type == model.TypeInt64 && p.Scale == 1 && p.Offset == 0
	if !p.Rate && !whole {
		if value, quality, err := point.parse(text, nil); err == nil {
			return value, quality, nil
		}
	} else if exact := exactly(point.number(text)); exact != nil && p.Rate {
		return s.rate(counterKey{p, row}, counter{exact, at})
	} else if exact != nil && exact.IsInt() && exact.Num().IsInt64() {
		return p.ConvertInt(exact.Num().Int64())
	}
	return model.Value{}, Unreadable, fmt.Errorf("%.40q is not a valid %s", text, p.Type)
}

// rate is the increase of a counter per second. There is none at first and after a reset.
func (s *Snapshot) rate(key counterKey, now counter) (model.Value, model.Quality, error) {
	s.after[key] = now
	last, known := s.before[key]
	if !known || now.at <= last.at || now.value.Cmp(last.value) < 0 {
		return model.Value{}, model.QualityNotRead, nil
	}
	increase, _ := new(big.Rat).Sub(now.value, last.value).Float64()
	return key.point.Convert(increase / time.Duration(now.at-last.at).Seconds())
}
