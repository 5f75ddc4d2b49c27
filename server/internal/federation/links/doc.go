// Package links keeps the running links, exports and mounts equal to their contexts, and carries
// requests over them. It does not own the link protocol (peering), enrolment or event replication.
package links
