package judge

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// Lifeless says why it proves nothing that nothing happened in the interval: a part
// that could have acted may not have worked for so long of it. It is "" where each did,
// and for recordings without signs of life. Away is a part that is not to be there.
func Lifeless(set *series.Set, in series.Interval, long time.Duration, away string) string {
	for _, part := range set.Parts() {
		signs := set.Signs[part]
		if part == away || signs.Lived(in) >= long {
			continue
		}
		return fmt.Sprintf("%s gave no sign of life for %s of %s", part, seconds(signs.Silence(in)), seconds(in.To-in.From))
	}
	return ""
}

// aftermath is the interval and what follows until the script does something else, or
// the recording ends: what a part that stood still was to do in the interval comes when
// it goes on. Recordings without signs of life were made to be judged without it.
func aftermath(set *series.Set, in series.Interval) series.Interval {
	if len(set.Signs) == 0 {
		return in
	}
	end := set.End
	for _, step := range set.Steps {
		if step.Begin >= in.To {
			end = min(end, step.Begin)
		}
	}
	return series.Interval{From: in.From, To: max(in.To, end)}
}
