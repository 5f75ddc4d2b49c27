package links

import (
	"banyan/internal/doctor"
	"banyan/internal/sys/memlimit"
	"banyan/model"
)

// SettingMemory is a mount's memory limit. It is a setting because only an administrator can tell a
// large network from a memory exhaustion attack.
const SettingMemory = "memory"

var MemorySetting = model.EmptyOption(SettingMemory, model.Plain, model.TypeInt64,
	"Approximate memory limit for the mounted data. A context takes about 1.3 KiB, plus 64 bytes per variable. Above the limit the mount stays stale, and the link's other mounts keep working. Spare memory buffers unread samples, at 37 bytes each. The default is the least of 2 GiB, half of a configured memory limit, and three quarters of the machine's or container's memory.").In("B").ForAdministrators()

const (
	minMountMemory = 1 << 20
	maxMountMemory = 2 << 30
)

// CheckMountMemory refuses a memory limit that is too small.
func CheckMountMemory(v model.Value) error {
	if !v.IsNone() && v.Int64() < minMountMemory {
		return model.Errorf(model.KindInvalid, "setting %s: at least %s is needed", SettingMemory, doctor.Size(minMountMemory))
	}
	return nil
}

// mountMemory returns a mount's effective memory limit.
func mountMemory(v model.Value) int64 {
	if !v.IsNone() {
		return v.Int64()
	}
	return defaultMountMemory(memlimit.Declared(), memlimit.Size())
}

// defaultMountMemory leaves a mount more of the memory that was merely detected than of a limit that an
// administrator has declared, since a small node may exist for one large mount.
func defaultMountMemory(declared, size int64) int64 {
	return max(min(maxMountMemory, declared/2, size/4*3), minMountMemory)
}
