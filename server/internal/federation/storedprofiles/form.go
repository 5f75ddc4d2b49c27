package storedprofiles

import "banyan/model"

var form = model.Form{
	{Setting: "source", Basic: true, Syntax: model.SyntaxLines},
}
