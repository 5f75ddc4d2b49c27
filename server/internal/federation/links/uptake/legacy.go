package uptake

// oldReleases do not report the addresses that they have learned.
const oldReleases = "0.3.0 or earlier"
