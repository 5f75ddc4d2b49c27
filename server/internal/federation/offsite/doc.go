// Package offsite sends encrypted backups of a provider to its consumers, and stores those of
// providers. It does not decrypt them.
package offsite
