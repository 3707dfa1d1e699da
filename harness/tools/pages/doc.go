// Package pages groups the generators of the pages in the results directory, which summarize the
// committed recordings.
package pages
