package store

import (
	"fmt"
	"unicode"
	"unicode/utf8"

	"banyan/model"
)

// Class is a commit's priority when more are waiting than fit in one group commit.
type Class uint8

// The classes, the most urgent first. Their numbers are part of the encoded form.
const (
	ClassPeople   Class = 1 // user actions and alerts
	ClassSettings Class = 2 // changes made by programs
	ClassEvents   Class = 3 // events and housekeeping
)

// Commit is an atomic, deterministic command. Everything that could vary between runs (the time,
// IDs, expected revisions, how much to trim) is decided beforehand and stored in it, so applying it
// to equal databases gives equal databases.
type Commit struct {
	Class      Class
	Time       model.Time    // when the commit was decided
	Conditions []Condition   // must hold, or the commit is refused as a conflict
	Changes    []Change      // applied in order
	Start      *RequestStart // records that a request has started
	Done       *RequestDone  // records how a request ended
}

// Target identifies a context: by ID if that is set, otherwise by path.
type Target struct {
	ID   model.ContextID
	Path model.Path
}

// At targets the context at a path.
func At(path model.Path) Target { return Target{Path: path} }

// ByID targets the context with an ID, wherever it is.
func ByID(id model.ContextID) Target { return Target{ID: id} }

// Condition is a precondition of a commit: the context is absent, or it exists with the given
// revision (any revision, if zero).
type Condition struct {
	Target   Target
	Absent   bool
	Revision model.Revision
}

// Change is one thing that a commit does: PutSchema, Create, Set, Move, Rebind, Remove, OpenEpoch,
// Trim, Audit, TrimAudit, Ledger, ForgetLedger, PutRecord or DeleteRecord.
type Change interface{ change() }

// PutSchema stores a schema, unless it is already stored.
type PutSchema struct{ Schema *model.Schema }

// Setting is a setting's value by name. No value resets it to the schema's default. For a secret
// setting, Store.Prepare replaces Value with the encrypted Sealed.
type Setting struct {
	Name   string
	Value  model.Value
	Sealed []byte
}

// Create creates a context. Its schema must be stored already, or earlier in the same commit. The
// ID comes from Store.NewID.
type Create struct {
	ID       model.ContextID
	Path     model.Path
	Label    string
	Schema   model.SchemaHash
	Settings []Setting
}

// Set changes settings. If Expected is set, the context must have that revision.
type Set struct {
	Target   Target
	Settings []Setting
	Expected model.Revision
	// Schema is the target's, if the caller knows it. Prepare then looks the target up only to
	// encrypt a secret. It is not encoded.
	Schema *model.Schema
}

// Move changes a context's path (with everything below it), label, location or tags. A zero Path,
// nil Label or nil Location leaves that part unchanged. Tags are merged into the existing ones.
type Move struct {
	Target   Target
	Path     model.Path
	Label    *string
	Location *model.Location
	Tags     *model.Tags // a pointer, so that Move stays comparable
	Expected model.Revision
}

// Rebind gives a context another schema. Settings that the new one does not have, or has with
// another type, are dropped.
type Rebind struct {
	Target   Target
	Schema   model.SchemaHash
	Expected model.Revision
}

// Remove removes a context. It is refused if the context has descendants, unless Below is set,
// which removes those too.
type Remove struct {
	Target   Target
	Below    bool
	Expected model.Revision
}

// OpenEpoch starts a new epoch, to which later numbers belong. Change numbers continue at
// LeastChange or above. If LostFrom is not 0, change numbers from there on were sent to peers in
// the previous epoch and may have been lost here.
type OpenEpoch struct {
	Epoch       model.Epoch
	LeastChange uint64
	LostFrom    uint64
}

// Trim limits stored history. Tombstones, if not nil, is how many tombstones to keep. Horizon
// declares that removals below this change number are no longer all known, as after a mirror was
// dropped. RequestsBefore deletes requests that expired before that time.
type Trim struct {
	Tombstones     *uint32
	Horizon        uint64
	RequestsBefore model.Time
}

func (PutSchema) change() {}
func (Create) change()    {}
func (Set) change()       {}
func (Move) change()      {}
func (Rebind) change()    {}
func (Remove) change()    {}
func (OpenEpoch) change() {}
func (Trim) change()      {}

// RequestID identifies a request for as long as its owner remembers it.
type RequestID [16]byte

// RequestStart makes a commit idempotent. If the ID is already known with the same digest, nothing
// is applied and the recorded outcome is returned. With another digest the commit is refused.
type RequestStart struct {
	ID     RequestID
	Digest []byte // hash of the request's content; at most 64 bytes
	Expiry model.Time
}

// RequestDone records how a started request ended, in the commit that starts it or in a later one.
type RequestDone struct {
	ID     RequestID
	Result []byte
}

// Result is the outcome of a commit.
type Result struct {
	// Revision is the commit's position among all commits, and the new revision of each context it
	// changed. For a replayed request it is the original revision.
	Revision model.Revision
	// Change is the highest change number that the commit produced, or 0. A reader that has passed
	// it has seen the whole commit.
	Change uint64
	// Replayed means that the request was already known and nothing was applied. Done means that
	// its outcome is known, and Recorded holds it.
	Replayed bool
	Done     bool
	Recorded []byte
}

