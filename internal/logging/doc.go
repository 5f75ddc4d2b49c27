// Package logging provides a logger whose format and levels, overall and per component, can change
// at run time.
//
// It owns filtering and formatting, but not the messages: callers log through hclog, with constant
// messages and key/value pairs.
package logging
