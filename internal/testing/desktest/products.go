package desktest

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// listed returns an object with an ID and a name for each name. IDs begin at 1.
func listed(names []string) (list []object) {
	for i, name := range names {
		list = append(list, object{"id": i + 1, "name": name})
	}
	return list
}

func (d *Desk) redmine() {
	d.header, d.credential = "X-Redmine-API-Key", Token
	d.Statuses = []string{"New", "In Progress", "Resolved", "Rejected"}
	priorities := []string{"Low", "Normal", "High", "Urgent"}
	named := func(names []string, id string) string { return append([]string{""}, names...)[number(id)] }
	show := func(t *Ticket) object {
		journals := t.comments(func(id int, c Comment) object {
			return object{"id": id, "user": object{"name": c.Author}, "notes": strings.ReplaceAll(c.Text, "\n", "\r\n"), "created_on": commentTime}
		})
		return object{"id": t.ID, "subject": t.Title, "status": object{"name": t.Status}, "assigned_to": object{"name": t.Assignee}, "journals": journals}
	}

	d.constant("/users/current.json", object{})
	d.constant("/projects/"+Project+".json", object{})
	d.constant("/issue_statuses.json", object{"issue_statuses": listed(d.Statuses)})
	d.constant("/enumerations/issue_priorities.json", object{"issue_priorities": listed(priorities)})
	d.handle("GET /issues.json", "search", func(c call) any {
		found := d.search(show, func(t *Ticket) bool { return strings.Contains(t.Title, c.FormValue("subject")[1:]) })
		return object{"issues": page(found, number(c.FormValue("offset")), shortPage), "total_count": len(found)}
	})
	d.handle("POST /issues.json", "create", func(c call) any {
		return object{"issue": show(d.add(&Ticket{
			Title: c.text("issue", "subject"), Text: c.text("issue", "description"),
			Priority: named(priorities, c.text("issue", "priority_id")), Fields: c.body["issue"].(object),
		}))}
	})
	d.handle("GET /issues/{id}", "read", func(c call) any { return object{"issue": show(c.ticket)} })
	d.handle("PUT /issues/{id}", "write", func(c call) any {
		c.ticket.Title = cmp.Or(c.text("issue", "subject"), c.ticket.Title)
		d.change(c.ticket, named(d.Statuses, c.text("issue", "status_id")), named(priorities, c.text("issue", "priority_id")), c.text("issue", "notes"))
		return nil
	})
}

func (d *Desk) serviceNow() {
	const table = "/api/now/table/incident"
	d.header, d.credential = "x-sn-apikey", Token
	d.Statuses = []string{"1", "2", "6", "8", "7"}
	labels := map[string]string{"1": "New", "2": "In Progress", "6": "Resolved", "7": "Closed", "8": "Canceled"}
	field := func(value any, display string) object {
		return object{"value": fmt.Sprint(value), "display_value": display}
	}
	show := func(t *Ticket) object {
		var notes strings.Builder
		for i, c := range slices.Backward(t.Comments) {
			fmt.Fprintf(&notes, "%s - %s (Work notes)\n%s\n\n", commentTime.Add(time.Duration(i)*time.Second).Format(time.DateTime), c.Author, c.Text)
		}
		row := object{
			"sys_id": field(t.ID, ""), "number": field(fmt.Sprintf("INC%07d", t.ID), ""), "correlation_id": field(t.Reference, ""),
			"state": field(t.Status, labels[t.Status]), "assigned_to": field("", t.Assignee), "work_notes": field("", notes.String()),
		}
		for _, name := range d.HideFields {
			delete(row, name)
		}
		return row
	}
	paged := func(c call, all []object) any {
		return object{"result": page(all, number(c.FormValue("sysparm_offset")), number(c.FormValue("sysparm_limit")))}
	}

	choices := []object{{"element": field("close_code", ""), "value": field("Solution provided", "")}}
	for _, state := range d.Statuses {
		choices = append(choices, object{"element": field("state", ""), "value": field(state, "")})
	}
	d.constant("/api/now/table/sys_choice", object{"result": choices})
	d.handle("GET "+table, "search", func(c call) any {
		return paged(c, d.search(show, func(t *Ticket) bool {
			query := c.FormValue("sysparm_query")
			return query == "" || strings.HasPrefix(query, "correlation_id="+t.Reference+"^")
		}))
	})
	d.handle("POST "+table, "create", func(c call) any {
		return object{"result": show(d.add(&Ticket{
			Title: c.text("short_description"), Text: c.text("description"), Reference: c.text("correlation_id"), Priority: c.text("urgency"), Fields: c.body,
		}))}
	})
	d.handle("GET "+table+"/{id}", "read", func(c call) any { return object{"result": show(c.ticket)} })
	d.handle("PATCH "+table+"/{id}", "write", func(c call) any {
		if c.ticket.Status == "7" || c.ticket.Status == "8" {
			return refusal{http.StatusForbidden, "a closed or canceled incident is read-only"}
		}
		if c.text("state") == "6" && c.text("close_code") == "" {
			return refusal{http.StatusForbidden, "a data policy requires close_code"}
		}
		c.ticket.Title = cmp.Or(c.text("short_description"), c.ticket.Title)
		d.change(c.ticket, c.text("state"), c.text("urgency"), c.text("work_notes"))
		return object{"result": show(c.ticket)}
	})
	d.handle("GET /api/now/table/sys_journal_field", "read", func(c call) any {
		t := cmp.Or(d.ticket(strings.TrimPrefix(c.FormValue("sysparm_query"), "element_id=")), &Ticket{})
		if d.HideJournal {
			t = &Ticket{}
		}
		return paged(c, t.comments(func(id int, c Comment) object {
			return object{
				"sys_id": field(id, ""), "element_id": field(t.ID, ""), "value": field(c.Text, ""),
				"sys_created_by": field(c.Author, ""), "sys_created_on": field(commentTime.Format(time.DateTime), "01/01/2000"),
			}
		}))
	})
}

