package cli

// lastWithoutOutcomes is the last release that does not report whether a device has followed a command.
const lastWithoutOutcomes = "0.4.0"
