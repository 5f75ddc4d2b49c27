// Package backups makes backups on a schedule and on request. It does not own their format (backup)
// or their transfer to consumers (offsite).
package backups
