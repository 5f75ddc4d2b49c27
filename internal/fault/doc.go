// Package fault names the bugs that can be injected into a build on purpose, to prove that a test
// catches each of them.
//
// Without the build tag "faults", Planted is always false. The compiler removes the call together
// with the branch behind it, so an ordinary build contains no injected bug. With the tag, the
// environment variable BANYAN_FAULT names the one bug that is active. An undeclared name stops the
// program, because a misspelt bug would pass every test and prove nothing.
//
// The tag enables two more variables. BANYAN_FAULT_CLOCK names a file with an offset for the
// program's clock (see Now). BANYAN_FAULT_HEAR names a directory in which all link traffic is
// captured in plaintext (see Overheard).
//
// The package owns the names and the switch, but does not implement the bugs. Each bug is a single
// branch next to the correct code.
package fault
