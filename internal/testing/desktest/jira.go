package desktest

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// Jira is how the project of a Jira mock is set up.
type Jira struct {
	Type            string
	Screen          []string      // the fields of a new issue
	Required        []string      // those of Screen that must be set
	Flow            map[int][]int // the transitions, by index in Desk.Statuses
	NeedsResolution bool          // an issue cannot be completed without a resolution
	Denied          string        // a permission that the account lacks
	Expired         bool          // the token has expired
}

const jiraAPI = "/rest/api/2"

// jiraStatuses are the untranslated names. Changing Desk.Statuses translates them.
var jiraStatuses = []string{"Open", "Work in progress", "Completed", "Canceled", "Closed"}

// anonymousAnswer is what Jira answers to a token that has expired.
func anonymousAnswer(r *http.Request, operation string) any {
	switch {
	case strings.HasSuffix(r.URL.Path, "/myself"):
		return refusal{http.StatusUnauthorized, "sign in"}
	case operation == "search":
		return object{"issues": []object{}}
	}
	return refusal{http.StatusNotFound, "it does not exist, or you may not see it"}
}

func (d *Desk) jiraStatus(i int) object {
	category := []string{"new", "indeterminate", "done"}[min(i, 2)]
	return object{"id": strconv.Itoa(i), "name": d.Statuses[i], "statusCategory": object{"key": category}}
}

func (d *Desk) jiraProject(cloud bool) {
	d.Statuses = slices.Clone(jiraStatuses)
	d.Jira = Jira{
		Type: "Incident", Screen: strings.Fields("project issuetype summary description labels priority category"),
		Flow: map[int][]int{0: {1, 2, 3}, 1: {0, 2, 3}, 2: {0, 1, 4}, 3: {4}},
	}
	list := "values"
	if cloud {
		d.Jira.Type = "[System] Incident"
		list = "fields"
	}

	d.constant(jiraAPI+"/myself", object{})
	d.handle("GET "+jiraAPI+"/project/"+Project, "other", func(call) any {
		return object{"issueTypes": []object{{"id": "1", "name": "Task"}, {"id": "2", "name": d.Jira.Type}}}
	})
	d.handle("GET "+jiraAPI+"/project/"+Project+"/statuses", "other", func(call) any {
		var statuses []object
		for i := range d.Statuses {
			statuses = append(statuses, d.jiraStatus(i))
			if cloud {
				statuses[i]["untranslatedName"] = jiraStatuses[i]
			}
		}
		return []object{{"id": "2", "statuses": statuses}}
	})
	d.handle("GET "+jiraAPI+"/mypermissions", "other", func(c call) any {
		permissions := object{}
		for name := range strings.SplitSeq(c.FormValue("permissions"), ",") {
			permissions[name] = object{"havePermission": name != d.Jira.Denied}
		}
		return object{"permissions": permissions}
	})
	d.handle("GET "+jiraAPI+"/issue/createmeta/"+Project+"/issuetypes/2", "other", func(c call) any {
		var fields []object
		for i, name := range d.Jira.Screen {
			fields = append(fields, object{"fieldId": name, "name": name, "required": slices.Contains(d.Jira.Required, name)})
			if name == "priority" {
				fields[i]["allowedValues"] = listed([]string{"Highest", "High", "Medium", "Low"})
			}
		}
		return object{list: page(fields, number(c.FormValue("startAt")), shortPage), "total": len(fields)}
	})
}

// errorsIn returns what is wrong with a new issue, by field.
func (j *Jira) errorsIn(c call) object {
	wrong := object{}
	for name := range c.body["fields"].(object) {
		if !slices.Contains(j.Screen, name) {
			wrong[name] = "it is not on the screen"
		}
	}
	for _, name := range j.Required {
		if c.text("fields", name) == "" {
			wrong[name] = "it is required"
		}
	}
	knownType := c.text("fields", "issuetype", "id") == "2" || c.text("fields", "issuetype", "name") == j.Type
	if c.text("fields", "project", "key") != Project || !knownType {
		wrong["issuetype"] = "the project has no such type"
	}
	return wrong
}

