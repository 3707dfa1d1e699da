// Package workflow groups the jobs of the product, one package for each: planning, running,
// campaigns, upgrade gates, checks, searches, imports and drills on existing clusters. Apart from
// the command line, only these packages may import scenarios and drills.
package workflow
