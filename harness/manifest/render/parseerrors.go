package render

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"

	"sigs.k8s.io/kustomize/api/types"

	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/suggest"
)

// This file rewrites the errors of Helm's and Kustomize's parsers. Most of them have no error type.

var (
	yamlSyntaxError = regexp.MustCompile(`yaml: line (\d+): (.*)`)
	unknownField    = regexp.MustCompile(`json: unknown field "(.*)"`)
	// accumulationError matches the two errors that Kustomize joins after it has tried a resource as a
	// file and then as a directory.
	accumulationError = regexp.MustCompile(`^accumulation err='accumulating resources from '(?:\./)?([^']*)': (.*)': ` +
		`(must build at directory: .*|cycle detected: .*)$`)
)

// explainSyntaxError returns the line in text and the description of a YAML syntax error. The line
// is 0 for other errors.
func explainSyntaxError(err error, text []byte) (line int, description string) {
	found := yamlSyntaxError.FindStringSubmatch(err.Error())
	if found == nil {
		return 0, ""
	}
	line, _ = strconv.Atoi(found[1]) // the pattern matches only digits
	return line, found[2] + strictyaml.SyntaxHint(text, line)
}

// explainValuesError rewrites Helm's error for values that start at the given line of their file.
func explainValuesError(err error, text []byte, firstLine int) error {
	if isUTF16(text) {
		return errors.New("the file is in UTF-16, which Helm cannot read; save it as UTF-8")
	} else if line, description := explainSyntaxError(err, text); line > 0 {
		return fmt.Errorf("line %d: %s", firstLine+line-1, description)
	} else if strings.Contains(err.Error(), "json: cannot unmarshal") {
		return errors.New("expected a mapping of values, such as replicas: 3")
	}
	return errors.New(oneLine(err))
}

func isUTF16(text []byte) bool {
	return bytes.HasPrefix(text, []byte("\xff\xfe")) || bytes.HasPrefix(text, []byte("\xfe\xff"))
}

// failToParse records the error for a kustomization file that Kustomize cannot parse, at its line.
func (k *kustomization) failToParse(err error, text []byte) {
	at, find := k.locate(), textFinder(text, 1)
	if line, description := explainSyntaxError(err, text); line > 0 {
		at.Line, err = line, errors.New(description)
	} else if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		at.Position, err = find(strings.Split(wrong.Field, ".")...), strictyaml.ExplainTypeError(err)
	} else if found := unknownField.FindStringSubmatch(err.Error()); found != nil {
		hint := ""
		if top := find(found[1]); top.MatchedDepth == 1 {
			at.Position, hint = top, suggest.DidYouMean(found[1], kustomizationFields())
		}
		err = fmt.Errorf("unknown field %q%s", found[1], hint)
	}
	k.fail(at, err)
}

func kustomizationFields() (names []string) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[types.Kustomization]()) {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// relevantAccumulationError keeps the one of Kustomize's two errors for a resource that applies.
func relevantAccumulationError(text string) string {
	found := accumulationError.FindStringSubmatch(text)
	switch {
	case found == nil:
		return text
	case strings.HasPrefix(found[3], "cycle"):
		return "the base " + found[1] + " includes this kustomization or contains its directory"
	}
	return found[1] + ": " + found[2]
}
