package cli

import (
	"context"
	"strconv"
	"strings"

	"banyan/failover"
	"banyan/proto/apiv1"
)

// ClusterStatus is the state of a cluster, as --json shows it.
type ClusterStatus struct {
	Leader    string       `json:"leader"`
	Tolerance int          `json:"tolerance"`
	Members   []MemberJSON `json:"members"`
	Version   string       `json:"version,omitempty"` // of the cluster
	// Problem and Hint say why there is no leader, and what to do.
	Problem string `json:"problem,omitempty"`
	Hint    string `json:"hint,omitempty"`
}

// MemberJSON is one member of a ClusterStatus.
type MemberJSON struct {
	Member  string `json:"member"`
	Role    string `json:"role"`
	Voter   bool   `json:"voter"`
	Up      bool   `json:"up"`
	Behind  uint64 `json:"behind"`
	Version string `json:"version"`
	Address string `json:"address"`
	API     string `json:"api"`
	Links   string `json:"links"`
	State   string `json:"state"`
	Problem string `json:"problem,omitempty"`
	Hint    string `json:"hint,omitempty"`
	// These are empty with --dir.
	HistoryBehind string `json:"history_behind,omitempty"`
	HistoryState  string `json:"history_state,omitempty"`
	// Unreachable are the running members that this one cannot connect to.
	Unreachable []string `json:"unreachable,omitempty"`
}

// History says how much history the member lacks, or else why that is not known.
func (m *MemberJSON) History() string {
	if m.HistoryState == "copying" {
		return m.HistoryBehind
	}
	return m.HistoryState
}

// Add appends a member, and records it if it is the leader.
func (s *ClusterStatus) Add(m MemberJSON) {
	if m.State == "" { // from an older leader
		m.State = map[bool]string{true: failover.StateUp, false: failover.StateDown}[m.Up]
	}
	s.Members = append(s.Members, m)
	if m.Role == failover.RoleLeader {
		s.Leader = m.Member
	}
}

// Addresses returns the members' API addresses.
func (s *ClusterStatus) Addresses() (all []string) {
	for _, m := range s.Members {
		all = append(all, m.API)
	}
	return all
}

// ClusterStatus fetches the state of the cluster.
func (client *Client) ClusterStatus(ctx context.Context) (*ClusterStatus, error) {
	answer, err := client.System(ctx, "cluster_status", nil)
	if err != nil {
		return nil, err
	}
	status := &ClusterStatus{}
	rows := TableOf(answer, "members")
	status.Tolerance, _ = strconv.Atoi(Result(answer, "tolerance"))
	status.Version = Result(answer, "version")
	for i := range rows.Rows {
		cell := func(name string) string { return rows.Cell(i, name) }
		behind, _ := strconv.ParseUint(cell("behind"), 10, 64)
		status.Add(MemberJSON{
			cell("member"), cell("role"), cell("voter") == "true", cell("up") == "true", behind, cell("version"), cell("address"), cell("api"), cell("links"),
			cell("state"), cell("problem"), cell("hint"), cell("history_behind"), cell("history_state"),
			strings.FieldsFunc(cell("unreachable"), func(r rune) bool { return r == ',' }),
		})
	}
	return status, nil
}

// MemberAddresses returns the API addresses of the cluster's members. It returns none for a single
// node, an older one, or a user who may not see /system. It reads a variable first, because a refused
// call would be audited.
func (client *Client) MemberAddresses(ctx context.Context) []string {
	if _, err := client.Trees.Get(client.Prove(ctx), &apiv1.GetRequest{Address: "/system:cluster_problem"}); err != nil {
		return nil
	}
	status, err := client.ClusterStatus(ctx)
	if err != nil {
		return nil
	}
	return status.Addresses()
}
