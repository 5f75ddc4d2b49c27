package contexts

import (
	"maps"
	"os"
	"slices"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/settingsfile"
	"banyan/model"
)

// secretsFile is the file of --secrets: values by name.
type secretsFile map[string]string

// readSecretsFile returns no secrets for an empty name.
func readSecretsFile(name string) (secretsFile, error) {
	if name == "" {
		return secretsFile{}, nil
	}
	source, err := os.ReadFile(name)
	if err != nil {
		return nil, &model.Error{Kind: model.KindNotFound, Err: err, Remedy: "name a YAML file of secrets by name"}
	}
	return settingsfile.ReadSecrets(name, source, cli.Beside(name))
}

// lookup tries the file first, then the environment.
func (f secretsFile) lookup(name string) (string, bool) {
	if value, known := f[name]; known {
		return value, true
	}
	return os.LookupEnv(settingsfile.Variable(name))
}

// noteUnusedSecrets names the secrets that a plan does not set, and the contexts that get none.
func noteUnusedSecrets(c *cli.Invocation, secrets secretsFile, plan *settingsfile.Plan) {
	var unnamed, alreadySet, without []string
	for _, name := range slices.Sorted(maps.Keys(secrets)) {
		switch set, named := plan.Secrets[name]; {
		case !named:
			unnamed = append(unnamed, name)
		case !set:
			alreadySet = append(alreadySet, name)
		}
	}
	for _, path := range plan.WithoutSecrets {
		without = append(without, path.String())
	}

	noteList(c, "These secrets are not used, because the settings file does not refer to them:", unnamed)
	noteList(c, "These secrets are not used, because only --renew-secrets replaces one that may be set:", alreadySet)
	noteList(c, "These contexts are created without any of their optional secrets:", without)
}

func noteList(c *cli.Invocation, heading string, items []string) {
	if len(items) > 0 {
		c.Note("%s", heading)
	}
	for _, item := range items {
		c.Note("  %s", cli.Clean(item))
	}
}
