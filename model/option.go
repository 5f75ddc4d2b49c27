package model

// Option declares a setting that needs the right configure, and has the type of its default.
func Option(name string, means Meaning, standard Value, description string) Setting {
	return Setting{Name: name, Means: means, Type: standard.Type(), Default: standard, Right: RightConfigure, Description: description}
}

// TextOption declares a text setting that needs the right configure, and has no default.
func TextOption(name string, means Meaning, description string) Setting {
	return EmptyOption(name, means, TypeString, description)
}

// SecretOption declares a secret text that needs the right configure.
func SecretOption(name, description string) Setting {
	return Setting{Name: name, Type: TypeString, Secret: true, Right: RightConfigure, Description: description}
}

// EmptyOption declares a setting that needs the right configure, and has no default.
func EmptyOption(name string, means Meaning, t Type, description string) Setting {
	return Setting{Name: name, Means: means, Type: t, Right: RightConfigure, Description: description}
}

// ForAdministrators returns the setting with the right administer.
func (s Setting) ForAdministrators() Setting {
	s.Right = RightAdminister
	return s
}

// AtItsNode returns the setting as one that only an administrator sets, and never over a link.
func (s Setting) AtItsNode() Setting {
	s.Local = true
	return s.ForAdministrators()
}

// In returns the setting with a unit.
func (s Setting) In(unit string) Setting {
	s.Unit = unit
	return s
}

// WeakenedBy returns the setting with the values that protect less than its others, the weakest last.
func (s Setting) WeakenedBy(values ...string) Setting {
	s.Means |= Safeguard
	s.Weaker = values
	return s
}
