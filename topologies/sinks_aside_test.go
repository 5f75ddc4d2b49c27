package topologies

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// TestHeavyPostgresSinkSetsAsideAcrossAFailover writes to a user's own tables, as their owner and as
// a role that may only insert.
func TestHeavyPostgresSinkSetsAsideAcrossAFailover(t *testing.T) {
	needs.Time(t)
	p := startPostgres(upClusters(t, `
network: sinks
nodes:
  hq: {members: 3}
`))
	sql := func(format string, arguments ...any) {
		_, err := p.query(fmt.Sprintf(format, arguments...))
		p.must(err)
	}
	add := func(name, table, role string) {
		p.at("hq", "creating a sink", func(client *Client) error {
			return client.create(t.Context(), model.MustPath("/sinks/"+name), "postgres-sink", "", map[string]model.Value{
				"address": model.String("127.0.0.1:" + p.port), "ca": model.String(p.ca), "username": model.String(role), "password": model.String("hush-hush"),
				"database": model.String("postgres"), "table": model.String(table), "where": model.String(`name == "note"`), "every": model.Duration(100 * time.Millisecond),
			})
		})
	}
	p.at("hq", "appending events", func(client *Client) error {
		q := &apiv1.AppendRequest{Path: "/system"}
		for _, message := range []string{"a", "a", "b", "overlong", "no", "c"} {
			q.Events = append(q.Events, &apiv1.Event{Name: "note", Message: message})
		}
		_, err := callAPI(t.Context(), client, client.Events.Append, q)
		return err
	})

	const columns = `seq bigint GENERATED ALWAYS AS IDENTITY, id text, time timestamptz, received timestamptz, node text, path text, source text, name text,
		severity text, message varchar(5) CONSTRAINT polite CHECK (message <> 'no'), fields jsonb, raw bytea, count bigint, first_time timestamptz, last_time timestamptz`
	sql("CREATE ROLE inserter LOGIN PASSWORD 'hush-hush'")
	sql("CREATE TABLE owned (%s, PRIMARY KEY (id)); CREATE UNIQUE INDEX owned_once ON owned (message) INCLUDE (id)", columns)
	sql(`CREATE TABLE parted (%s, UNIQUE (id, time)) PARTITION BY RANGE (time); CREATE TABLE part PARTITION OF parted DEFAULT;
		CREATE UNIQUE INDEX parted_once ON part (lower(message)); GRANT INSERT ON parted TO inserter`, columns)
	roles := map[string]string{"owned": "banyan", "parted": "inserter"}
	const rows = "SELECT string_agg(message, ' ' ORDER BY seq) FROM "
	for table, role := range roles {
		for _, sink := range []string{table, table + "-repeated"} { // a repeat is no refusal
			add(sink, table, role)
			p.sinkShows(sink+":sent", "3")
			p.sinkShows(sink+":set_aside", "3")
		}
		p.answers(rows+table, "a b c")
	}

	p.kill("hq", p.whole("hq"))
	for table := range roles {
		sql("DROP INDEX %[1]s_once; ALTER TABLE %[1]s DROP CONSTRAINT polite, ALTER message TYPE text", table)
		for _, sink := range []string{table, table + "-repeated"} {
			p.at("hq", "sending again", func(client *Client) error {
				_, err := client.call(t.Context(), model.MustPath("/sinks/"+sink), "resend", nil)
				return err
			})
			p.sinkShows(sink+":sent", "6")
			p.sinkShows(sink+":dropped", "0")
		}
		p.answers(rows+table, "a b c a overlong no")
	}
}
