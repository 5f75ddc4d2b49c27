package ticketsync

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/workflows/desks/preset"
)

const problemOfProvider = "the provider's desk has a problem with it"

// Customer is the tenant for whose incident a provider's desk keeps a ticket.
type Customer struct {
	Name, Label string
	Tags        model.Tags
}

// customerOf returns nil if the incident is no tenant's, or if the desk is the tenant's own.
func (c *Config) customerOf(in *apiv1.Incident) *Customer {
	if c.CustomerOf == nil {
		return nil
	}
	path, _ := model.ParsePath(in.GetPath()) // this node wrote it
	return c.CustomerOf(path)
}

var (
	placeholder = regexp.MustCompile(`\{([^{}]*)\}`)
	// numberPlaceholder is a whole text that becomes a JSON number, as the IDs of some desks must be.
	numberPlaceholder = regexp.MustCompile(`^\{number\.([^{}]+)\}$`)
)

// CheckTenantFields refuses an unknown placeholder.
func CheckTenantFields(template preset.Fields) error {
	_, err := substitute(template, func(name string) (string, error) {
		if name == "tenant" || name == "label" || strings.HasPrefix(name, "tags.") {
			return "0", nil
		}
		return "", fmt.Errorf("there is no placeholder %.40q here", name)
	})
	return err
}

// fill returns the fields that name the customer, and none without a customer.
func (c *Customer) fill(template preset.Fields) (fields preset.Fields, err error) {
	if c == nil {
		return fields, nil
	}
	filled, err := substitute(template, c.lookUp)
	fields, _ = filled.(preset.Fields)
	return fields, err
}

func (c *Customer) lookUp(name string) (string, error) {
	tag, isTag := strings.CutPrefix(name, "tags.")
	switch {
	case !isTag:
		return map[string]string{"tenant": c.Name, "label": c.Label}[name], nil
	case c.Tags[tag] == "":
		return "", fmt.Errorf("the tenant %s has no tag %s", c.Name, tag)
	}
	return c.Tags[tag], nil
}

// substitute returns a copy of a decoded JSON value with its placeholders replaced. A tenant's label
// therefore stays one string, whatever characters it has.
func substitute(value any, lookUp func(name string) (string, error)) (_ any, first error) {
	each := func(item any) any {
		item, err := substitute(item, lookUp)
		first = cmp.Or(first, err)
		return item
	}

	switch value := value.(type) {
	case preset.Fields:
		object := preset.Fields{}
		for name, item := range value {
			object[name] = each(item)
		}
		return object, first
	case []any:
		list := make([]any, len(value))
		for i, item := range value {
			list[i] = each(item)
		}
		return list, first
	case string:
		return substituteText(value, lookUp)
	}
	return value, nil
}

func substituteText(text string, lookUp func(name string) (string, error)) (_ any, first error) {
	if match := numberPlaceholder.FindStringSubmatch(text); match != nil {
		digits, err := lookUp("tags." + match[1])
		if err != nil {
			return nil, err
		}
		return strconv.ParseInt(digits, 10, 64)
	}

	text = placeholder.ReplaceAllStringFunc(text, func(match string) string {
		replacement, err := lookUp(match[1 : len(match)-1])
		first = cmp.Or(first, err)
		return replacement
	})
	return text, first
}
