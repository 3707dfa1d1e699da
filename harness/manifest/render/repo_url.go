package render

import (
	"fmt"
	"regexp"
	"strings"
)

// remoteAddress matches the URLs and Git addresses that Kustomize would fetch.
var remoteAddress = regexp.MustCompile(`^(?i)([a-z][a-z0-9+.-]*://|git::|github\.com[/:]|[\w.-]+@[\w.-]+[/:])`)

// withoutCredentials removes the user and password from a URL.
func withoutCredentials(address string) string {
	scheme, rest, ok := strings.Cut(address, "://")
	if !ok {
		return address
	}
	if at := strings.LastIndex(strings.SplitN(rest, "/", 2)[0], "@"); at >= 0 {
		rest = rest[at+1:]
	}
	return scheme + "://" + rest
}

// canonicalURL reduces the spellings of a repository URL to host/path. It drops the scheme, the user,
// the port, ".git", the query, and the tag or digest of an OCI reference.
func canonicalURL(address string) string {
	address, _, _ = strings.Cut(strings.TrimPrefix(strings.TrimSpace(address), "git::"), "?")
	_, rest, hasScheme := strings.Cut(address, "://")
	if !hasScheme {
		rest = address
	}
	host, rest, _ := strings.Cut(rest, "/")
	host, afterColon, _ := strings.Cut(host[strings.LastIndex(host, "@")+1:], ":")
	if strings.Trim(afterColon, "0123456789") != "" { // git@host:owner/name
		rest = afterColon + "/" + rest
	}
	if end := strings.IndexAny(rest, ":@"); end >= 0 {
		rest = rest[:end]
	}
	parts := []string{strings.ToLower(host)}
	for part := range strings.SplitSeq(rest, "/") {
		part = strings.TrimSuffix(part, ".git")
		if part != "" {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, "/")
}

// repoName returns the last path element of a repository URL, which forks and mirrors share.
func repoName(address string) string {
	address = strings.TrimSuffix(strings.TrimRight(address, "/"), ".git")
	return strings.ToLower(address[strings.LastIndexAny(address, "/:")+1:])
}

// valuesURLError is the error for a values file that is a URL.
func valuesURLError(address string) error {
	return fmt.Errorf("values file %s is a URL, and Reckon does not download files", withoutCredentials(address))
}
