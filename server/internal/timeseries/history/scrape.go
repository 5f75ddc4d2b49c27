package history

import "banyan/model"

// BeginScrape is archive.Archive.BeginScrape.
func (h *History) BeginScrape(device model.Path) (at model.Time, end func(grew bool)) {
	return h.archive.BeginScrape(device)
}
