package preset

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/jsonapi"
)

var jiraPreset = Preset{
	Product: "Jira", New: func(c Config) Desk { return jira{c, map[string]string{}, new(string)} }, TokenHeader: "Authorization", TokenPrefix: "Bearer ",
	PasswordHint: "the token may have expired; one with scopes works only at https://api.atlassian.com/ex/jira/CLOUD-ID",
	Defaults: map[string]string{
		"type":        "Incident",
		"status_open": "Open, Reopened, To Do, Waiting for support", "status_acknowledged": "Work in progress, In Progress",
		"status_resolved":  "Resolved, Completed, Done, Closed",
		"status_cancelled": "Canceled, Cancelled, Declined, Rejected, Duplicate, Won't Do, Won't Fix, Cannot Reproduce",
		"priorities":       "critical=Highest, error=High, warning=Medium, debug=Low",
	},
}

// jira uses version 2 of the platform's API, which Cloud and Data Center share.
type jira struct {
	Config
	originals map[string]string // the untranslated names of statuses, by ID
	site      *string           // the address of the pages, once a gateway has reported it
}

const jiraAPI = "/rest/api/2"

type jiraUser struct{ DisplayName string }

type jiraIssue struct {
	ID, Key string
	Fields  struct {
		Labels     []string
		Assignee   jiraUser
		Summary    string
		Status     jiraItem
		Resolution named
	}
}

type jiraComment struct {
	ID, Body, Created string
	Author            jiraUser
	Visibility        Fields // set if only a role or a group may read it
}

func jiraPath(id string) string { return jiraAPI + "/issue/" + url.PathEscape(id) }

func (j jira) Test(ctx context.Context) error {
	_, err := j.types(ctx)
	return err
}

var jiraReference = regexp.MustCompile(`^banyan[0-9a-f]{24}$`)

func (i *jiraIssue) labelled() bool {
	return slices.ContainsFunc(i.Fields.Labels, jiraReference.MatchString)
}

// has reports whether an issue carries a reference. The summary counts only if there is no reference
// label: with a label, the summary is just the incident's title, which could imitate a reference.
func (i *jiraIssue) has(reference string) bool {
	return slices.Contains(i.Fields.Labels, reference) || !i.labelled() && strings.HasSuffix(i.Fields.Summary, subjectEnd(reference))
}

func (j jira) Find(ctx context.Context, reference string) (string, error) {
	jql := fmt.Sprintf("labels = %[1]q OR summary ~ %[1]q ORDER BY created ASC", reference)
	query := fmt.Sprintf("?fields=labels,summary&maxResults=%d&jql=%s", pageSize, url.QueryEscape(jql))
	var page struct{ Issues []jiraIssue }
	err := j.API.Get(ctx, jiraAPI+"/search/jql"+query, &page)
	if jsonapi.Failure(err).Status == http.StatusNotFound { // Data Center has only the endpoint that Cloud has removed
		err = j.API.Get(ctx, jiraAPI+"/search"+query, &page)
	}
	if err != nil {
		return "", err
	}

	for _, issue := range page.Issues {
		switch {
		case issue.has(reference):
			return issue.ID, nil
		case issue.Fields.Summary == "":
			return "", errIncomplete
		}
	}
	if page.Issues == nil || len(page.Issues) >= pageSize {
		return "", errIncomplete
	}
	return "", nil
}

func (j jira) Create(ctx context.Context, d Draft) (string, error) {
	issueType, err := j.issueType(ctx)
	if err != nil {
		return "", err
	}
	text := jiraBlock(d.Text)
	if d.Link != "" {
		text += "\n[Open the incident in Banyan|" + d.Link + "]"
	}
	fields := merged(j.fieldsFor(d), Fields{"project": Fields{"key": j.Project}, "issuetype": issueType.reference(), "description": text})
	if d.Priority != "" {
		fields["priority"] = Fields{"name": d.Priority}
	}

	var issue jiraIssue
	post := func(more Fields) error {
		return j.API.Do(ctx, http.MethodPost, jiraAPI+"/issue", Fields{"fields": merged(fields, more)}, &issue)
	}
	labels, _ := fields["labels"].([]any)
	err = post(Fields{"summary": jiraSummary(d), "labels": append([]any{d.Reference}, labels...)})
	if refusal := jsonapi.Failure(err); refusal.Status == http.StatusBadRequest && strings.Contains(refusal.Text, `"labels"`) {
		err = post(Fields{"summary": subject(d)}) // the screen has no labels
	}
	return created(issue.ID, err)
}

func (j jira) Ticket(ctx context.Context, id string) (*Ticket, error) {
	var issue jiraIssue
	if err := j.API.Get(ctx, jiraPath(id)+"?fields=status,assignee,resolution", &issue); err != nil {
		return nil, err
	}
	status := issue.Fields.Status
	if status.Name == "" {
		return nil, errIncomplete
	}
	original, err := j.originalOf(ctx, status)
	if err != nil {
		return nil, err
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
		Number: issue.Key, URL: j.siteURL(ctx) + "/browse/" + url.PathEscape(issue.Key), Assignee: issue.Fields.Assignee.DisplayName,
		Status: status.Name, Code: status.Name, Closed: status.StatusCategory.Key == StageDone,
		Original: original, Resolution: issue.Fields.Resolution.Name,
	}
	for _, c := range comments {
		if c.Visibility == nil {
			written, _ := time.Parse("2006-01-02T15:04:05Z0700", c.Created) // zero if it is malformed
			t.Comments = append(t.Comments, Comment{ID: c.ID, Author: c.Author.DisplayName, Text: c.Body, Time: written})
		}
	}
	return t, nil
}

// siteURL returns the address of Jira's pages. Atlassian's gateway, which a token with scopes needs,
// serves none. A failure to ask it costs only the link, until the ticket is read again.
func (j jira) siteURL(ctx context.Context) string {
	if *j.site == "" && strings.Contains(j.API.URL, "/ex/jira/") {
		var info struct{ BaseURL string }
		if err := j.API.Get(ctx, jiraAPI+"/serverInfo", &info); err == nil && len(info.BaseURL) <= MaxURL {
			*j.site, _ = jsonapi.BaseURL("baseUrl", info.BaseURL) // empty unless it is a web address
		}
	}
	return cmp.Or(*j.site, j.API.URL)
}

// Comment adds an internal comment, which customers do not see.
func (j jira) Comment(ctx context.Context, id, text string) error {
	internal := Fields{"key": "sd.public.comment", "value": Fields{"internal": true}}
	return j.API.Do(ctx, http.MethodPost, jiraPath(id)+"/comment", Fields{"body": jiraBlock(text), "properties": []Fields{internal}}, nil)
}

func (j jira) SetPriority(ctx context.Context, id, priority string) error {
	return j.API.Do(ctx, http.MethodPut, jiraPath(id), Fields{"fields": Fields{"priority": Fields{"name": priority}}}, nil)
}

func (j jira) SetTitle(ctx context.Context, id string, d Draft) error {
	var issue jiraIssue
	if err := j.API.Get(ctx, jiraPath(id)+"?fields=labels", &issue); err != nil {
		return err
	}
	summary := subject(d)
	if issue.labelled() {
		summary = jiraSummary(d)
	}
	return j.API.Do(ctx, http.MethodPut, jiraPath(id), Fields{"fields": Fields{"summary": summary}}, nil)
}

func jiraSummary(d Draft) string { return controller.Clip(d.Title, 250) }
