package eventrecorder

import "banyan/model"

var form = model.Form{
	{Setting: "max_bytes", Unit: "bytes"},
}
