// Package enrolment creates links by invitation and join, and hands a stored backup to a node that
// is being recovered. It does not run links.
package enrolment
