package router

import (
	"crypto/rand"
	"encoding/json"

	"banyan/access"
	"banyan/model"
	"banyan/proto/modelv1"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// Request is a change or a call by a local user, or by a peer on behalf of a user. The owner of
// Path executes it. It has the same ID on every node that it passes.
type Request struct {
	// ID deduplicates the request: a repeat gets the original response. If it is zero, the router
	// generates one.
	ID [16]byte
	Op controller.Op
	// Path is the context's path in this node's tree.
	Path model.Path
	// Name is the setting or variable (OpSet), or the function (OpCall).
	Name string
	// Value is the value to set. No value resets a setting to its default.
	Value model.Value
	// Arguments are a call's arguments, or a new context's settings.
	Arguments []model.Argument
	// Kind and Label describe a new context.
	Kind, Label string
	// Expected is the revision that the context must have (OpSet, OpRemove); zero matches any.
	Expected model.Revision
	// Below removes the subtree too (OpRemove).
	Below bool
	// Edits are applied in order, in one commit or not at all (OpApply). Path is ignored.
	Edits []Edit
	// DryRun validates a batch without applying it.
	DryRun bool
	// ListSecrets asks which secret settings of the edits' contexts are set. See SecretsRequest.
	ListSecrets bool
	// Document is a digest of the source from which a batch's edits were computed. It replaces them
	// in the request's digest, because edits that are computed again after the batch was applied
	// differ. With DryRun, the request asks whether the batch was applied.
	Document []byte
	// Confirm waits until equipment shows the effect of a command (OpSet, OpCall).
	Confirm bool

	command *modelv1.CommandReport // the command's report, once it has run
	edit    *Edit                  // the edit that this request represents in the audit log
	extra   []byte                 // unknown fields from a newer version, forwarded unchanged
	// Until is the deadline for queueing and resending, by this node's clock. Zero sends the
	// request once.
	Until model.Time
	// Async responds as soon as the request is queued (with Until).
	Async bool
	// Owner is the owner's latest revision when it reported the request as not done. It is set for
	// queued requests that come over a link.
	Owner model.Position
	// Attempt is the number of earlier sends.
	Attempt uint32
	// Direct marks a request that a user or a peer has just sent, unlike one of a task or a definition.
	Direct bool
	// OfNode marks a request that no user has made. It is forwarded without a restriction.
	OfNode bool

	Manager       model.ContextID   // the context whose controller asks, which lets it create contexts below itself
	Look          bool              // only look up the outcome
	validateOnly  bool              // authorize the request, but do not forward it
	attemptResult *attemptResult    // receives the next node's result
	queueRow      *store.Ledger     // the request's queue row at the owner, committed together with its effect
	generatedID   bool              // the ID was generated here, so no retry can use it and it is not stored
	unaudited     bool              // not audited, like a read
	Relied        []store.Condition // the users and roles that authorized a grant; they must be unchanged at the commit
	audited       bool              // its start is in the audit log, and its outcome will be

	repeatable bool // an atomic call, whose outcome a retry can find out
}

// Edit is one step of a batch: OpCreate, OpSet, OpRemove or OpMove. It is validated like a request
// of its own, against the tree as the earlier edits leave it.
type Edit struct {
	Op   controller.Op
	Path model.Path
	// Kind is the kind of a new context.
	Kind string
	// Label is a new context's label, or replaces the label if it is not nil.
	Label *string
	// Settings are the initial or changed settings. No value resets one to its default.
	Settings []model.Argument
	// Expected is the revision that the context must have (OpSet, OpRemove); zero matches any.
	Expected model.Revision
	// Below removes the subtree too (OpRemove).
	Below bool
	// Location replaces the geographic position if it is not nil (OpSet).
	Location *model.Location
	// Tags are merged into the context's own; an empty value removes one (OpCreate, OpSet).
	Tags model.Tags
	// To is the new path (OpMove).
	To model.Path
	// Rights also rewrites the access rules and exports that name what moves (OpMove).
	Rights bool
	// Undo is what Changes.Prepare has noted for Changes.Record.
	Undo any
	// Restores is the ID that a new context had before it was removed, and gets again (OpCreate). Only
	// Changes.Prepare sets it.
	Restores model.ContextID
	// StandIns are placeholders for the missing secrets of a new context. They are used to validate
	// it, and are not stored (OpCreate).
	StandIns []model.Argument
}

// MaxEdits is the maximum number of edits in a batch.
const MaxEdits = 10_000

// MostDocument is the maximum size of Request.Document, in bytes.
const MostDocument = 64

// Response is the result of a request.
type Response struct {
	// Revision is the context's new revision at its owner, if it changed.
	Revision model.Revision
	// ID of the context that was created.
	ID model.ContextID
	// Results of a call.
	Results []model.Argument
	// Command is the outcome of a command to equipment. It is nil for other requests.
	Command *modelv1.CommandReport
	// Warnings of a dry run say what other nodes would lose.
	Warnings []string
	// Mirrored means that this node's tree already shows the effect.
	Mirrored bool
	// Via lists the nodes that the request passed, the owner last. It is empty if this node is the
	// owner.
	Via []string
	// Change is the local change number from which the tree shows the effect, or 0 if that is
	// unknown.
	Change uint64

	// Fate is the state of a request with Until, and Kept its ID in the queue.
	Fate model.Fate
	Kept [16]byte
	// Owner is the owner's latest revision, if it reports the request as not done.
	Owner model.Position

	Handed bool // the request left this node
	Broken bool // it left this node, and the connection failed before a response

	Extra []byte // unknown fields from a newer version, passed back unchanged
}

// address is the request's target, for error messages.
func (q *Request) address() model.Address { return model.Address{Path: q.Path, Name: q.Name} }

// MaySave reports whether a forwarded request can create or change a definition.
func (q *Request) MaySave() bool { return !q.unaudited && !q.Look && q.Op != controller.OpRemove }

// Draw generates an ID if the request has none.
func (q *Request) Draw() {
	if q.ID == [16]byte{} {
		_, _ = rand.Read(q.ID[:]) // it never fails
		q.generatedID = true
	}
}

// digest covers the request and its caller, so that an ID's response goes only to whoever used it
// first. It is keyed with the node's key, because it is stored on disk and in backups and the
// request may contain a password.
func (r *Router) digest(who access.Principal, q *Request) []byte {
	return r.sealer.Digest(q.Whole(who))
}

// Whole encodes the request and its caller, including secrets.
func (q *Request) Whole(who access.Principal) []byte {
	path := q.Path
	if q.Op == controller.OpApply {
		path = model.Root // callers may omit the path, and forwarding sets it to the mount point
	}
	form := struct {
		Op                   controller.Op
		Path                 model.Path
		Name                 string
		Value                model.Typed
		Arguments            []digestArgument
		Kind, Label          string
		Expected             model.Revision
		Below                bool
		Person, Node, Across string
		Edits                []digestEdit `json:",omitempty"`
		DryRun               bool         `json:",omitempty"`
		Extra                []byte       `json:",omitempty"`
		Document             []byte       `json:",omitempty"`
	}{
		Op: q.Op, Path: path, Name: q.Name, Value: model.Typed{Value: q.Value}, Kind: q.Kind, Label: q.Label, Expected: q.Expected, Below: q.Below,
		Person: who.Chain.Person.Name, Node: who.Chain.Person.Node, Across: who.Link,
		Arguments: digestArguments(q.Arguments), DryRun: q.DryRun && len(q.Document) == 0, Extra: q.extra, Document: q.Document,
	}
	if q.Confirm { // an older owner digests it as an unknown field, and may be upgraded before a retry
		form.Extra = append([]byte(confirmField), q.extra...)
	}
	edits := q.Edits
	if len(q.Document) > 0 {
		edits = nil
	}
	for _, e := range edits {
		form.Edits = append(form.Edits, digestEdit{e.Op, e.Path, e.Kind, e.Label, digestArguments(e.Settings), e.Expected, e.Below, e.Location, e.To, e.Tags, e.Rights})
	}
	encoded, _ := json.Marshal(form) // values, paths and names always encode
	return encoded
}

// confirmField is the encoding of ExecuteRequest.confirm.
const confirmField = "\x80\x01\x01"

type digestEdit struct {
	Op       controller.Op
	Path     model.Path
	Kind     string
	Label    *string
	Settings []digestArgument
	Expected model.Revision
	Below    bool
	Location *model.Location `json:",omitempty"`
	To       model.Path      `json:",omitzero"`
	Tags     model.Tags      `json:",omitempty"`
	Rights   bool            `json:",omitempty"`
}

func digestArguments(arguments []model.Argument) []digestArgument {
	var form []digestArgument
	for _, a := range arguments {
		form = append(form, digestArgument{a.Name, model.Typed{Value: a.Value}})
	}
	return form
}

type digestArgument struct {
	Name  string
	Value model.Typed
}