func (d *Desk) jira(search string) {
	d.header, d.credential = "Authorization", "Bearer "+Token
	d.jiraProject(search == "/search/jql")
	d.jiraWorkflow()
	show := func(t *Ticket) object {
		fields := object{
			"labels": strings.Fields(t.Reference), "summary": t.Title, "assignee": nil,
			"status": d.jiraStatus(slices.Index(d.Statuses, t.Status)), "resolution": object{"name": t.Resolution},
		}
		if t.Assignee != "" {
			fields["assignee"] = object{"displayName": t.Assignee}
		}
		return object{"id": strconv.Itoa(t.ID), "key": fmt.Sprint("OPS-", t.ID), "fields": fields}
	}

	d.handle("GET "+jiraAPI+search, "search", func(c call) any {
		return object{"issues": d.search(show, func(t *Ticket) bool {
			jql := c.FormValue("jql")
			word := strings.Split(jql, `"`)[1]
			return t.Reference == word || strings.Contains(jql, "summary ~") && strings.Contains(t.Title, word)
		})}
	})
	d.handle("POST "+jiraAPI+"/issue", "create", func(c call) any {
		if wrong := d.Jira.errorsIn(c); len(wrong) > 0 {
			return refusal{http.StatusBadRequest, wrong}
		}
		return show(d.add(&Ticket{
			Title: c.text("fields", "summary"), Text: c.text("fields", "description"), Reference: strings.Trim(c.text("fields", "labels"), "[]"),
			Priority: c.text("fields", "priority", "name"), Fields: c.body["fields"].(object),
		}))
	})
	d.handle("GET "+jiraAPI+"/issue/{id}", "read", func(c call) any { return show(c.ticket) })
	d.handle("PUT "+jiraAPI+"/issue/{id}", "write", func(c call) any {
		c.ticket.Title = cmp.Or(c.text("fields", "summary"), c.ticket.Title)
		d.change(c.ticket, "", c.text("fields", "priority", "name"), "")
		return nil
	})

	d.handle("GET "+jiraAPI+"/issue/{id}/comment", "read", func(c call) any {
		all := c.ticket.comments(func(id int, c Comment) object {
			return object{"id": strconv.Itoa(id), "author": object{"displayName": c.Author}, "body": c.Text, "created": commentTime.Format("2006-01-02T15:04:05.000-0700")}
		})
		return object{"comments": page(all, number(c.FormValue("startAt")), shortPage), "total": len(all)}
	})
	d.handle("POST "+jiraAPI+"/issue/{id}/comment", "write", func(c call) any {
		d.change(c.ticket, "", "", c.text("body"))
		return object{}
	})
}

func (d *Desk) jiraWorkflow() {
	const completed = 2
	onward := func(t *Ticket) []int { return d.Jira.Flow[slices.Index(d.Statuses, t.Status)] }
	d.handle("GET "+jiraAPI+"/issue/{id}/transitions", "read", func(c call) any {
		offered := []object{}
		for _, to := range onward(c.ticket) {
			resolution := object{"required": to == completed && d.Jira.NeedsResolution, "allowedValues": listed([]string{"Duplicate", "Done"})}
			offered = append(offered, object{"id": strconv.Itoa(to), "to": d.jiraStatus(to), "fields": object{"resolution": resolution}})
		}
		return object{"transitions": offered}
	})
	d.handle("POST "+jiraAPI+"/issue/{id}/transitions", "write", func(c call) any {
		to := number(c.text("transition", "id"))
		resolution := c.text("fields", "resolution", "name")
		switch {
		case !slices.Contains(onward(c.ticket), to):
			return refusal{http.StatusBadRequest, "no such transition"}
		case to == completed && d.Jira.NeedsResolution && resolution == "":
			return refusal{http.StatusBadRequest, object{"resolution": "it is required"}}
		}
		c.ticket.Resolution = resolution
		d.change(c.ticket, d.Statuses[to], "", "")
		return nil
	})
}
