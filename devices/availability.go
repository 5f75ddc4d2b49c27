package devices

// A child context that stands for separate equipment, such as a client of a broker, can have an
// availability child that says whether the equipment is down. That child has the variables state
// and last_error, and the device-down alert treats it as a device. The equipment's own context
// cannot hold these two variables, because the equipment chooses the variable names there.
const (
	KindAvailability    = "mqtt.availability"
	SegmentAvailability = "_availability"
)

// VariableWasSteady is a variable of a KindAvailability context. It is true if the equipment was
// seen working until its outage began.
const VariableWasSteady = "was_steady"
