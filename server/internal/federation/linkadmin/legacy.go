package linkadmin

// lastWithStrictClock is the last release that silently refuses a peer if the clocks are days apart.
const lastWithStrictClock = "0.3.0"
