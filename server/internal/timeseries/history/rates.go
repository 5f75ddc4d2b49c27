package history

import "banyan/model"

const settingRoundRates = "round_rates"

// rateDigits is how many significant digits a rounded rate keeps. A rate divides by the time between two
// polls, which is uncertain by at least a millisecond in ten seconds, so further digits are noise.
const rateDigits = 4

// DeclareRates is archive.Archive.DeclareRates.
func (h *History) DeclareRates(schema model.SchemaHash, declared []model.Variable) {
	h.archive.DeclareRates(schema, declared)
}
