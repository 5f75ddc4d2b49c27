package rest

import "banyan/proto/apiv1"

// SettingControl says how users enter one setting.
type SettingControl struct {
	Setting  string   `json:"setting" example:"version" doc:"The name of the setting."`
	Basic    bool     `json:"basic,omitempty" doc:"It is shown without unfolding anything."`
	When     string   `json:"when,omitempty" example:"version=1,2c" doc:"It is basic only while another setting has one of these values."`
	Internal bool     `json:"internal,omitempty" doc:"The node writes it, so forms leave it out."`
	Choices  []string `json:"choices,omitempty" nullable:"false" doc:"The values to offer."`
	Open     bool     `json:"open,omitempty" doc:"The choices are only suggestions."`
	Kinds    []string `json:"kinds,omitempty" nullable:"false" doc:"It refers to contexts of these kinds; device stands for those of all drivers."`
	List     bool     `json:"list,omitempty" doc:"It takes several values, separated by commas."`
	Syntax   string   `json:"syntax,omitempty" example:"cron" doc:"How it is written: code, lines, path, patterns, variables, name, owner, steps, profile, check, kind, cron, hours, clock or timezone. More may be added."`
	Min      string   `json:"min,omitempty" example:"1s" doc:"The lowest value."`
	Max      string   `json:"max,omitempty" example:"24h" doc:"The highest value."`
	Unit     string   `json:"unit,omitempty" doc:"The unit, if the setting itself names none."`
	Example  string   `json:"example,omitempty" doc:"A typical value."`
}

func formOf(controls []*apiv1.SettingControl) (form []SettingControl) {
	for _, c := range controls {
		form = append(form, SettingControl{
			Setting: c.GetSetting(), Basic: c.GetBasic(), When: c.GetWhen(), Internal: c.GetInternal(),
			Choices: c.GetChoices(), Open: c.GetOpen(), Kinds: c.GetKinds(), List: c.GetList(), Syntax: c.GetSyntax(),
			Min: c.GetMin(), Max: c.GetMax(), Unit: c.GetUnit(), Example: c.GetExample(),
		})
	}
	return form
}
