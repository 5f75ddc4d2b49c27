package preset

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"banyan/server/internal/core/jsonapi"
)

var redminePreset = Preset{
	Product: "Redmine", New: func(c Config) Desk { return redmine{c} }, TokenHeader: "X-Redmine-API-Key",
	Defaults: map[string]string{
		// The default workflow lets only managers go back to New.
		"status_open": "Feedback, New", "status_acknowledged": "In Progress", "status_resolved": "Resolved, Closed", "status_cancelled": "Rejected",
		"priorities": "critical=Urgent, error=High, warning=Normal, debug=Low",
	},
}

type redmine struct{ Config }

type redmineName struct {
	ID     json.Number
	Name   string
	Closed bool `json:"is_closed"`
}

type redmineIssue struct {
	ID       json.Number
	Subject  string
	Status   redmineName
	Assignee redmineName `json:"assigned_to"`
	Journals []struct {
		ID      json.Number
		User    redmineName
		Notes   string
		Private bool      `json:"private_notes"`
		Created time.Time `json:"created_on"`
		Details []redmineName
	}
}

const redminePriorities = "/enumerations/issue_priorities"

func (r redmine) Test(ctx context.Context) error {
	// A wrong key makes the caller anonymous, which is enough to read a public project.
	if err := r.API.Get(ctx, "/users/current.json", &Fields{}); err != nil {
		return err
	}
	if err := r.API.Get(ctx, "/projects/"+url.PathEscape(r.Project)+".json", &Fields{}); err != nil {
		return fmt.Errorf("project %s: %w", r.Project, err)
	}
	return nil
}

// Check cannot read the workflow and the required fields, which Redmine shows only to administrators.
func (r redmine) Check(ctx context.Context, needs Needs, found *Findings) error {
	var lists struct {
		Project    struct{ Trackers []named }
		Statuses   []named `json:"issue_statuses"`
		Priorities []named `json:"issue_priorities"`
	}
	for _, path := range []string{"/projects/" + url.PathEscape(r.Project) + ".json?include=trackers", "/issue_statuses.json", redminePriorities + ".json"} {
		if err := r.API.Get(ctx, path, &lists); err != nil {
			return err
		}
	}

	if r.Type != "" {
		found.oneOf("type", namesOf(lists.Project.Trackers), r.Type)
	}
	for _, need := range needs.Moves {
		found.oneOf(need.Setting, namesOf(lists.Statuses), need.Statuses...)
	}
	found.priorities(namesOf(lists.Priorities), needs)
	found.unchecked("the right to write", "required fields", "transitions")
	return nil
}

func (r redmine) Find(ctx context.Context, reference string) (string, error) {
	issues, err := jsonapi.Pages(func(offset int) ([]redmineIssue, bool, error) {
		var page struct {
			Issues []redmineIssue
			Total  int `json:"total_count"`
		}
		err := r.API.Get(ctx, fmt.Sprintf("/issues.json?subject=~%s&status_id=*&sort=id&limit=%d&offset=%d", reference, pageSize, offset), &page)
		if err == nil && page.Issues == nil {
			err = errIncomplete
		}
		return page.Issues, offset+len(page.Issues) < page.Total, err
	})

	for _, issue := range issues {
		if strings.HasSuffix(issue.Subject, subjectEnd(reference)) {
			return issue.ID.String(), nil
		}
	}
	return "", err
}

func (r redmine) Create(ctx context.Context, d Draft) (id string, err error) {
	text := strings.TrimSpace(redmineBlock(r.Markup, d.Text) + "\n\n" + d.Link)
	issue := merged(r.fieldsFor(d), Fields{"project_id": r.Project, "subject": subject(d), "description": text})
	if r.Type != "" {
		if issue["tracker_id"], err = r.idOf(ctx, "/trackers", r.Type); err != nil {
			return "", err
		}
	}
	if d.Priority != "" {
		if issue["priority_id"], err = r.idOf(ctx, redminePriorities, d.Priority); err != nil {
			return "", err
		}
	}

	var answer struct{ Issue redmineIssue }
	err = r.API.Do(ctx, http.MethodPost, "/issues.json", Fields{"issue": issue}, &answer)
	return created(answer.Issue.ID.String(), err)
}

// idOf returns the ID of the first of some names that a list has.
func (r redmine) idOf(ctx context.Context, list string, names ...string) (json.Number, error) {
	var answer map[string][]redmineName
	if err := r.API.Get(ctx, list+".json", &answer); err != nil {
		return "", err
	}

	for _, name := range names {
		for _, item := range answer[path.Base(list)] {
			if strings.EqualFold(item.Name, name) {
				return item.ID, nil
			}
		}
	}
	return "", fmt.Errorf("the desk's %s have no %s", strings.ReplaceAll(path.Base(list), "_", " "), strings.Join(names, " or "))
}

func (r redmine) Ticket(ctx context.Context, id string) (*Ticket, error) {
	var answer struct{ Issue redmineIssue }
	if err := r.API.Get(ctx, "/issues/"+id+".json?include=journals", &answer); err != nil {
		return nil, err
	}
	issue := answer.Issue
	if issue.Status.Name == "" {
		return nil, errIncomplete
	}

	t := &Ticket{
		Number: id, URL: r.API.URL + "/issues/" + id, Assignee: issue.Assignee.Name,
		Status: issue.Status.Name, Code: issue.Status.Name, Closed: issue.Status.Closed,
	}
	for _, j := range issue.Journals {
		if slices.Contains(j.Details, redmineName{Name: "status_id"}) {
			t.StatusBy = j.User.Name
		}
		if j.Notes != "" && !j.Private {
			t.Comments = append(t.Comments, Comment{ID: j.ID.String(), Author: j.User.Name, Text: j.Notes, Time: j.Created})
		}
	}
	return t, nil
}

func (r redmine) update(ctx context.Context, id string, fields Fields) error {
	return r.API.Do(ctx, http.MethodPut, "/issues/"+id+".json", Fields{"issue": fields}, nil)
}

func (r redmine) Comment(ctx context.Context, id, text string) error {
	return r.update(ctx, id, Fields{"notes": redmineBlock(r.Markup, text)})
}

func (r redmine) SetStatus(ctx context.Context, id string, move Move) error {
	status, err := r.idOf(ctx, "/issue_statuses", move.Statuses...)
	if err != nil {
		return err
	}
	return r.update(ctx, id, merged(move.Fields, Fields{"status_id": status}))
}

func (r redmine) SetPriority(ctx context.Context, id, name string) error {
	priority, err := r.idOf(ctx, redminePriorities, name)
	if err != nil {
		return err
	}
	return r.update(ctx, id, Fields{"priority_id": priority})
}

func (r redmine) SetTitle(ctx context.Context, id string, d Draft) error {
	return r.update(ctx, id, Fields{"subject": subject(d)})
}
