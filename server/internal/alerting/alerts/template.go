package alerts

// Placeholders of messages. One that ends in NAME stands for any name.
var (
	variableNames = []string{"path", "name", "label", "device", "variable", "value", "unit", "measure", "threshold", "node", "vars.NAME", "settings.NAME"}
	eventNames    = []string{"path", "name", "source", "message", "severity", "node", "fields.NAME"}
)
