package topologies

import (
	"fmt"
	"slices"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// TestHeavyClusterKeepsIncidents repeats each note after killing the leader that confirmed it.
func TestHeavyClusterKeepsIncidents(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, "network: incidents\nnodes: {hq: {members: 3}}")
	c.create("hq", "/devices/pump", "simulator", nil)
	c.create("hq", "/alerts/wet", "alert", map[string]model.Value{"watch": model.String("/devices/*:setpoint"), "when": model.String("true")})
	c.create("hq", "/incident-policies/all", "incident-policy", map[string]model.Value{"definitions": model.String("/alerts/wet")})

	var id string
	note := func(text string) {
		c.at("hq", "a note on the only incident", func(client *Client) error {
			page, err := incidentsOf(client).ListIncidents(t.Context(), &apiv1.ListIncidentsRequest{State: "all"})
			if page.GetTotal() != 1 {
				return fmt.Errorf("there are %d: %w", page.GetTotal(), err)
			}
			id = page.GetIncidents()[0].GetId()
			_, err = incidentsOf(client).ActOnIncident(t.Context(), &apiv1.ActOnIncidentRequest{Id: id, Action: "note", Text: text, Nonce: text})
			return err
		})
	}
	want := []string{"one", "two", "three"}
	for _, text := range want {
		leader := c.whole("hq")
		note(text)
		c.kill("hq", leader)
		c.at("hq", "the confirmed notes", func(client *Client) error { return hasNotes(t, client, id, want[:slices.Index(want, text)+1]) })
		note(text)
	}
	c.at("hq", "each note once", func(client *Client) error { return hasNotes(t, client, id, want) })
}

func hasNotes(t *testing.T, client *Client, id string, want []string) error {
	found, err := incidentsOf(client).GetIncident(t.Context(), &apiv1.GetIncidentRequest{Id: id})
	var got []string
	for _, e := range found.GetTimeline() {
		if e.GetKind() == "note" {
			got = append(got, e.GetText())
		}
	}
	if err == nil && !slices.Equal(got, want) {
		t.Errorf("the notes are %q, want %q", got, want)
	}
	return err
}