// Merge does what an agent does in Zammad: the articles move to the ticket that remains.
func (d *Desk) Merge(source, into *Ticket) {
	for i, c := range source.Comments {
		if into.movedIDs == nil {
			into.movedIDs = map[int]int{}
		}
		into.Comments = append(into.Comments, c)
		into.movedIDs[len(into.Comments)] = source.articleID(i + 1)
	}
	source.Comments = nil
	source.Status = "merged"
	source.MergedInto = into.ID
}

// articleID is unique among all tickets, and outlasts a merge.
func (t *Ticket) articleID(position int) int { return cmp.Or(t.movedIDs[position], t.ID<<20+position) }

func (d *Desk) zammad() {
	const api = "/api/v1"
	d.header, d.credential = "Authorization", "Token token="+Token
	d.Statuses = []string{"open", "open", "closed", "closed"}
	show := func(t *Ticket) object {
		return object{"id": t.ID, "number": strconv.Itoa(71000 + t.ID), "title": t.Title, "state": t.Status, "owner": cmp.Or(t.Assignee, "-")}
	}

	d.constant(api+"/users/me", object{"id": 3, "groups": object{Project: []string{"full"}}})
	d.constant(api+"/ticket_states", listed([]string{"new", "open", "closed", "merged"}))
	d.constant(api+"/ticket_priorities", listed([]string{"1 low", "2 normal", "3 high"}))
	d.handle("GET "+api+"/links", "read", func(c call) any {
		links := []object{}
		if t := d.ticket(c.FormValue("link_object_value")); t != nil && t.MergedInto != 0 {
			links = append(links, object{"link_type": "parent", "link_object": "Ticket", "link_object_value": t.MergedInto})
		}
		return object{"links": links}
	})
	d.handle("GET "+api+"/tickets/search", "search", func(c call) any {
		found := d.search(show, func(t *Ticket) bool {
			return strings.Contains(fmt.Sprint(t.Title, t.Text, t.Comments), c.FormValue("query"))
		})
		return page(found, (number(c.FormValue("page"))-1)*shortPage, shortPage)
	})
	d.handle("POST "+api+"/tickets", "create", func(c call) any {
		if c.text("group") != Project || c.text("customer_id") == "" {
			return refusal{http.StatusUnprocessableEntity, "group and customer are required"}
		}
		return show(d.add(&Ticket{Title: c.text("title"), Text: c.text("article", "body"), Priority: c.text("priority"), Fields: c.body}))
	})
	d.handle("GET "+api+"/tickets/{id}", "read", func(c call) any { return show(c.ticket) })
	d.handle("PUT "+api+"/tickets/{id}", "write", func(c call) any {
		c.ticket.Title = cmp.Or(c.text("title"), c.ticket.Title)
		d.change(c.ticket, c.text("state"), c.text("priority"), "")
		return show(c.ticket)
	})

	d.handle("GET "+api+"/ticket_articles/by_ticket/{id}", "read", func(c call) any {
		t := c.ticket
		article := func(position int, c Comment) object {
			a := object{"id": t.articleID(position), "from": c.Author, "sender": "Agent", "body": c.Text, "content_type": "text/plain", "created_at": commentTime}
			if c.Author != Account {
				a["content_type"] = "text/html"
				a["body"] = "<div>" + strings.NewReplacer("&", "&amp;", "<", "&lt;", "\n", "<br>").Replace(c.Text) + "</div>"
			}
			return a
		}
		return append([]object{article(0, Comment{Account, c.ticket.Text})}, c.ticket.comments(article)...)
	})
	d.handle("POST "+api+"/ticket_articles", "write", func(c call) any {
		t := d.ticket(c.text("ticket_id"))
		if t == nil || c.text("content_type") != "text/plain" {
			return refusal{http.StatusUnprocessableEntity, "expected a ticket and plain text"}
		}
		d.change(t, "", "", c.text("body"))
		return object{}
	})
}
