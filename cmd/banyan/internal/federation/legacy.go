package federation

// lastWithoutInvitingBelow is the last release that cannot be asked to invite a probe.
const lastWithoutInvitingBelow = "0.3.0"
