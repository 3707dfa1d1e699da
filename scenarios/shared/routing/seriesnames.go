package routing

// EndpointsSeries names the series that counts the ready endpoints of a Service. AddGuards computes it for
// each Service that selects a pod of the workload at any time.
func EndpointsSeries(service string) string { return prefixEndpoints + service }
