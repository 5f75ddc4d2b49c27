package controller

import (
	"context"
	"maps"
	"slices"

	"banyan/access"
	"banyan/internal/batchid"
	"banyan/model"
	"banyan/proto"
	"banyan/store"
	"banyan/tree"
)

// Kinds of contexts that every node has.
const (
	KindNode    = "node"
	KindFolder  = "folder"
	KindUser    = "user"
	KindRole    = "role"
	KindForeign = "foreign-user"
	KindToken   = "token"
)

// Controller implements a kind of context: it validates changes to the node's own contexts of that
// kind, and handles their calls and writes. Mounted contexts have no controller here.
type Controller interface {
	// Check validates a proposal, after rights, types and limits have been checked. It may replace
	// the proposal's values. An error refuses the proposal.
	Check(ctx context.Context, p *Proposal) error
	// Call runs a function whose arguments match its declaration. It must return promptly when ctx
	// ends.
	Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error)
	// Write sets a writable variable to a value of the declared type. It must return promptly when
	// ctx ends.
	Write(ctx context.Context, at *tree.Context, variable string, value model.Value) error
}

// Proposal is a requested change to an own context.
type Proposal struct {
	By       access.Principal
	Op       Op // OpCreate, OpSet, OpRemove
	Path     model.Path
	At       *tree.Context    // the current context; nil for a creation
	Schema   *model.Schema    // of its kind
	Settings []model.Argument // the settings to change; an empty value restores the default
	Done     func()           // if set by the controller, called after the commit
	// Also, if set by the controller, has further changes for the end of the same commit.
	Also []store.Change
	// Along means that the context is removed because one above it is.
	Along bool
	// Restores is the ID that a created context had before its removal, if this is an undo.
	Restores model.ContextID
	// Source says what has sent a creation or a removal. It is a label, and grants nothing.
	Source batchid.Source

	// Tree and Rights are the state to check the proposal against. In a batch they include the
	// effects of earlier edits, so a controller must use them instead of the live tree.
	Tree   View
	Rights *access.Decider
	// Trial marks a dry run. Nothing will be committed, so expensive preparation can be skipped.
	Trial bool
	// StandsIn means that the secrets in Settings are placeholders for missing ones, and will not
	// be stored.
	StandsIn bool
}

// View is a read-only tree: the live one, or the live one plus uncommitted changes.
type View interface {
	Lookup(path model.Path) (tree.Context, bool)
	// Walk is as tree.Tree.Walk.
	Walk(path model.Path, descend func(model.Path) bool, visit func(*tree.Context) bool)
}

var _ View = (*tree.Tree)(nil)

// After returns the value that a setting will have once the proposal is committed.
func (p *Proposal) After(name string) model.Value {
	at := p.Schema.SettingIndex(name)
	for _, s := range p.Settings {
		if s.Name == name {
			if s.Value.IsNone() && at >= 0 {
				return p.Schema.Settings[at].Default
			}
			return s.Value
		}
	}
	if p.At != nil {
		return p.At.SettingNamed(name)
	}
	if at >= 0 {
		return p.Schema.Settings[at].Default
	}
	return model.Value{}
}

// Given returns the proposed value of a setting, and whether the proposal sets it.
func (p *Proposal) Given(name string) (model.Value, bool) {
	for _, s := range p.Settings {
		if s.Name == name {
			return s.Value, true
		}
	}
	return model.Value{}, false
}

// Passive is a Controller that accepts every proposal and has no functions or writable variables.
// Other controllers embed it.
type Passive struct{}

// Check accepts the proposal.
func (Passive) Check(context.Context, *Proposal) error { return nil }

// Call returns an error.
func (Passive) Call(context.Context, *tree.Context, string, []model.Argument, access.Principal) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "contexts of this kind have no functions")
}

// Write returns an error.
func (Passive) Write(context.Context, *tree.Context, string, model.Value) error {
	return model.Errorf(model.KindUnsupported, "contexts of this kind have no variables that can be set")
}

