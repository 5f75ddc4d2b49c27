package cluster

import (
	"context"
	"slices"
	"strings"

	"banyan/failover"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/store"
)

// The members' host names are a record, so that the API's certificate still has them after a member
// was recovered as a single node.
const (
	recordSpace = releases.VersionSpace
	recordHosts = "hosts"
	maxHosts    = 32
)

// Hosts returns the names and addresses by which clients reach the members, or last did.
func Hosts(ctx context.Context, s *store.Store) ([]string, error) {
	raw, _, err := s.Record(ctx, recordSpace, recordHosts)
	return controller.SplitList(string(raw)), err
}

// storeHosts stores the members' host names. Those of former members are retained up to maxHosts,
// because a client that logged in to one checks the other members' certificates against that name.
func (c *Cluster) storeHosts(ctx context.Context) error {
	stored, err := Hosts(ctx, c.cfg.Store)
	hosts := slices.Clone(stored)
	for _, m := range c.cfg.Term.Members() {
		for _, host := range m.Hosts {
			if !slices.Contains(hosts, host) {
				hosts = append(hosts, host)
			}
		}
	}

	for i := 0; len(hosts) > maxHosts && i < len(hosts); {
		if slices.ContainsFunc(c.cfg.Term.Members(), func(m failover.Member) bool { return slices.Contains(m.Hosts, hosts[i]) }) {
			i++
		} else {
			hosts = slices.Delete(hosts, i, i+1)
		}
	}

	if err == nil && !slices.Equal(hosts, stored) {
		put := store.PutRecord{Space: recordSpace, Key: recordHosts, Value: []byte(strings.Join(hosts, ","))}
		_, err = c.cfg.Commits.Do(ctx, store.Commit{Changes: []store.Change{put}})
	}
	return err
}
