package trust

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/durable"
)

const header = `# Clusters that Reckon may touch, where and how far: review it as you would a Role.
apiVersion: ` + apiVersion + `
kind: ` + kind + `
clusters:
`

// text is the entry as the file has it. Names of contexts and namespaces, and addresses, may hold
// what YAML takes for something else.
func (c Cluster) text() string {
	var names []string
	for _, name := range c.Namespaces {
		names = append(names, fmt.Sprintf("%q", name))
	}
	return fmt.Sprintf(`- context: %q
  server: %q
  ca: %s
  uid: %q
  namespaces: [%s]
  tier: %s
  expires: %q
`, c.Context, c.Server, c.CA, c.UID, strings.Join(names, ", "), c.Tier, c.Expires)
}

// Add writes an entry behind those that the file has, whose text stays as people left it.
// The error says where the cluster stands already.
func Add(path string, c Cluster) error {
	before, err := read(path)
	if err != nil {
		return err
	}
	for _, other := range before {
		if other.UID == c.UID && same(other.Server, c.Server) && other.Tier.like(c.Tier) {
			return fmt.Errorf("%s has the cluster already: change the entry there, or take it out first", other.place)
		}
	}
	text := header
	if old, err := os.ReadFile(path); err == nil {
		text = strings.TrimRight(string(old), "\n") + "\n"
	}
	text += c.text()
	after, err := parse(path, []byte(text))
	if err != nil || len(after) != len(before)+1 || !slices.EqualFunc(after[:len(before)], before, equal) || !equal(after[len(before)], c) {
		return fmt.Errorf("%s does not end with its list of clusters: add this to it\n%s", path, c.text())
	}
	return durable.WriteFile(path, []byte(text))
}

// equal leaves out where entries stand.
func equal(a, b Cluster) bool {
	a.place, b.place = "", ""
	return reflect.DeepEqual(a, b)
}

func same(a, b string) bool {
	return strings.EqualFold(strings.TrimRight(a, "/"), strings.TrimRight(b, "/"))
}
