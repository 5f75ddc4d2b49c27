// Package preset has the clients of ServiceNow, Jira Service Management, Zammad and Redmine. They
// store nothing, and do not decide what is sent.
package preset

import (
	"context"
	"errors"
	"maps"
	"time"

	"banyan/server/internal/core/jsonapi"
)

// Desk is the API of a service desk. Text that is given to it is shown as text, never as markup.
// It is not safe for concurrent use.
type Desk interface {
	// Test checks the credentials and the project, and changes nothing.
	Test(ctx context.Context) error
	// Check compares the settings with the desk's types, fields and statuses, and changes nothing.
	Check(ctx context.Context, needs Needs, found *Findings) error
	// Find returns the ID of the oldest ticket that was created with a reference, or "". A new ticket
	// may not be found at once.
	Find(ctx context.Context, reference string) (string, error)
	Create(ctx context.Context, draft Draft) (id string, err error)
	Ticket(ctx context.Context, id string) (*Ticket, error)
	Comment(ctx context.Context, id, text string) error
	// SetStatus asks for a change of status. The desk may ignore it.
	SetStatus(ctx context.Context, id string, move Move) error
	SetPriority(ctx context.Context, id, priority string) error
	// SetTitle gives a ticket the subject that it would get from this draft.
	SetTitle(ctx context.Context, id string, draft Draft) error
}

// Draft is a ticket to be created.
type Draft struct {
	Reference string // one word of letters and digits
	Title     string // one line
	Text      string
	Priority  string // may be empty
	Link      string // of the incident; Text has it too, but may be shown without links
	Fields    Fields // in addition to those of the Config
}

// Stage is the coarse meaning of a status, named as Jira's status categories are.
type Stage string

// The stages.
const (
	StageNew     Stage = "new"
	StageWorking Stage = "indeterminate"
	StageDone    Stage = "done"
)

// Move is a change of status.
type Move struct {
	Statuses []string // the first that the desk offers is taken
	Stage    Stage    // the stage of those statuses, for a desk that has none of these names
	Via      []string // statuses that it may pass through
	Avoid    []string // statuses that mean cancelled
	Fields   Fields
}

// ErrNoTransition means that the workflow does not lead to a status.
var ErrNoTransition = errors.New("the workflow has no transition")

// Ticket is a ticket as the desk has it now.
type Ticket struct {
	Number, URL string
	Status      string // for display
	Code        string // the status as settings name it
	Original    string // its name before translation, if the desk reports it
	Resolution  string // why it is done, if the desk has that apart from the status
	Closed      bool   // the desk itself counts the status as done
	Final       bool   // it takes no more changes
	MergedInto  string // the ID of the ticket that it was merged into, which all other fields then describe
	Assignee    string
	StatusBy    string    // who set the status, if the desk reports it
	Comments    []Comment // oldest first
}

// Comment is a comment on a ticket.
type Comment struct {
	ID, Author, Text string
	Time             time.Time // zero if it is not known
}

// Fields is a JSON object.
type Fields = map[string]any

// Config says where tickets are created.
type Config struct {
	API                   *jsonapi.Client
	Project, Type, Markup string
	Fields                Fields // further fields of a new ticket
}

// fieldsFor returns the further fields of a new ticket. Where both have an object, such as Redmine's
// custom fields, it has the members of both.
func (c Config) fieldsFor(d Draft) Fields {
	all := merged(c.Fields, d.Fields)
	for name, value := range d.Fields {
		common, hasCommon := c.Fields[name].(Fields)
		if own, isObject := value.(Fields); isObject && hasCommon {
			all[name] = merged(common, own)
		}
	}
	return all
}

// Preset is one product.
type Preset struct {
	Product                  string
	New                      func(Config) Desk
	TokenHeader, TokenPrefix string
	// PasswordHint names the likely causes if basic authentication is refused.
	PasswordHint string
	// Defaults has the values of the settings that are left empty, by their names.
	Defaults map[string]string
}

// Names of the presets that have rules of their own.
const (
	Redmine    = "redmine"
	ServiceNow = "servicenow"
)

// All has the presets by name.
var All = map[string]Preset{ServiceNow: serviceNowPreset, "jira": jiraPreset, "zammad": zammadPreset, Redmine: redminePreset}

// MaxURL leaves room for a ticket's path within what an incident stores.
const MaxURL = 300

// pageSize is the largest page that all of the desks support.
const pageSize = 100

// errIncomplete prevents a response such as {} from counting as an empty list or an empty ticket.
var errIncomplete = errors.New("the answer lacks the expected fields; check the address, the preset and the account's rights")

// created returns the outcome of a request that creates a ticket.
func created(id string, err error) (string, error) {
	if err == nil && id == "" {
		return "", &jsonapi.Error{Text: errIncomplete.Error(), Unknown: true}
	}
	return id, err
}

// merged joins objects. Later ones win.
func merged(objects ...Fields) Fields {
	all := Fields{}
	for _, object := range objects {
		maps.Copy(all, object)
	}
	return all
}
