package render

import (
	"strings"
	"text/template"
	"time"
)

// certificate is the result of Helm's functions for certificates.
type certificate struct{ Cert, Key string }

// fixedFunctions replace the template functions that are random, depend on the time or are slow,
// so that two renderings of the same files are equal.
func fixedFunctions() template.FuncMap {
	fixedText := func(...any) string { return "reckon" }
	out := template.FuncMap{
		"now":     func() time.Time { return time.Unix(0, 0).UTC() },
		"randInt": func(low, _ int) int { return low },
		"uuidv4":  func() string { return "00000000-0000-4000-8000-000000000000" },
	}
	for _, name := range []string{"randBytes", "genPrivateKey", "bcrypt", "htpasswd", "derivePassword", "encryptAES"} {
		out[name] = fixedText
	}
	for _, name := range []string{"randAlphaNum", "randAlpha", "randAscii", "randNumeric"} {
		out[name] = func(n int) string { return strings.Repeat("1", max(0, n)) }
	}
	for _, name := range []string{"genCA", "genCAWithKey", "genSelfSignedCert", "genSelfSignedCertWithKey",
		"genSignedCert", "genSignedCertWithKey"} {
		out[name] = func(...any) certificate { return certificate{"reckon", "reckon"} }
	}
	return out
}
