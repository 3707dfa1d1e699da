// Package tools groups the programs and packages that maintain this repository. The reckon program
// links none of them.
package tools
