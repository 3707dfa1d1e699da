package campaign

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// numberOrDuration matches a Go duration in whole seconds, such as "1m4s", or else a number.
var numberOrDuration = regexp.MustCompile(`(\d+h)?(\d+m)?\d+s|-?\d+(\.\d+)?`)

// legacyPhrases normalizes two phrases of stored istiod predictions: the unit "1/s" is not a number,
// and "fewer than N" is the range from 0 to N.
var legacyPhrases = strings.NewReplacer(" 1/s", "", "fewer than ", "0 to ")

// digestOfText returns the digest of the numbers in a stored prediction text, with durations in
// seconds. Earlier releases stored only a text for some claims, such as those on istiod's connections.
// These claims now predict the same numbers in other words, so their campaigns can still be resumed.
func digestOfText(text string) string {
	var values []series.Value
	for _, word := range numberOrDuration.FindAllString(legacyPhrases.Replace(text), -1) {
		n, err := strconv.ParseFloat(word, 64)
		if err != nil {
			d, _ := time.ParseDuration(word) // the pattern matches nothing else
			n = d.Seconds()
		}
		values = append(values, series.Number(n))
	}
	return digest(values)
}
