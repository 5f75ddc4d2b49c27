// Package settingsfile handles settings files: it parses a file, plans the edits that make a node match
// it, and exports a node's settings as a file.
//
// It owns the file format: contexts with kind, label and settings, templates with lists and CSV
// files, and references to secrets. Every problem is reported with file, line, column and a hint.
// It is pure: it takes text, a node's kinds and its contexts, and returns edits. It does not
// contact nodes or check rights, and sees only the secrets that it is given.
//
// # Guarantees
//
// If two nodes have the same kinds, applying the first one's export to the second makes them equal
// in everything that a file can express. A plan for a node that already matches the file has no
// edits. No text from this package, including errors and diffs, contains a secret's value.
package settingsfile
