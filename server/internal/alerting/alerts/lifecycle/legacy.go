package lifecycle

// legacyWithdrawals are the reasons with which release 0.2.0 clears an alert that did not recover.
var legacyWithdrawals = []string{"its definition was removed", "its definition was disabled", "it is no longer watched"}
