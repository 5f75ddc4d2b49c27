package preset

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"banyan/server/internal/core/controller"
)

var serviceNowPreset = Preset{
	Product: "ServiceNow", New: func(c Config) Desk { return serviceNow{c} }, TokenHeader: "X-Sn-Apikey",
	PasswordHint: "besides the right password, the account needs the role snc_basic_auth_api_access",
	Defaults: map[string]string{
		"type":        "incident",
		"status_open": "1", "status_acknowledged": "2, 3", "status_resolved": "6, 7", "status_cancelled": "8",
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
	_, err := s.Find(ctx, "banyan0")
	return err
}

func (s serviceNow) Check(ctx context.Context, needs Needs, found *Findings) error {
	rows, err := s.page(ctx, "sys_choice", "element,value", "name="+s.Type+"^elementINstate,close_code,urgency^language=en^inactive=false", 0)
	if unlessHidden(err) != nil {
		return err
	}
	choices := map[string][]string{}
	for _, row := range rows {
		choices[row["element"].Value] = append(choices[row["element"].Value], row["value"].Value)
	}

	for _, need := range needs.Moves {
		found.oneOf(need.Setting, choices["state"], need.Statuses[0])
		if code, set := need.Fields["close_code"].(string); set {
			found.oneOf("close_code in resolve_fields", choices["close_code"], code)
		}
	}
	found.priorities(choices["urgency"], needs)
	found.unchecked("the right to write", "required fields")
	if s.Project != "" {
		found.unchecked("the assignment group")
	}
	return s.checkReadable(ctx, found)
}

// checkReadable reads an arbitrary ticket to check the account's rights, since access rules omit
// fields and rows without an error.
func (s serviceNow) checkReadable(ctx context.Context, found *Findings) error {
	var sample struct{ Result []serviceNowRow }
	if err := s.API.Get(ctx, serviceNowPath(s.Type, "", "sys_id,number,state,correlation_id,work_notes")+"&sysparm_limit=1", &sample); err != nil {
		return err
	}
	if len(sample.Result) == 0 {
		found.unchecked("the right to read tickets and work notes, since the account sees no ticket")
		return nil
	}

	journal, err := s.page(ctx, serviceNowJournal, "sys_id", "name="+s.Type+"^element=work_notes", 0)
	if unlessHidden(err) != nil {
		return err
	}
	needed := []string{"number", "state", "correlation_id"}
	if len(journal) == 0 {
		needed = append(needed, "work_notes")
	}
	for _, field := range needed {
		if _, readable := sample.Result[0][field]; !readable {
			found.problem("the account may not read the field %s of the table %s", field, s.Type)
		}
	}
	return nil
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
	fields := merged(s.fieldsFor(d), Fields{
		"correlation_id": d.Reference, "correlation_display": "Banyan",
		"short_description": serviceNowSubject(d), "description": neutralize(serviceNowMarkup, d.Text),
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
	if err := s.API.Get(ctx, serviceNowPath(s.Type, id, "number,state,active,assigned_to"), &answer); err != nil {
		return nil, err
	}
	row := answer.Result
	if row["state"].Value == "" {
		return nil, errIncomplete
	}

	comments, err := s.comments(ctx, id)
	if err != nil {
		return nil, err
	}

	code := row["state"].Value
	closedOrCanceled := s.Type == "incident" && (code == "7" || code == "8")
	final := closedOrCanceled || s.Type != "incident" && row["active"].Value == "false"
	return &Ticket{
		Number: row["number"].Value, URL: s.API.URL + "/" + url.PathEscape(s.Type) + ".do?sys_id=" + url.QueryEscape(id),
		Status: row["state"].Display, Code: code, Closed: final, Final: final, Assignee: row["assigned_to"].Display, Comments: comments,
	}, nil
}

func (s serviceNow) update(ctx context.Context, id string, fields Fields) error {
	return s.API.Do(ctx, http.MethodPatch, serviceNowPath(s.Type, id, "sys_id"), fields, &Fields{})
}

func (s serviceNow) Comment(ctx context.Context, id, text string) error {
	return s.update(ctx, id, Fields{"work_notes": neutralize(serviceNowMarkup, text)})
}

func (s serviceNow) SetStatus(ctx context.Context, id string, move Move) error {
	return s.update(ctx, id, merged(move.Fields, Fields{"state": move.Statuses[0]}))
}

func (s serviceNow) SetPriority(ctx context.Context, id, priority string) error {
	return s.update(ctx, id, serviceNowPriority(priority))
}

func (s serviceNow) SetTitle(ctx context.Context, id string, d Draft) error {
	return s.update(ctx, id, Fields{"short_description": serviceNowSubject(d)})
}

func serviceNowSubject(d Draft) string {
	return controller.Clip(neutralize(serviceNowMarkup, d.Title), 155)
}
