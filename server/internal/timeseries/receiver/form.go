package receiver

import "banyan/model"

var form = model.Form{
	{Setting: "max_series", Min: "1", Max: "1000000"},
}
