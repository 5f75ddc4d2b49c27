package store

/*
#include <stddef.h>

// Not every C library has it.
int malloc_trim(size_t) __attribute__((weak));

static void giveBack(void) {
	if (malloc_trim) malloc_trim(0);
}

long long sqlite3_memory_used(void);
*/
import "C"

// GiveBack returns memory that SQLite has freed to the kernel. The C library keeps free gaps in its
// per-thread heaps, which reach hundreds of MiB after a thousand mirrors were opened and closed. It
// takes milliseconds, and may block allocations meanwhile.
func GiveBack() { C.giveBack() }

// Taken returns SQLite's memory usage in bytes, mostly the page caches of open files.
func Taken() int64 { return int64(C.sqlite3_memory_used()) }
