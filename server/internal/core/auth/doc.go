// Package auth owns users, roles, passwords, sessions, tokens and rate limits, and builds the
// authorizer from them. It does not make decisions; package access does.
package auth
