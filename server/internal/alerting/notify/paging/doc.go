// Package paging decides what one route sends about each alert, and when, and names the reason.
//
// It has no clock, goroutine or storage. Package notify matches alerts with routes, feeds them to
// the route's Tracker, stores the tracker's records and delivers its messages. ../DESIGN.md has the
// state tables.
package paging
