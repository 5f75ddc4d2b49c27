package plant

import "banyan/model"

var form = model.Form{
	{Setting: "type", Basic: true, Choices: []string{"pump", "meter", "chiller", "door"}},
}
