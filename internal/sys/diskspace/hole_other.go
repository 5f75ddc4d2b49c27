//go:build !linux

package diskspace

import "os"

func punchHole(*os.File, int64, int64) {}
