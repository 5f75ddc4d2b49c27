package linkadmin

// lastWithStrictClock is the last release that refuses a peer without a word if the clocks are days apart.
const lastWithStrictClock = "0.3.0"
