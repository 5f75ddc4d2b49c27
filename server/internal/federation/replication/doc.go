// Package replication copies events from providers, and serves events and searches to consumers. It
// does not own the links that carry them.
package replication