// Limits of a commit. A larger one is refused before it is written anywhere.
const (
	MaxChanges      = 31_000 // 10,000 edits, each with settings, label and audit row, plus their schemas
	MaxConditions   = 1_000
	MaxCommitBytes  = 16 << 20
	MaxLabelBytes   = 1_024
	MaxDigestBytes  = 64
	MaxResultBytes  = 1 << 20
	MaxSealedExcess = 1 << 10 // allowed encryption overhead per value
)

// Validate checks what can be checked without a database, and returns the commit's approximate size
// in bytes.
func (c *Commit) Validate() (size int, err error) {
	if c.Class < ClassPeople || c.Class > ClassEvents {
		return 0, model.Errorf(model.KindInvalid, "a commit has no class %d", c.Class)
	}
	if len(c.Changes) > MaxChanges || len(c.Conditions) > MaxConditions {
		return 0, model.Errorf(model.KindExhausted, "a commit of %d changes and %d conditions: at most %d and %d are allowed",
			len(c.Changes), len(c.Conditions), MaxChanges, MaxConditions)
	}
	size = 64 + 128*len(c.Conditions)
	for _, change := range c.Changes {
		n, err := checkChange(change)
		if err != nil {
			return 0, err
		}
		size += n
	}
	if c.Start != nil && (len(c.Start.Digest) == 0 || len(c.Start.Digest) > MaxDigestBytes) {
		return 0, model.Errorf(model.KindInvalid, "a request's digest has 1 to %d bytes, not %d", MaxDigestBytes, len(c.Start.Digest))
	}
	if c.Done != nil {
		size += len(c.Done.Result)
		if len(c.Done.Result) > MaxResultBytes {
			return 0, model.Errorf(model.KindExhausted, "a request's result has %d bytes, at most %d are allowed", len(c.Done.Result), MaxResultBytes)
		}
	}
	if size > MaxCommitBytes {
		return 0, model.Errorf(model.KindExhausted, "a commit of about %d bytes, at most %d are allowed", size, MaxCommitBytes)
	}
	return size, nil
}

func checkChange(change Change) (size int, err error) {
	switch c := change.(type) {
	case PutSchema:
		if c.Schema == nil || len(c.Schema.Raw) > model.MaxSchemaBytes {
			return 0, model.Errorf(model.KindInvalid, "a schema without bytes, or with more than %d", model.MaxSchemaBytes)
		}
		return 64 + len(c.Schema.Raw), nil
	case Create:
		if c.ID.IsZero() {
			return 0, &model.Error{Kind: model.KindInvalid, Op: "create", Path: c.Path, Detail: "the context has no ID"}
		}
		size, err = checkSettings(c.Settings)
		if err == nil {
			err = checkLabel(c.Label)
		}
		return size + 256 + len(c.Label), withOperation(err, "create", c.Path)
	case Set:
		size, err = checkSettings(c.Settings)
		return size + 128, withOperation(err, "set", c.Target.Path)
	case Move:
		if c.Label != nil {
			err = checkLabel(*c.Label)
		}
		if err == nil && c.Location != nil {
			err = c.Location.Check()
		}
		if err == nil {
			err = c.tags().Check()
		}
		return 256 + len(c.tags().Encode()), withOperation(err, "move", c.Target.Path)
	case OpenEpoch:
		if c.Epoch.IsZero() {
			return 0, model.Errorf(model.KindInvalid, "an epoch without a name")
		}
	case Audit:
		return c.check()
	case Ledger:
		return c.check()
	case ForgetLedger:
		return c.check()
	case PutRecord:
		return checkRecord(c.Space, c.Key, c.Value)
	case DeleteRecord:
		return checkRecord(c.Space, c.Key, nil)
	case Rebind, Remove, Trim, TrimAudit:
	default:
		return 0, model.Errorf(model.KindInvalid, "a commit cannot do %T", change)
	}
	return 128, nil
}

func checkSettings(settings []Setting) (size int, err error) {
	if len(settings) > model.MaxSchemaEntries {
		return 0, model.Errorf(model.KindExhausted, "%d settings at once, at most %d are allowed", len(settings), model.MaxSchemaEntries)
	}
	for _, s := range settings {
		if err := model.CheckName(s.Name); err != nil {
			return 0, err
		}
		if n := max(s.Value.Size(), len(s.Sealed)-MaxSealedExcess); n > model.MaxValueBytes {
			return 0, model.Errorf(model.KindExhausted, "setting %s has %d bytes, at most %d are allowed", s.Name, n, model.MaxValueBytes)
		}
		size += 64 + len(s.Name) + s.Value.Size() + len(s.Sealed)
	}
	return size, nil
}

func checkLabel(label string) error {
	if len(label) > MaxLabelBytes || !utf8.ValidString(label) {
		return model.Errorf(model.KindInvalid, "a label is text of at most %d bytes", MaxLabelBytes)
	}
	for _, r := range label {
		if unicode.IsControl(r) {
			return model.Errorf(model.KindInvalid, "a label must not contain control characters, such as %U", r)
		}
	}
	return nil
}

// withOperation adds the operation and path to an error.
func withOperation(err error, op string, path model.Path) error {
	if err == nil {
		return nil
	}
	return &model.Error{Kind: model.KindOf(err), Op: op, Path: path, Err: err}
}

// text names a target in messages.
func (t Target) text() string {
	if t.ID.IsZero() {
		return t.Path.String()
	}
	return fmt.Sprintf("context %d of epoch %s", t.ID.Number, t.ID.Epoch)
}
