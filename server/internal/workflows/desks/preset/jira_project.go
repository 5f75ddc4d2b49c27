package preset

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"banyan/server/internal/core/jsonapi"
)

// jiraItem is an issue type, a status, or a value of a field.
type jiraItem struct {
	named
	ID, UntranslatedName string
	StatusCategory       struct{ Key Stage }
}

func (i jiraItem) in(names ...string) bool { return Lists(names, i.Name, i.UntranslatedName) }

// reference returns how a request names the item. It prefers the ID, which does not depend on the
// account's language.
func (i jiraItem) reference() Fields {
	if i.ID == "" {
		return Fields{"name": i.Name}
	}
	return Fields{"id": i.ID}
}

// firstOf returns the item that has the earliest of some names.
func firstOf(items []jiraItem, names ...string) (jiraItem, bool) {
	for _, name := range names {
		if at := slices.IndexFunc(items, func(i jiraItem) bool { return i.in(name) }); at >= 0 {
			return items[at], true
		}
	}
	return jiraItem{}, false
}

// jiraField is a field on a screen.
type jiraField struct {
	FieldID, Name             string
	Required, HasDefaultValue bool
	AllowedValues             []named
}

func (j jira) projectPath() string { return jiraAPI + "/project/" + url.PathEscape(j.Project) }

// types returns the project's issue types. It checks the account first, because Jira treats an
// expired token as an anonymous visitor in all other requests.
func (j jira) types(ctx context.Context) ([]jiraItem, error) {
	if err := j.API.Get(ctx, jiraAPI+"/myself", &Fields{}); err != nil {
		return nil, err
	}
	var project struct{ IssueTypes []jiraItem }
	if err := j.API.Get(ctx, j.projectPath(), &project); err != nil {
		return nil, fmt.Errorf("project %s: %w", j.Project, err)
	}
	return project.IssueTypes, nil
}

// issueType returns the configured issue type. It also accepts the prefix that Jira Cloud gives the
// types of a service project.
func (j jira) issueType(ctx context.Context) (jiraItem, error) {
	types, err := j.types(ctx)
	if len(types) == 0 {
		return jiraItem{named: named{j.Type}}, err
	}
	found, has := firstOf(types, j.Type, "[System] "+j.Type)
	if !has {
		return found, fmt.Errorf("type: the desk has no %s, only %s", j.Type, strings.Join(namesOf(types), ", "))
	}
	return found, nil
}

func (j jira) Check(ctx context.Context, needs Needs, found *Findings) error {
	issueType, err := j.issueType(ctx)
	if err != nil {
		return err
	}
	if err := j.checkPermissions(ctx, found); err != nil {
		return err
	}
	if err := j.checkScreen(ctx, issueType, needs, found); err != nil {
		return err
	}

	statuses, err := j.statuses(ctx)
	for _, need := range needs.Moves {
		if len(targetsOf(need.Move, statuses)) == 0 {
			found.oneOf(need.Setting, namesOf(statuses), need.Statuses...)
		}
	}
	found.unchecked("transitions and their fields")
	return err
}

func (j jira) checkPermissions(ctx context.Context, found *Findings) error {
	needed := []string{"CREATE_ISSUES", "EDIT_ISSUES", "ADD_COMMENTS", "TRANSITION_ISSUES"}
	var answer struct {
		Permissions map[string]struct{ HavePermission bool }
	}
	err := j.API.Get(ctx, jiraAPI+"/mypermissions?projectKey="+url.QueryEscape(j.Project)+"&permissions="+strings.Join(needed, ","), &answer)
	if jsonapi.Failure(err).RetryAfter > 0 {
		return err
	}

	for _, name := range needed {
		if permission, listed := answer.Permissions[name]; !listed {
			found.unchecked("the right to write")
		} else if !permission.HavePermission {
			found.problem("the account lacks the permission %s in the project %s", name, j.Project)
		}
	}
	return nil
}

// checkScreen compares what Create sends with the screen for new issues.
func (j jira) checkScreen(ctx context.Context, issueType jiraItem, needs Needs, found *Findings) error {
	screen, err := jsonapi.Pages(func(offset int) ([]jiraField, bool, error) {
		var page struct {
			Fields, Values []jiraField // of Cloud, and of Data Center
			Total          int
		}
		const path = "%s/issue/createmeta/%s/issuetypes/%s?maxResults=%d&startAt=%d"
		err := j.API.Get(ctx, fmt.Sprintf(path, jiraAPI, url.PathEscape(j.Project), url.PathEscape(issueType.ID), pageSize, offset), &page)
		fields := slices.Concat(page.Fields, page.Values)
		return fields, offset+len(fields) < page.Total, err
	})
	if len(screen) == 0 {
		found.unchecked("fields", "priorities")
		return unlessHidden(err)
	}

	hints := map[string]string{"description": "add it"} // by the fields that must be on the screen
	for name := range j.Fields {
		hints[name] = "add it, or remove it from fields"
	}
	if len(needs.Priorities) > 0 {
		hints["priority"] = "add it, or set priorities=none"
	}

	for _, field := range screen {
		supplied := hints[field.FieldID] != "" || slices.Contains([]string{"project", "issuetype", "summary", "labels", "reporter"}, field.FieldID)
		if field.Required && !field.HasDefaultValue && !supplied {
			found.problem("fields: the desk requires %s (%s)", field.FieldID, field.Name)
		}
		if field.FieldID == "priority" {
			found.priorities(namesOf(field.AllowedValues), needs)
		}
		delete(hints, field.FieldID)
	}
	for _, name := range slices.Sorted(maps.Keys(hints)) {
		found.problem("the screen for new issues lacks the field %s (%s)", name, hints[name])
	}
	return nil
}
