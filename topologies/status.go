package topologies

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"banyan/model"
	"banyan/server"
)

// Status is the state of a network.
type Status struct {
	Network string `json:"network"`
	Dir     string `json:"dir"`
	Rows    []Row  `json:"rows"`
}

// Row is the state of one end of a link, or of a node without links.
type Row struct {
	Node string `json:"node"`
	// Member and Leader are set in the rows that a cluster has for its members.
	Member string `json:"member,omitempty"`
	Leader *bool  `json:"leader,omitempty"`
	// PID is 0 when the node does not run.
	PID      int    `json:"pid,omitempty"`
	API      string `json:"api"`            // URL
	Links    string `json:"links"`          // HOST:PORT
	HTTP     string `json:"http,omitempty"` // URL of the plain-HTTP listener
	Password string `json:"password"`
	// Link is "-> PEER" if the node is the provider, and "<- PEER" if it is the consumer.
	Link string `json:"link,omitempty"`
	Peer string `json:"peer,omitempty"`
	// State is the link's state, or "not linked" if it was removed. It is "running" for a node
	// without links, and "stopped" or "not answering" for a node that does not respond.
	State  string        `json:"state"`
	Lag    time.Duration `json:"lag,omitempty"` // nanoseconds
	Detail string        `json:"detail,omitempty"`
	// Since is when the state began, where it is known.
	Since time.Time `json:"since,omitzero"`
}

// States of nodes.
const (
	StateRunning = "running"
	StateStopped = "stopped"
	StateSilent  = "not answering"

	// StateUnlinked marks a link that is in the file but missing at the node.
	StateUnlinked = "not linked"
)

// statusTimeout is the timeout for the nodes to report their state.
const statusTimeout = 3 * time.Second

// Status queries all nodes for their state.
func (n *Network) Status(ctx context.Context) (Status, error) {
	s, err := readState(n.cfg.Dir)
	if err != nil {
		return Status{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	rows := make([][]Row, len(n.topology.Nodes))
	var work sync.WaitGroup
	for i := range n.topology.Nodes {
		name := n.topology.Nodes[i].Name
		entry := s.Nodes[name]
		if entry == nil {
			entry = &nodeState{}
		}
		work.Go(func() { rows[i] = n.rows(ctx, name, entry) })
	}
	work.Wait()
	status := Status{Network: n.topology.Name, Dir: n.cfg.Dir}
	for _, nodeRows := range rows {
		status.Rows = append(status.Rows, nodeRows...)
	}
	return status, nil
}

// rows returns a node's rows: one per cluster member and one per link.
func (n *Network) rows(ctx context.Context, name string, entry *nodeState) []Row {
	base := Row{Node: name, API: "https://" + entry.API, Links: entry.Links, Password: n.passwordFile(name, server.AdminName), State: StateStopped}
	if entry.HTTP != "" {
		base.HTTP = "http://" + entry.HTTP
	}
	var client *Client
	if entry.alive() {
		base.PID, base.Since = entry.PID, entry.Since
	}
	if entry.anyAlive() {
		base.State = StateRunning
		var err error
		if client, err = n.client(ctx, name, entry, server.AdminName); err != nil {
			base.markNotAnswering(err)
		} else {
			defer client.Close()
		}
	}
	rows := n.memberRows(ctx, base, entry)
	for i := range n.topology.Links {
		l := &n.topology.Links[i]
		provider, consumer := n.topology.Ends(l)
		for _, end := range []struct {
			End
			arrow, peer string
		}{{provider, "-> ", l.Consumer}, {consumer, "<- ", l.Provider}} {
			if end.Node != name {
				continue
			}
			row := base
			row.Link, row.Peer = end.arrow+end.peer, end.peer
			if client != nil {
				row.fillLinkState(ctx, client, end.Link)
			}
			rows = append(rows, row)
		}
	}
	if len(rows) == 0 {
		rows = []Row{base}
	}
	return rows
}

// markNotAnswering marks the node as not answering. A timeout needs no further detail.
func (r *Row) markNotAnswering(err error) {
	r.State, r.Since = StateSilent, time.Time{}
	if model.KindOf(err) != model.KindTimeout {
		r.Detail = err.Error()
	}
}

// fillLinkState fills in the state of a link.
func (r *Row) fillLinkState(ctx context.Context, client *Client, link string) {
	info, err := client.describe(ctx, child(linksPath, link))
	switch {
	case model.KindOf(err) == model.KindNotFound: // somebody removed it
		r.State, r.Since = StateUnlinked, time.Time{}
		return
	case err != nil:
		r.markNotAnswering(err)
		return
	}
	r.State = variableOf(info, "state").Text()
	r.Detail = variableOf(info, "detail").Text()
	r.Lag = variableOf(info, "lag").Duration()
	if since := variableOf(info, "since"); !since.IsNone() {
		r.Since = since.Time().Std()
	}
}

// String formats the status as a table.
func (s Status) String() string {
	rows := [][]string{{"NODE", "PID", "API", "LINK", "STATE", "SINCE", "PASSWORD"}}
	for i := range s.Rows {
		r := &s.Rows[i]
		pid, state, since := "-", r.State, "-"
		if r.PID > 0 {
			pid = fmt.Sprint(r.PID)
		}
		switch {
		case r.State == "up":
			state = fmt.Sprintf("up (lag %s)", shortDuration(r.Lag))
		case r.Detail != "":
			state = truncate(state+": "+strings.Map(printable, r.Detail), maxStateWidth)
		}
		if !r.Since.IsZero() {
			since = shortDuration(time.Since(r.Since))
		}
		link := r.Link
		switch {
		case r.Member != "" && *r.Leader:
			link = "(" + r.Member + ", leader)"
		case r.Member != "":
			link = "(" + r.Member + ")"
		case link == "":
			link = "-"
		}
		rows = append(rows, []string{r.Node, pid, r.API, link, state, since, r.Password})
	}
	return table(rows)
}

// maxStateWidth limits the state and its detail in the table. JSON output has the full text.
const maxStateWidth = 60

func truncate(text string, maxWidth int) string {
	if runes := []rune(text); len(runes) > maxWidth {
		return string(runes[:maxWidth-3]) + "..."
	}
	return text
}

// shortDuration formats a duration compactly.
func shortDuration(d time.Duration) string {
	switch {
	case d < time.Millisecond:
		return "0 ms"
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < time.Minute:
		return fmt.Sprintf("%ds", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%dm%02ds", int(d.Minutes()), int(d.Seconds())%60)
	}
	return fmt.Sprintf("%dh%02dm", int(d.Hours()), int(d.Minutes())%60)
}

// printable replaces control characters, so that untrusted text cannot control the terminal.
func printable(c rune) rune {
	if c < ' ' || c >= 0x7f && c < 0xa0 {
		return ' '
	}
	return c
}

// table aligns columns, without trailing spaces.
func table(rows [][]string) string {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], len([]rune(cell)))
		}
	}
	var text strings.Builder
	for _, row := range rows {
		for i, cell := range row {
			text.WriteString(cell)
			if i < len(row)-1 {
				text.WriteString(strings.Repeat(" ", widths[i]-len([]rune(cell))+2))
			}
		}
		text.WriteByte('\n')
	}
	return text.String()
}
