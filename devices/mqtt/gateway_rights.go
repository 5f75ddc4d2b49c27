package mqtt

import "banyan/model"

// SettingOperateOutputs is the setting for GatewayConfig.OperateOutputs.
const SettingOperateOutputs = "operate_outputs"

// assignRights sets the right needed to write each variable. If one changes, the next publish stores the
// schema.
func (d *discovered) assignRights() {
	for i := 1; i < len(d.variables); i++ {
		right := model.RightConfigure
		if d.operable && d.firmware != nil && d.firmware.controls(d.pointerOf(i)) {
			right = model.RightOperate
		}
		if v := &d.variables[i]; v.Writable && v.Right != right {
			v.Right = right
			d.bound = 0
		}
	}
}

// checkRight rejects a command that was authorized against the stored schema, if the variable now needs
// a higher right.
func (d *discovered) checkRight(variable int) error {
	if variable >= len(d.stored) || d.stored[variable].Right >= d.variables[variable].Right {
		return nil
	}
	d.storeChanges()
	return model.Errorf(model.KindUnavailable, "the variable now needs the right configure, so the command was not sent; try again")
}

// storeChanges brings the context's variables up to date without a message.
func (d *discovered) storeChanges() {
	if d.bound < len(d.variables) && d.bind() == accepted {
		d.to.Publish(d.known())
	}
}
