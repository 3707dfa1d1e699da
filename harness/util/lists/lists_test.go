package lists

import (
	"reflect"
	"slices"
	"strconv"
	"testing"
)

func TestFunctions(t *testing.T) {
	input := []int{3, 2, 3, 4, 2}
	even := func(n int) bool { return n%2 == 0 }
	for name, c := range map[string]struct{ got, want any }{
		"Map":           {Map(input, strconv.Itoa), []string{"3", "2", "3", "4", "2"}},
		"Map, empty":    {Map([]int{}, strconv.Itoa), []string(nil)},
		"Filter":        {Filter(input, even), []int{2, 4, 2}},
		"Filter, empty": {Filter([]int{1}, even), []int(nil)},
		"Count":         {Count(input, even), 3},
		"Unique":        {Unique(input), []int{3, 2, 4}},
	} {
		if !reflect.DeepEqual(c.got, c.want) {
			t.Errorf("%s: got %#v, want %#v", name, c.got, c.want)
		}
	}
	if !slices.Equal(input, []int{3, 2, 3, 4, 2}) {
		t.Errorf("the input was modified: %v", input)
	}
}
