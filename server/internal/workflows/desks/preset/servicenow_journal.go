package preset

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"banyan/server/internal/core/jsonapi"
)

const serviceNowJournal = "sys_journal_field"

// comments returns a ticket's comments and work notes. It prefers the journal table, which has IDs
// and exact times. Most accounts get an error or no rows from that table, so it falls back to the
// ticket's own fields, which have the same entries as text.
func (s serviceNow) comments(ctx context.Context, id string) ([]Comment, error) {
	comments, err := s.journal(ctx, id)
	if unlessHidden(err) != nil || len(comments) > 0 {
		return comments, err
	}

	var answer struct{ Result serviceNowRow }
	if err := s.API.Get(ctx, serviceNowPath(s.Type, id, "sys_id,comments,work_notes"), &answer); err != nil {
		return nil, err
	}
	return append(entriesIn(answer.Result["comments"].Display), entriesIn(answer.Result["work_notes"].Display)...), nil
}

func (s serviceNow) journal(ctx context.Context, id string) (comments []Comment, err error) {
	// Access rules remove rows after paging, so a short page need not be the last.
	offset := 0
	journal, err := jsonapi.Pages(func(int) ([]serviceNowRow, bool, error) {
		query := "element_id=" + id + "^elementINcomments,work_notes^ORDERBYsys_created_on^ORDERBYsys_id"
		rows, err := s.page(ctx, serviceNowJournal, "sys_id,element_id,value,sys_created_by,sys_created_on", query, offset)
		offset += pageSize
		return rows, len(rows) > 0, err
	})

	for _, entry := range journal {
		if entry["element_id"].Value != id {
			return nil, errIncomplete
		}
		written, _ := time.Parse(time.DateTime, entry["sys_created_on"].Value) // zero if it is malformed
		comments = append(comments, Comment{ID: entry["sys_id"].Value, Author: entry["sys_created_by"].Value, Text: entry["value"].Value, Time: written})
	}
	return comments, err
}

// journalHeading is like "2030-01-02 08:00:00 - NAME (Work notes)", in the account's format and language.
var journalHeading = regexp.MustCompile(`(?m)^\d[\w./-]{5,10} \d[\d:.]{3,7}(?: [AP]M)? - (.*) \([^()\n]*\)\r?$`)

// entriesIn splits a journal field, which has the newest entry first. The times are in an unknown zone.
func entriesIn(field string) (comments []Comment) {
	for _, at := range slices.Backward(journalHeading.FindAllStringSubmatchIndex(field, -1)) {
		comments = append(comments, Comment{ID: strings.TrimSpace(field[at[0]:]), Author: field[at[2]:at[3]], Text: strings.TrimSpace(field[at[1]:])})
		field = field[:at[0]]
	}
	if rest := strings.TrimSpace(field); rest != "" {
		comments = append(comments, Comment{ID: rest, Text: rest})
	}
	return comments
}
