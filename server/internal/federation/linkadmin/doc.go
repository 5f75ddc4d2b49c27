// Package linkadmin joins links, replication, offsite backups and enrolment into one module, with
// the kinds link, export and mount and the diagnosis of a link. It does not own the link protocol.
package linkadmin
