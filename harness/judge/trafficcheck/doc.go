// Package trafficcheck holds the checks and statistics on traffic: how many requests failed, whether
// each version got its share, and how long a weight took to reach the proxies and the responses.
//
// Its checks implement judge.Check. The results that a verdict stores are types of package judge.
package trafficcheck
