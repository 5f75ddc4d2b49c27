package server

import (
	"fmt"
	"slices"
	"strings"

	"banyan/model"
)

// A family is a group of related kinds. A generated page describes the rows that they have in common
// once, in a section of the family. Each kind's section names those rows and links to it.
type family struct {
	title string
	kinds []string
	only  []string // the names of the rows to share; empty for all
	rows  []string // set by shareRows
}

var (
	channelFamily = family{title: "channels", kinds: []string{"alertmanager", "email", "heartbeat", "webhook", "xmpp"}}
	sinkFamily    = family{title: "sinks", kinds: []string{"kafka-sink", "nats-sink", "parquet-sink", "postgres-sink"}}
	streamFamily  = family{title: "stream consumers", kinds: []string{"kafka", "nats"}}
	reportFamily  = family{
		title: "reports",
		kinds: []string{"alert-report", "availability-report", "consumption-report", "query-report", "table", "usage-report"},
	}

	entryFamilies = []family{
		{title: "certificate checks", kinds: []string{"dns", "http", "tcp"}},
		channelFamily,
		{title: "copies of history", kinds: []string{"history-copy", "remote-write"}},
		reportFamily,
		sinkFamily,
		streamFamily,
	}
	deviceSettingFamilies = []family{
		{title: "programs", kinds: []string{"exec", "nagios"}},
		streamFamily,
		{
			title: "TLS clients",
			kinds: []string{"amqp", "coap", "dns", "http", "mqtt", "prometheus", "sql", "tcp", "zabbix"},
			only:  []string{"ca", "client_certificate", "client_key", "insecure_skip_verify", "legacy_tls", "server_name"},
		},
	}
	otherSettingFamilies = []family{channelFamily, reportFamily, sinkFamily}
)

// shareRows returns the families with their common rows. It skips the rows that are described elsewhere.
func shareRows(families []family, kinds []*model.Schema, rowsOf func(*model.Schema) []string, elsewhere []string) []family {
	families = slices.Clone(families)
	for i, f := range families {
		var rows []string
		for _, s := range kinds {
			if slices.Contains(f.kinds, s.Kind) {
				rows = append(rows, withoutRows(rowsOf(s), elsewhere)...)
			}
		}
		if len(f.only) > 0 {
			rows = slices.DeleteFunc(rows, func(row string) bool { return !slices.Contains(f.only, rowName(row)) })
		}
		families[i].rows = repeatedRows(rows)
	}
	return families
}

// repeatedRows returns the rows that occur more than once. Of several with one name it takes the most
// frequent, so that a name identifies a shared row.
func repeatedRows(rows []string) (repeated []string) {
	count, mostFrequent := map[string]int{}, map[string]string{}
	for _, row := range rows {
		count[row]++
		if name := rowName(row); count[row] > count[mostFrequent[name]] {
			mostFrequent[name] = row
		}
	}

	for _, row := range rows {
		isShared := count[row] > 1 && mostFrequent[rowName(row)] == row
		if isShared && !slices.Contains(repeated, row) {
			repeated = append(repeated, row)
		}
	}
	return repeated
}

func (f family) introduction() string {
	return fmt.Sprintf("\n## Shared by %s\n\nThe sections of `%s` say which of these each has.\n", f.title, strings.Join(f.kinds, "`, `"))
}

// linkedTable returns the table of a kind's own rows, followed by the names of those that it shares
// with a family. The noun says what a row is, such as "setting".
func linkedTable(kind, noun, columns string, rows []string, families []family) string {
	var links strings.Builder
	for _, f := range families {
		if !slices.Contains(f.kinds, kind) {
			continue
		}

		var names []string
		for _, row := range rows {
			if slices.Contains(f.rows, row) {
				names = append(names, strings.Fields(row)[1]) // the first cell, which may be bold
			}
		}
		if len(names) > 0 {
			anchor := "shared-by-" + strings.ToLower(strings.ReplaceAll(f.title, " ", "-"))
			fmt.Fprintf(&links, "\nIt has these [shared %ss](#%s): %s.\n", noun, anchor, strings.Join(names, ", "))
			rows = withoutRows(rows, f.rows)
		}
	}
	return markdownTable(columns, rows) + links.String()
}
