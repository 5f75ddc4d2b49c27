package server

import (
	"fmt"
	"strings"

	"banyan/model"
)

const kindsIntroduction = "# Kinds\n\n" +
	"These are the [kinds of contexts](contexts.md#kinds), with their variables and functions. Read a variable with\n" +
	"`banyan get PATH:NAME`, and call a function with `banyan call PATH:NAME`. Parameters in brackets are optional.\n" +
	"What a device gets from its profile or by discovery, such as the ports of a switch, is described with\n" +
	"[its driver](devices.md).\n"

const (
	variableColumns = "Variable | Type | Meaning"
	functionColumns = "Function | Parameters | Right | Effect"
)

func kindsPage(n *Node) string {
	sharedVariables := sharedRows(n, variableRows)
	sharedFunctions := sharedRows(n, functionRows)
	kinds := declaredKinds(n)
	variableFamilies := shareRows(entryFamilies, kinds, variableRows, sharedVariables)
	functionFamilies := shareRows(entryFamilies, kinds, functionRows, sharedFunctions)

	var page strings.Builder
	page.WriteString(kindsIntroduction + "\n## All devices\n")
	page.WriteString(markdownTable(variableColumns, sharedVariables))
	page.WriteString(markdownTable(functionColumns, sharedFunctions))

	for _, s := range kinds {
		fmt.Fprintf(&page, "\n## %s\n\n%s ", s.Kind, kindSentence(s))
		variables := variableRows(s)
		functions := functionRows(s)
		switch {
		case n.kinds.IsDevice(s.Kind):
			fmt.Fprintf(&page, "See its [settings](device-settings.md#%s), and what [all devices](#all-devices) have.\n", s.Kind)
			variables = withoutRows(variables, sharedVariables)
			functions = withoutRows(functions, sharedFunctions)
		case len(settingRows(s)) > 0:
			fmt.Fprintf(&page, "See its [settings](settings.md#%s).\n", s.Kind)
		default:
			page.WriteString("It has no settings.\n")
		}
		page.WriteString(linkedTable(s.Kind, "variable", variableColumns, variables, variableFamilies))
		page.WriteString(linkedTable(s.Kind, "function", functionColumns, functions, functionFamilies))
	}

	for i, f := range entryFamilies {
		page.WriteString(f.introduction())
		page.WriteString(markdownTable(variableColumns, variableFamilies[i].rows))
		page.WriteString(markdownTable(functionColumns, functionFamilies[i].rows))
	}
	return page.String()
}

func variableRows(s *model.Schema) (rows []string) {
	for _, v := range s.Variables {
		values := v.Type.String()
		if v.Unit != "" {
			values += " (" + v.Unit + ")"
		}
		meaning := markdownText.Replace(v.Description)
		if v.Writable {
			meaning += " It can be set with the right `" + v.Right.String() + "`."
		}
		rows = append(rows, markdownRow("`"+v.Name+"`", values, meaning))
	}
	return rows
}

func functionRows(s *model.Schema) (rows []string) {
	for _, f := range s.Functions {
		var parameters []string
		for _, p := range f.Parameters {
			name := p.Name
			if p.Optional {
				name = "[" + name + "]"
			}
			parameters = append(parameters, "`"+name+"`")
		}

		effect := markdownText.Replace(f.Description)
		if f.Local {
			effect += " It cannot be called over a link."
		}
		rows = append(rows, markdownRow("`"+f.Name+"`", strings.Join(parameters, ", "), "`"+f.Right.String()+"`", effect))
	}
	return rows
}

// kindSentence is a kind's description with a full stop, which one that is a profile's title lacks.
func kindSentence(s *model.Schema) string {
	return strings.TrimSuffix(markdownText.Replace(s.Description), ".") + "."
}
