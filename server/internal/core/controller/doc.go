// Package controller is the contract between a node and its modules: Module, Env, the kinds of
// contexts with their controllers, and Commits, the one write path. It does not know any module.
package controller
