//go:build !linux

package flows

import "syscall"

// prepare does nothing: only Linux reports dropped datagrams.
func prepare(string, string, syscall.RawConn) error { return nil }

func dropped([]byte) (total uint32, ok bool) { return 0, false }
