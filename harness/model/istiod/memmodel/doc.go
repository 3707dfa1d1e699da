// Package memmodel predicts the memory use of an istiod replica from its connected proxies and the
// mesh's endpoints.
//
// The live heap depends only on the load. Peak resident memory also depends on how fast the proxies
// connect and on whether they all receive a full push at once. Each MemoryMetric therefore has its own
// coefficients for the same formula:
//
//	base + a x endpoints + b x connections + c x connections x (endpoints that a proxy sees)^e
//
// The coefficients and the exponent (1, 3/4 or 1/2) are empirical. They are fitted, by least
// squares of relative errors, to the committed Measurements of real istiod processes. A prediction
// is an interval for one more measurement with the same program, settings and kind of mesh (ten
// endpoints per service). Anything else is an extrapolation from the setup that MeasurementSetup
// describes.
//
//	all, err := memmodel.Measurements()
//	fit, err := memmodel.FitMemoryMetric(memmodel.PeakRSSAfterBurst, all)
//	fit.Predict(memmodel.Load{Connections: 400, Endpoints: 2000, EndpointsPerProxy: 2000}, 0.95)
package memmodel
