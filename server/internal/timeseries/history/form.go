package history

import (
	"slices"

	"banyan/model"
)

var selectionForm = model.Form{
	{Setting: "paths", Basic: true, Syntax: model.SyntaxPatterns, List: true},
	{Setting: "variables", Basic: true},
}

var policyForm = slices.Concat(selectionForm, model.Form{
	{Setting: "record", Basic: true},
	{Setting: "retention", Basic: true},
	{Setting: settingRoundRates, Basic: true},
	{Setting: "same_time", Choices: []string{"replace", "keep"}},
	{Setting: "expected_interval", Choices: []string{"auto", "none", "15m", "1h"}, Open: true},
})

var copyForm = slices.Concat(selectionForm, model.Form{
	{Setting: "retention", Basic: true},
	{Setting: "every", Min: "100ms", Max: "24h"},
})

var unitForm = slices.Concat(selectionForm, model.Form{
	{Setting: "unit", Basic: true, Example: "Wh"},
	{Setting: "since", Basic: true},
	{Setting: "until", Basic: true},
})

var storageForm = model.Form{
	{Setting: "max_bytes", Basic: true, Unit: "bytes"},
	{Setting: "backup", Basic: true},
	{Setting: "max_series", Min: "0", Max: "1000000"},
	{Setting: "max_rate", Min: "1", Max: "10000000"},
	{Setting: "recent_bytes", Unit: "bytes"},
}

var remoteWriteForm = slices.Concat(model.Form{
	{Setting: "url", Basic: true, Example: "http://metrics.example.org:8428/api/v1/write"},
	{Setting: "token", Basic: true},
	{Setting: "ca", Syntax: model.SyntaxLines},
	{Setting: "every", Min: "100ms", Max: "24h"},
}, selectionForm)
