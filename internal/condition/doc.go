// Package condition evaluates filter expressions on events:
//
//	severity >= warning && source.startsWith("core-") && fields.ifIndex == 3
//
// Expressions are in CEL, the Common Expression Language, which is type-checked when parsed and
// always terminates. The package owns the variables that an expression can use, and its cost limit.
// It does not read events or check access: the caller passes in only what the user may see.
package condition
