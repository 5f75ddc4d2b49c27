// Package processing enriches events before they are stored: it parses text into fields, looks up
// values in tables, sets the severity, and drops unwanted events.
//
// It owns what a processor does to one event. It keeps no state between events, and does not read
// or store them.
package processing
