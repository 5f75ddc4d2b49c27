package host

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

// addFirmware adds the first text found in these files below /sys. Like gopsutil, it honours
// HOST_SYS, which lets a container see its host.
func (b *batch) addFirmware(variable int, files ...string) {
	for _, file := range files {
		content, _ := os.ReadFile(filepath.Join(cmp.Or(os.Getenv("HOST_SYS"), "/sys"), file))
		if text := strings.Trim(string(content), " \n\x00"); text != "" {
			b.add(variable, model.String(strings.ToValidUTF8(text, "\uFFFD")), nil)
			return
		}
	}
	b.addUnsupported(variable)
}

// addUnsupported adds a variable that this machine does not have.
func (b *batch) addUnsupported(variable int) {
	*b = append(*b, devices.Update{Variable: variable, Quality: model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}, Source: model.TimeOf(time.Now())})
}
