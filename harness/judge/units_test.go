package judge

import "testing"

func TestValuesAreShownWithTheirUnit(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{FormatValue(20.0/3, "x"), "6.667x"}, {FormatValue(84.5, "%"), "84.5 %"}, {FormatValue(12345.6, "ms"), "12346 ms"},
		{FormatValue(1, "pods"), "1 pod"}, {FormatValue(0, UnitYesNo), "no"}, {FormatValue(1, UnitYesNo), "yes"},
		{FormatClaimValue("0 → 100 → 0", "%"), "0 → 100 → 0 %"}, {FormatClaimValue("at least 1", "pods"), "at least 1 pod"},
		{FormatClaimValue("0 → 1", UnitYesNo), "no → yes"}, {FormatClaimValue("no change for 10 s", "%"), "no change for 10 s"},
		{FormatClaimValue("-", "pods"), "-"}, {FormatClaimValue("100, first reached at 1 available", "%"), "100 %, first reached at 1 available"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}
