// Package config reads and checks the configuration file of a node, and opens the listeners that it
// names. It does not own settings that are stored in the tree.
package config
