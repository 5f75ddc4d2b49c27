package model

import "encoding/hex"

// SchemaHash is the SHA-256 of a schema's bytes.
type SchemaHash [32]byte

// String is 64 hexadecimal digits.
func (h SchemaHash) String() string { return hex.EncodeToString(h[:]) }

// Schema declares the settings, variables, functions and events of a kind of context. It is
// immutable and identified by the hash of its encoded bytes. Nodes forward those bytes unchanged,
// so fields from a newer version survive an older node in between. Descriptions can be worded
// differently from those in the bytes; see proto/DESIGN.md.
type Schema struct {
	Hash        SchemaHash
	Raw         string // the encoded bytes, from which Hash is computed
	Kind        string // "host", "simulator", "folder"
	Description string
	Settings    []Setting
	Variables   []Variable
	Functions   []Function
	Events      []EventType
	Layout      string // JSON that lays out a device's page in the console; empty for the default
	// Form and Traits are not part of the encoded bytes or the hash, so they are set only on the node
	// that declares the kind.
	Form   Form
	Traits Traits
}

// Setting declares a configuration value. Users set it; it is stored durably and has a revision.
type Setting struct {
	Name        string
	Type        Type
	Unit        string
	Description string
	Default     Value
	Right       Right // required to set it; reading it requires view
	Secret      bool  // write-only: it can never be read back
	Local       bool  // cannot be set over a link: it runs programs, reads files or names host secrets
	// Means and Weaker are not part of the encoded bytes; see Declarations.
	Means  Meaning
	Weaker []string // see WeakenedBy
}

// Variable declares an observed value, which the context's controller publishes.
type Variable struct {
	Name        string
	Type        Type
	Unit        string
	Description string
	Writable    bool  // writes are passed to the controller
	Right       Right // needed to set it
	// Rate marks a float that the driver derives from a counter and the time between two polls, so
	// that history may round it. It is not part of the encoded bytes or the hash, so it is set only
	// in the driver's own schema.
	Rate bool
}

// Function declares something that can be called.
type Function struct {
	Name        string
	Description string
	Parameters  []Field
	Results     []Field
	Right       Right // needed to call it
	Idempotent  bool  // calling it twice has the same effect as calling it once
	Local       bool  // cannot be called over a link
}

// EventType declares a type of event that the context can produce.
type EventType struct {
	Name        string
	Description string
	Fields      []Field
}

// Field is a parameter, a result or a field of an event.
type Field struct {
	Name        string
	Type        Type
	Unit        string
	Description string
	Optional    bool
	Secret      bool // its value is never recorded, and is shown only where necessary
}

// Argument is a named value: a parameter or a result of a call.
type Argument struct {
	Name  string
	Value Value
}

// Limits of a schema.
const (
	MaxSchemaBytes   = 64 << 10
	MaxSchemaEntries = 1024 // settings, variables, functions and events each
)

// Annotate gives a decoded schema those parts of its declaration that its bytes lack.
func (s *Schema) Annotate(declared *Schema) {
	s.Form = declared.Form
	s.Traits = declared.Traits
	for i := range s.Settings {
		s.Settings[i].Means = declared.Settings[i].Means
		s.Settings[i].Weaker = declared.Settings[i].Weaker
	}
}

// SettingIndex returns the index of the named setting, or -1.
func (s *Schema) SettingIndex(name string) int {
	for i := range s.Settings {
		if s.Settings[i].Name == name {
			return i
		}
	}
	return -1
}

// VariableIndex returns the index of the named variable, or -1.
func (s *Schema) VariableIndex(name string) int {
	for i := range s.Variables {
		if s.Variables[i].Name == name {
			return i
		}
	}
	return -1
}

// FunctionIndex returns the index of the named function, or -1.
func (s *Schema) FunctionIndex(name string) int {
	for i := range s.Functions {
		if s.Functions[i].Name == name {
			return i
		}
	}
	return -1
}

// Validate checks names, types and limits. Names must be unique among settings and variables
// together, among functions, among events, and within each list of fields.
func (s *Schema) Validate() error {
	if err := CheckName(s.Kind); err != nil {
		return invalidf("schema kind: %w", err)
	}
	for _, n := range []int{len(s.Settings), len(s.Variables), len(s.Functions), len(s.Events)} {
		if n > MaxSchemaEntries {
			return invalidf("schema %s has %d entries of one sort, at most %d are allowed", s.Kind, n, MaxSchemaEntries)
		}
	}
	entries := entryCheck{schema: s.Kind, seen: map[string]bool{}}
	for _, e := range s.Settings {
		entries.add("setting", e.Name, e.Type)
		if !e.Default.IsNone() && e.Default.Type() != e.Type {
			entries.fail("setting %s: the default is %s, the setting %s", e.Name, e.Default.Type(), e.Type)
		}
	}
	for _, e := range s.Variables {
		entries.add("variable", e.Name, e.Type)
	}
	clear(entries.seen)
	for _, e := range s.Functions {
		entries.add("function", e.Name, TypeBool)
	}
	clear(entries.seen)
	for _, e := range s.Events {
		entries.add("event", e.Name, TypeBool)
	}
	for _, e := range s.Functions {
		entries.addFields("parameter of "+e.Name, e.Parameters)
		entries.addFields("result of "+e.Name, e.Results)
	}
	for _, e := range s.Events {
		entries.addFields("field of "+e.Name, e.Fields)
	}
	return entries.err
}

// entryCheck records the first validation error.
type entryCheck struct {
	schema string
	seen   map[string]bool
	err    error
}

func (c *entryCheck) fail(format string, args ...any) {
	if c.err == nil {
		c.err = invalidf("schema "+c.schema+", "+format, args...)
	}
}

func (c *entryCheck) add(sort, name string, t Type) {
	if err := CheckName(name); err != nil {
		c.fail("%s: %w", sort, err)
	}
	if t == TypeNone {
		c.fail("%s %s: a value cannot have the type %s", sort, name, t)
	}
	if c.seen[name] {
		c.fail("two entries are called %s", name)
	}
	c.seen[name] = true
}

func (c *entryCheck) addFields(sort string, fields []Field) {
	clear(c.seen)
	if len(fields) > MaxSchemaEntries {
		c.fail("%s: there are %d, at most %d are allowed", sort, len(fields), MaxSchemaEntries)
	}
	for _, f := range fields {
		if c.err != nil {
			return
		}
		c.add(sort, f.Name, f.Type)
	}
}
