// Package releases has the one table of what differs between releases, and the history of the versions
// that a node has run. Modules ask a Node three things about a row of the table:
//
//   - Keeps: does this node keep the old way?
//   - NewSince: is this new since an upgrade?
//   - AllCan: can every member of the cluster do it?
//
// It does not read old file formats or messages. Their readers stay in their own packages, in files
// whose names begin with "legacy". No other code names a release.
package releases
