// Package yamlfile reads YAML files that users write: topologies, device profiles and settings.
//
// It reports all problems, not just the first, each with file, line, column and a hint. It also
// limits file size and alias expansion. It does not interpret the content; its callers do.
package yamlfile
