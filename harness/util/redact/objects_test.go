package redact

import (
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

func TestObjectsLoseTheirValuesAndKeepWhatDecidesValidity(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ object, kept string }{
		"any kind": {`{spec: {jobTemplate: {containers: [{args: [leak], env: [{name: A, value: leak}]}]}}}`,
			`"name":"A"`},
		"empty value": {`{env: [{name: A, value: ""}]}`, `"value":""`},
		"wrong type":  {`{env: [{name: A, value: 31337}]}`, `"value":0`},
		"count":       {`{args: [{name: count, value: "3"}, {name: token, value: leak}]}`, `"value":"3"`},
		"reference":   {`{provider: {web: {headers: [{key: Auth, value: "leak {{args.t}}"}]}}}`, `{{args.t}}`},
		"provider":    {`{provider: {web: {url: "https://a:leak@b/c?d=leak", jsonBody: {a: leak}}}}`, `@b/c?d=`},
		"OAuth": {`{provider: {prometheus: {query: up, authentication: {oauth2: {clientSecret: leak}}}}}`,
			`"query":"up"`},
		"step plugin":  {`{plugin: {name: p, config: {a: [leak]}}}`, `"name":"p"`},
		"set header":   {`{headers: {request: {set: {key: leak, Host: shop}, remove: [a]}}}`, `"Host":"shop"`},
		"Gateway API":  {`{headers: [{type: Exact, name: a, value: leak}]}`, `"type":"Exact"`},
		"any value":    {`{headers: {a: {regex: "*"}, b: {exact: leak}}}`, `"regex":"*"`},
		"bad regexp":   {`{headers: {a: {regex: "(leak"}}}`, `"regex":"(`},
		"header route": {`{match: [{headerName: a, headerValue: {prefix: leak}}]}`, `"headerName":"a"`},
		"Secret":       {`{kind: Secret, stringData: {a: leak}, data: {b: leak}}`, `"a":`},
		"copy":         {`{metadata: {annotations: {kapp.k14s.io/original: leak, a: b}}}`, `{"a":"b"}`},
	} {
		var o fields
		if err := yaml.Unmarshal([]byte(c.object), &o); err != nil {
			t.Fatal(err)
		}
		Object(o)
		got := encode(o)
		if strings.Contains(got, "leak") || !strings.Contains(got, c.kept) {
			t.Errorf("%s: want %s and no value in %s", name, c.kept, got)
		}
		Object(o)
		if again := encode(o); again != got {
			t.Errorf("%s: a second pass changes %s to %s", name, got, again)
		}
	}
}

func TestAChangedValueChangesTheObject(t *testing.T) {
	t.Parallel()
	redacted := func(value string) string {
		o := fields{"env": []any{fields{"name": "A", "value": value}}}
		Object(o)
		return encode(o)
	}
	if redacted("a") == redacted("b") {
		t.Error(redacted("a"))
	}
}
