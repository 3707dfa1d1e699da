// Package testutil groups helpers that only tests import.
package testutil
