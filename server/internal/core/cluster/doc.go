// Package cluster is the node's side of a failover cluster: the functions of /system that manage the
// members, the alert when one is down, and what other modules need to know about the cluster.
//
// It does not own replication, elections or the connections between members (package failover).
package cluster
