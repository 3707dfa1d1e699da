// Package util groups small packages that know nothing about drills or controllers. Every other
// group may import them.
package util
