kind: bus
points:
	a: {}