// Kind is a kind of context that this node can own.
type Kind struct {
	Schema     *model.Schema
	Controller Controller
	// Fixed means that users cannot create or remove contexts of this kind.
	Fixed bool
	// Whole means that the descendants of such a context are part of it, and are removed with it.
	Whole bool
	// Shows lists the read-only functions. Like other reads, their calls are not audited.
	Shows map[string]bool
	// Confidential means that function results are returned once and never stored.
	Confidential bool
	// Implied reports whether the node supplies a setting's present value, so that settings files
	// leave it out. The empty name asks about the context itself. It may be nil.
	Implied func(c *tree.Context, setting string) bool
	// Supplies has the settings for which the node stores a value of its own if the user gives none. Unlike
	// an implied one, it is then shown and exported as if the user had given it.
	Supplies map[string]Supplier
	// Folder is the path below which contexts of this kind live; the root for anywhere.
	Folder model.Path
	// Movable means that the controller tracks its contexts by ID, so that they can move within
	// Folder.
	Movable bool
	// IsRecord implements Kinds.IsRecord. It may be nil.
	IsRecord func(c *tree.Context) bool
	// Arrives returns the implied settings that a context gets when it moves to a path. It may be nil.
	Arrives func(ctx context.Context, c *tree.Context, to model.Path) ([]model.Argument, error)
	// Foreign, if not nil, describes a setting that holds paths of other nodes' trees.
	Foreign *ForeignPaths
}

// ForeignPaths is a setting whose paths are those that other nodes have.
type ForeignPaths struct {
	Setting string
	Means   model.Meaning // as for a setting with paths of this node
	// Roots returns where the trees of those nodes are in this one.
	Roots func(c *tree.Context) []model.Path
}

// Kinds holds the kinds that this node can own, by name. It does not change once the node runs.
type Kinds map[string]Kind

// Declared implements model.Declarations.
func (k Kinds) Declared(kind string) *model.Schema {
	if schema := k[kind].Schema; schema != nil {
		return schema
	}
	return model.Undeclared(kind)
}

// IsDevice reports whether a kind is that of one of this node's drivers.
func (k Kinds) IsDevice(kind string) bool {
	return k.Declared(kind).Traits.Status == model.ByDeviceState
}

// Where returns the sorted names of the kinds whose traits meet a condition.
func (k Kinds) Where(holds func(*model.Traits) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(k)), func(kind string) bool { return !holds(&k.Declared(kind).Traits) })
}

// IsAddressFolder reports whether a kind that holds addresses lives in a folder of this name.
func (k Kinds) IsAddressFolder(name string) bool {
	for _, kind := range k {
		if name != "" && kind.Folder.Base() == name && kind.Schema.Traits.HoldsAddresses() {
			return true
		}
	}
	return false
}

// Add encodes the schema and registers the kind. It fails if the schema leaves a trait or the meaning
// of a setting undecided.
func (k Kinds) Add(schema model.Schema, kind Kind) error {
	if err := schema.CheckTraits(); err != nil {
		return err
	}
	encoded, err := proto.NewSchema(schema)
	if err != nil {
		return err
	}
	if _, exists := k[encoded.Kind]; exists {
		return model.Errorf(model.KindInternal, "there are two kinds called %s", encoded.Kind)
	}
	if kind.Controller == nil {
		kind.Controller = Passive{}
	}
	kind.Schema = encoded
	k[encoded.Kind] = kind
	return nil
}

// Declare adds the kinds of a module.
func (k Kinds) Declare(kinds []Declaration) error {
	for _, d := range kinds {
		if err := k.Add(d.Schema, d.Kind); err != nil {
			return err
		}
	}
	return nil
}

// SettingNames lists the settings of each kind, which is what a version can store.
func (k Kinds) SettingNames() map[string][]string {
	all := map[string][]string{}
	for name, kind := range k {
		all[name] = []string{}
		for _, s := range kind.Schema.Settings {
			all[name] = append(all[name], s.Name)
		}
	}
	return all
}
