# The settings of every build, test and check. The Makefile reads them; to run Go directly, source
# this file first. Other flags would compile everything anew, SQLite's C code included.

# sqlite_fts5      needed by releases up to 0.3.0, which the checks build from the same cache
# -trimpath        no local paths in the program, and one build cache for all worktrees
# -buildvcs=false  the version comes from tools/version, and from nothing else
GOFLAGS='-tags=sqlite_fts5 -trimpath -buildvcs=false'

# The program and the tests are linked without debug information, so none is generated. Stack traces
# and profiles do not use it, and a debugger compiles with flags of its own.
GOFLAGS="$GOFLAGS -gcflags=all=-dwarf=false"
CGO_CFLAGS=-O2

# The compiler and the linker collect garbage only when they near 1 GiB. Setting this for them alone
# leaves tests and the program with their usual collector.
GOFLAGS="$GOFLAGS '-toolexec=env GOGC=off GOMEMLIMIT=1GiB'"

export GOFLAGS CGO_CFLAGS
