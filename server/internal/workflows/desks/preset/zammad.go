package preset

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"banyan/server/internal/core/jsonapi"
)

var zammadPreset = Preset{
	Product: "Zammad", New: func(c Config) Desk { return zammad{c} }, TokenHeader: "Authorization", TokenPrefix: "Token token=",
	Defaults: map[string]string{
		"status_open": "open, new", "status_resolved": "closed", "status_cancelled": "removed",
		"priorities": "critical=3 high, warning=2 normal, debug=1 low",
	},
}

type zammad struct{ Config }

// zammadTicket is a ticket with expand=true, which adds names to IDs.
type zammadTicket struct {
	ID                          json.Number
	Number, Title, State, Owner string
}

type zammadUser struct {
	ID     json.Number
	Groups map[string][]string // its rights in each, without those that it has through a role
}

const (
	zammadNobody = "-"
	zammadMerged = "merged"
	maxMerges    = 10 // in a row
)

func (z zammad) account(ctx context.Context) (me zammadUser, err error) {
	err = z.API.Get(ctx, "/api/v1/users/me", &me)
	if err == nil && me.ID == "" {
		err = errIncomplete
	}
	return me, err
}

// Test cannot check the group, since listing groups needs an administrator.
func (z zammad) Test(ctx context.Context) error {
	if _, err := z.account(ctx); err != nil {
		return err
	}
	_, err := z.Find(ctx, "banyan0")
	return err
}

func (z zammad) Check(ctx context.Context, needs Needs, found *Findings) error {
	var me zammadUser
	if err := z.API.Get(ctx, "/api/v1/users/me?expand=true", &me); err != nil {
		return err
	}
	var states, priorities []named
	if err := unlessHidden(z.API.Get(ctx, "/api/v1/ticket_states", &states)); err != nil {
		return err
	}
	if err := unlessHidden(z.API.Get(ctx, "/api/v1/ticket_priorities", &priorities)); err != nil {
		return err
	}

	for _, need := range needs.Moves {
		found.oneOf(need.Setting, namesOf(states), need.Statuses[0])
	}
	found.priorities(namesOf(priorities), needs)
	if !slices.Contains(me.Groups[z.Project], "full") {
		found.unchecked("whether a role gives the account full access to the group " + z.Project)
	}
	found.unchecked("required fields")
	return nil
}

// Find searches for the bare reference, which works with and without Elasticsearch. The search also
// matches articles, so the titles are checked.
func (z zammad) Find(ctx context.Context, reference string) (string, error) {
	number := 0
	tickets, err := jsonapi.Pages(func(int) (page []zammadTicket, more bool, err error) {
		number++
		const search = "/api/v1/tickets/search?query=%s&expand=true&sort_by=created_at&order_by=asc&per_page=%d&page=%d"
		err = z.API.Get(ctx, fmt.Sprintf(search, reference, pageSize, number), &page)
		return page, len(page) > 0, err
	})

	for _, t := range tickets {
		if strings.HasSuffix(t.Title, subjectEnd(reference)) {
			return t.ID.String(), nil
		}
	}
	return "", err
}

func zammadNote(text string) Fields {
	return Fields{"body": text, "content_type": "text/plain", "type": "note", "internal": true}
}

func (z zammad) Create(ctx context.Context, d Draft) (string, error) {
	fields := merged(z.fieldsFor(d), Fields{"title": subject(d), "group": z.Project, "article": zammadNote(d.Text)})
	if d.Priority != "" {
		fields["priority"] = d.Priority
	}
	if z.Type != "" {
		fields["type"] = z.Type
	}
	if fields["customer"] == nil && fields["customer_id"] == nil {
		me, err := z.account(ctx)
		if err != nil {
			return "", err
		}
		fields["customer_id"] = me.ID
	}

	var answer zammadTicket
	err := z.API.Do(ctx, http.MethodPost, "/api/v1/tickets", fields, &answer)
	return created(answer.ID.String(), err)
}

// resolveMerges returns a ticket, or the one into which it was merged.
func (z zammad) resolveMerges(ctx context.Context, id string) (t zammadTicket, err error) {
	for range maxMerges + 1 {
		t = zammadTicket{}
		switch err := z.API.Get(ctx, "/api/v1/tickets/"+id+"?expand=true", &t); {
		case err != nil:
			return t, err
		case t.State == "" || t.ID == "":
			return t, errIncomplete
		case t.State != zammadMerged:
			return t, nil
		}
		if id, err = z.parentOf(ctx, t); err != nil {
			return t, err
		}
	}
	return t, fmt.Errorf("the ticket was merged more than %d times", maxMerges)
}

// parentOf follows the link that merging adds. A merged ticket without one counts as deleted.
func (z zammad) parentOf(ctx context.Context, t zammadTicket) (string, error) {
	var answer struct {
		Links []struct {
			Type   string      `json:"link_type"`
			Object string      `json:"link_object"`
			ID     json.Number `json:"link_object_value"`
		}
	}
	if err := z.API.Get(ctx, "/api/v1/links?link_object=Ticket&link_object_value="+t.ID.String(), &answer); err != nil {
		return "", err
	}

	for _, link := range slices.Backward(answer.Links) {
		if link.Type == "parent" && link.Object == "Ticket" {
			return link.ID.String(), nil
		}
	}
	return "", &jsonapi.Error{Text: "ticket " + t.Number + " was merged into one that the account cannot see", Status: http.StatusNotFound}
}

func (z zammad) Ticket(ctx context.Context, asked string) (*Ticket, error) {
	answer, err := z.resolveMerges(ctx, asked)
	if err != nil {
		return nil, err
	}
	id := answer.ID.String()

	var articles []struct {
		ID                 json.Number
		Body, From, Sender string
		ContentType        string    `json:"content_type"`
		CreatedBy          string    `json:"created_by"`
		Created            time.Time `json:"created_at"`
	}
	if err := z.API.Get(ctx, "/api/v1/ticket_articles/by_ticket/"+id+"?expand=true", &articles); err != nil {
		return nil, err
	}

	t := &Ticket{Number: answer.Number, URL: z.API.URL + "/#ticket/zoom/" + id, Status: answer.State, Code: answer.State}
	if id != asked {
		t.MergedInto = id
	}
	if answer.Owner != zammadNobody {
		t.Assignee = answer.Owner
	}
	for _, a := range articles {
		if a.ContentType == "text/html" {
			a.Body = textOfHTML(a.Body)
		}
		if a.Sender != "System" { // automatic replies
			t.Comments = append(t.Comments, Comment{ID: a.ID.String(), Author: cmp.Or(a.From, a.CreatedBy), Text: a.Body, Time: a.Created})
		}
	}
	return t, nil
}

func (z zammad) Comment(ctx context.Context, id, text string) error {
	return z.API.Do(ctx, http.MethodPost, "/api/v1/ticket_articles", merged(zammadNote(text), Fields{"ticket_id": json.Number(id)}), &Fields{})
}

func (z zammad) SetStatus(ctx context.Context, id string, move Move) error {
	return z.API.Do(ctx, http.MethodPut, "/api/v1/tickets/"+id, merged(move.Fields, Fields{"state": move.Statuses[0]}), &Fields{})
}

func (z zammad) SetPriority(ctx context.Context, id, priority string) error {
	return z.API.Do(ctx, http.MethodPut, "/api/v1/tickets/"+id, Fields{"priority": priority}, &Fields{})
}

func (z zammad) SetTitle(ctx context.Context, id string, d Draft) error {
	return z.API.Do(ctx, http.MethodPut, "/api/v1/tickets/"+id, Fields{"title": subject(d)}, &Fields{})
}
