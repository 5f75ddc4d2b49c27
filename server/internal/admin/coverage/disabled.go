package coverage

import (
	"context"
	"sync"
	"time"

	"banyan/devices"
	"banyan/model"
)

// forgottenAfter is how long a device can be disabled before it has probably been forgotten.
const forgottenAfter = 24 * time.Hour

func (e *entry) isDisabled() bool {
	return !e.isSite() && e.SettingNamed(devices.SettingEnabled).Equal(model.Bool(false))
}

// addLongDisabled finds the forgotten devices. A device's state begins anew when its node starts, so
// its owner also asks the log of changes.
func (v *survey) addLongDisabled(ctx context.Context) {
	isOld := func(since model.Time) bool { return since != 0 && v.Now().Sub(since.Std()) > forgottenAfter }
	logged := sync.OnceValue(func() map[model.ContextID]model.Time {
		since, _ := v.SetSince(ctx, devices.SettingEnabled, model.Bool(false)) // after an error, the state decides
		return since
	})

	for _, e := range v.entries {
		if e.LongDisabled || !e.isDisabled() || v.Variable(e.Path, devices.VariableState).Text() != devices.StateDisabled {
			continue
		}
		e.LongDisabled = isOld(v.Variable(e.Path, devices.VariableStateSince).Time()) || e.isOwn() && isOld(logged()[e.ID])
	}
}
