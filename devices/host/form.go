package host

import "banyan/model"

var form = model.Form{
	{Setting: "watch_processes", Basic: true, Example: "sshd, postgres"},
}
