package preset

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/jsonapi"
)

var serviceNowPreset = Preset{
	Product: "ServiceNow", New: func(c Config) Desk { return serviceNow{c} }, TokenHeader: "X-Sn-Apikey",
	Defaults: map[string]string{
		"type":        "incident",
		"status_open": "1", "status_acknowledged": "2, 3", "status_resolved": "6, 7, 8",
		"priorities":     "critical=1, error=2, debug=3",
		"resolve_fields": `{"close_code": "Solution provided", "close_notes": "Resolved in Banyan."}`,
	},
}

// serviceNow uses the Table API. Type is the table.
type serviceNow struct{ Config }

// serviceNowRow is a record with sysparm_display_value=all. Its values do not depend on the
// account's language or time zone.
type serviceNowRow map[string]struct {
	Value   string
	Display string `json:"display_value"`
}

const serviceNowJournal = "sys_journal_field"

func serviceNowPath(table, id, fields string) string {
	path := "/api/now/table/" + url.PathEscape(table)
	if id != "" {
		path += "/" + url.PathEscape(id)
	}
	return path + "?sysparm_display_value=all&sysparm_fields=" + fields
}

func (s serviceNow) page(ctx context.Context, table, fields, query string, offset int) ([]serviceNowRow, error) {
	var page struct{ Result []serviceNowRow }
	selection := fmt.Sprintf("&sysparm_query=%s&sysparm_limit=%d&sysparm_offset=%d", url.QueryEscape(query), pageSize, offset)
	err := s.API.Get(ctx, serviceNowPath(table, "", fields)+selection, &page)
	if err == nil && page.Result == nil {
		err = errIncomplete
	}
	if err != nil {
		return nil, fmt.Errorf("table %s: %w", table, err)
	}
	return page.Result, nil
}

func (s serviceNow) Test(ctx context.Context) error {
	if _, err := s.Find(ctx, "banyan0"); err != nil {
		return err
	}
	_, err := s.page(ctx, serviceNowJournal, "sys_id", "element_id=0", 0)
	return err
}

func (s serviceNow) Find(ctx context.Context, reference string) (string, error) {
	rows, err := s.page(ctx, s.Type, "sys_id,correlation_id", "correlation_id="+reference+"^ORDERBYsys_created_on", 0)
	if len(rows) == 0 {
		return "", err
	}

	// ServiceNow drops a condition that it cannot evaluate, and then returns every record.
	if rows[0]["correlation_id"].Value != reference {
		return "", fmt.Errorf("table %s cannot be searched by correlation_id", s.Type)
	}
	return rows[0]["sys_id"].Value, nil
}

func (s serviceNow) Create(ctx context.Context, d Draft) (string, error) {
	fields := merged(s.Fields, Fields{
		"correlation_id": d.Reference, "correlation_display": "Banyan",
		"short_description": serviceNowSubject(d), "description": defuse(serviceNowActive, d.Text),
	})
	if s.Project != "" {
		fields["assignment_group"] = s.Project
	}
	if d.Priority != "" {
		fields = merged(fields, serviceNowPriority(d.Priority))
	}

	var answer struct{ Result serviceNowRow }
	err := s.API.Do(ctx, http.MethodPost, serviceNowPath(s.Type, "", "sys_id"), fields, &answer)
	return created(answer.Result["sys_id"].Value, err)
}

// serviceNowPriority has the two fields from which ServiceNow computes the priority.
func serviceNowPriority(level string) Fields { return Fields{"urgency": level, "impact": level} }

func (s serviceNow) Ticket(ctx context.Context, id string) (*Ticket, error) {
	var answer struct{ Result serviceNowRow }
	if err := s.API.Get(ctx, serviceNowPath(s.Type, id, "number,state,assigned_to"), &answer); err != nil {
		return nil, err
	}
	row := answer.Result
	if row["state"].Value == "" {
		return nil, errIncomplete
	}

	// Access rules remove rows after paging, so a short page need not be the last.
	offset := 0
	journal, err := jsonapi.Pages(func(int) ([]serviceNowRow, bool, error) {
		query := "element_id=" + id + "^elementINcomments,work_notes^ORDERBYsys_created_on^ORDERBYsys_id"
		rows, err := s.page(ctx, serviceNowJournal, "sys_id,element_id,value,sys_created_by,sys_created_on", query, offset)
		offset += pageSize
		return rows, len(rows) > 0, err
	})
	if err != nil {
		return nil, err
	}

	t := &Ticket{
		Number: row["number"].Value, URL: s.API.URL + "/" + url.PathEscape(s.Type) + ".do?sys_id=" + url.QueryEscape(id),
		Status: row["state"].Display, Code: row["state"].Value, Assignee: row["assigned_to"].Display,
	}
	for _, entry := range journal {
		if entry["element_id"].Value != id {
			return nil, errIncomplete
		}
		written, _ := time.Parse(time.DateTime, entry["sys_created_on"].Value) // zero if it is malformed
		t.Comments = append(t.Comments, Comment{ID: entry["sys_id"].Value, Author: entry["sys_created_by"].Value, Text: entry["value"].Value, Time: written})
	}
	return t, nil
}

func (s serviceNow) update(ctx context.Context, id string, fields Fields) error {
	return s.API.Do(ctx, http.MethodPatch, serviceNowPath(s.Type, id, "sys_id"), fields, &Fields{})
}

func (s serviceNow) Comment(ctx context.Context, id, text string) error {
	return s.update(ctx, id, Fields{"work_notes": defuse(serviceNowActive, text)})
}

func (s serviceNow) SetStatus(ctx context.Context, id string, statuses []string, fields Fields) error {
	return s.update(ctx, id, merged(fields, Fields{"state": statuses[0]}))
}

func (s serviceNow) SetPriority(ctx context.Context, id, priority string) error {
	return s.update(ctx, id, serviceNowPriority(priority))
}

func (s serviceNow) SetTitle(ctx context.Context, id string, d Draft) error {
	return s.update(ctx, id, Fields{"short_description": serviceNowSubject(d)})
}

func serviceNowSubject(d Draft) string {
	return controller.Clip(defuse(serviceNowActive, d.Title), 155)
}
