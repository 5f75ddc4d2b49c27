// Package migration brings the settings that any release has stored up to date. It gives stored
// contexts this version's schemas, and pins, drops or moves the settings that steps.go lists. Modules
// therefore have one behaviour, and never ask how old their node is. DESIGN.md gives the reasons.
//
// It does not read old file formats. Their readers stay in their own packages.
package migration
