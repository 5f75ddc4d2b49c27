// Package status answers what is wrong at and below a path. It combines the states of devices and
// links, the quality of values and the active alerts into one status.
//
// It stores nothing and raises no alerts: every answer is computed from the live tree, and counts
// only what the caller may see.
package status
