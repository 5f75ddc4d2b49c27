package preset

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/jsonapi"
)

var jiraPreset = Preset{
	Product: "Jira", New: func(c Config) Desk { return jira{c} }, TokenHeader: "Authorization", TokenPrefix: "Bearer ",
	Defaults: map[string]string{
		"type":        "Incident",
		"status_open": "Open, Reopened, To Do, Waiting for support", "status_acknowledged": "Work in progress, In Progress",
		"status_resolved": "Resolved, Completed, Done, Closed",
		"priorities":      "critical=Highest, error=High, warning=Medium, debug=Low",
	},
}

// jira uses version 2 of the platform's API, which Cloud and Data Center share.
type jira struct{ Config }

const jiraAPI = "/rest/api/2"

type jiraUser struct{ DisplayName string }

type jiraIssue struct {
	ID, Key string
	Fields  struct {
		Labels   []string
		Assignee jiraUser
		Status   struct {
			Name           string
			StatusCategory struct{ Key string }
		}
	}
}

type jiraComment struct {
	ID, Body, Created string
	Author            jiraUser
	Visibility        Fields // set if only a role or a group may read it
}

func jiraPath(id string) string { return jiraAPI + "/issue/" + url.PathEscape(id) }

func (j jira) Test(ctx context.Context) error {
	if err := j.API.Get(ctx, jiraAPI+"/myself", &Fields{}); err != nil {
		return err
	}
	if err := j.API.Get(ctx, jiraAPI+"/project/"+url.PathEscape(j.Project), &Fields{}); err != nil {
		return fmt.Errorf("project %s: %w", j.Project, err)
	}
	return nil
}

// Find needs only the first result, since a label matches exactly.
func (j jira) Find(ctx context.Context, reference string) (string, error) {
	query := "?fields=labels&jql=" + url.QueryEscape(`labels = "`+reference+`" ORDER BY created ASC`)
	var page struct{ Issues []jiraIssue }
	err := j.API.Get(ctx, jiraAPI+"/search/jql"+query, &page)
	if jsonapi.Failure(err).Status == http.StatusNotFound { // Data Center has only the endpoint that Cloud has removed
		err = j.API.Get(ctx, jiraAPI+"/search"+query, &page)
	}

	switch {
	case err != nil:
		return "", err
	case page.Issues == nil:
		return "", errIncomplete
	case len(page.Issues) == 0:
		return "", nil
	case !slices.Contains(page.Issues[0].Fields.Labels, reference):
		return "", errIncomplete
	}
	return page.Issues[0].ID, nil
}

func (j jira) Create(ctx context.Context, d Draft) (string, error) {
	labels, _ := j.Fields["labels"].([]any)
	fields := merged(j.Fields, Fields{
		"project": Fields{"key": j.Project}, "issuetype": Fields{"name": j.Type}, "labels": append([]any{d.Reference}, labels...),
		"summary": jiraSummary(d), "description": jiraBlock(d.Text),
	})
	if d.Priority != "" {
		fields["priority"] = Fields{"name": d.Priority}
	}

	var issue jiraIssue
	err := j.API.Do(ctx, http.MethodPost, jiraAPI+"/issue", Fields{"fields": fields}, &issue)
	return created(issue.ID, err)
}

func (j jira) Ticket(ctx context.Context, id string) (*Ticket, error) {
	var issue jiraIssue
	if err := j.API.Get(ctx, jiraPath(id)+"?fields=status,assignee", &issue); err != nil {
		return nil, err
	}
	status := issue.Fields.Status
	if status.Name == "" {
		return nil, errIncomplete
	}

	comments, err := jsonapi.Pages(func(offset int) ([]jiraComment, bool, error) {
		var page struct {
			Comments []jiraComment
			Total    int
		}
		err := j.API.Get(ctx, fmt.Sprintf("%s/comment?orderBy=created&maxResults=%d&startAt=%d", jiraPath(id), pageSize, offset), &page)
		return page.Comments, offset+len(page.Comments) < page.Total, err
	})
	if err != nil {
		return nil, err
	}

	t := &Ticket{
		Number: issue.Key, URL: j.API.URL + "/browse/" + url.PathEscape(issue.Key), Assignee: issue.Fields.Assignee.DisplayName,
		Status: status.Name, Code: status.Name, Closed: status.StatusCategory.Key == "done",
	}
	for _, c := range comments {
		if c.Visibility == nil {
			written, _ := time.Parse("2006-01-02T15:04:05Z0700", c.Created) // zero if it is malformed
			t.Comments = append(t.Comments, Comment{ID: c.ID, Author: c.Author.DisplayName, Text: c.Body, Time: written})
		}
	}
	return t, nil
}

// Comment adds an internal comment, which customers do not see.
func (j jira) Comment(ctx context.Context, id, text string) error {
	internal := Fields{"key": "sd.public.comment", "value": Fields{"internal": true}}
	return j.API.Do(ctx, http.MethodPost, jiraPath(id)+"/comment", Fields{"body": jiraBlock(text), "properties": []Fields{internal}}, nil)
}

func (j jira) SetStatus(ctx context.Context, id string, statuses []string, fields Fields) error {
	var offered struct {
		Transitions []struct {
			ID string
			To struct{ Name string }
		}
	}
	path := jiraPath(id) + "/transitions"
	if err := j.API.Get(ctx, path, &offered); err != nil {
		return err
	}

	for _, status := range statuses {
		for _, transition := range offered.Transitions {
			if strings.EqualFold(transition.To.Name, status) {
				return j.API.Do(ctx, http.MethodPost, path, Fields{"transition": Fields{"id": transition.ID}, "fields": merged(fields)}, nil)
			}
		}
	}
	return fmt.Errorf("the workflow has no transition to %s", strings.Join(statuses, " or "))
}

func (j jira) SetPriority(ctx context.Context, id, priority string) error {
	return j.API.Do(ctx, http.MethodPut, jiraPath(id), Fields{"fields": Fields{"priority": Fields{"name": priority}}}, nil)
}

func (j jira) SetTitle(ctx context.Context, id string, d Draft) error {
	return j.API.Do(ctx, http.MethodPut, jiraPath(id), Fields{"fields": Fields{"summary": jiraSummary(d)}}, nil)
}

func jiraSummary(d Draft) string { return controller.Clip(d.Title, 250) }
