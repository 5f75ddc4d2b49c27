// Package audit writes, trims and verifies the audit log, and limits the rows that refused requests
// cause. It does not decide which requests are audited; the router does.
package audit
