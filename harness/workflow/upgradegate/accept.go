package upgradegate

import (
	"fmt"
	"regexp"
	"strings"

	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/workflow/exit"
)

// maxAcceptFileSize limits the size of --accept-file, in bytes.
const maxAcceptFileSize = 1 << 20

// acceptances returns the text of --accept and of the accept file, by their names.
func (f *Gate) acceptances() (map[string]string, error) {
	out := map[string]string{"--accept": strings.Join(f.Istio.Accept, "\n")}
	if path := f.Istio.AcceptPath; path != "" {
		text, err := bounded.ReadFile(path, maxAcceptFileSize)
		if err == nil {
			text, err = strictyaml.ToUTF8(text)
		}
		if err != nil {
			return nil, exit.UsageError(fmt.Errorf("--accept-file: %w", err))
		}
		out[path] = commentLine.ReplaceAllString(string(text), "")
	}
	return out, nil
}

var commentLine = regexp.MustCompile(`(?m)^[ \t]*#.*$`)
