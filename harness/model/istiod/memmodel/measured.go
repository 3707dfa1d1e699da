package memmodel

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// MemoryMetric selects which measure of a replica's memory to predict.
type MemoryMetric string

const (
	// LiveHeap is the heap size after garbage collection.
	LiveHeap MemoryMetric = "live heap"
	// PeakRSSAfterRamp is the peak resident memory after the proxies connected one by one.
	PeakRSSAfterRamp MemoryMetric = "slow ramp"
	// PeakRSSAfterPush is the peak resident memory after a subsequent full push to all proxies.
	PeakRSSAfterPush MemoryMetric = "full push"
	// PeakRSSAfterBurst is the peak resident memory after all proxies connected at once.
	PeakRSSAfterBurst MemoryMetric = "burst"
)

// MemoryMetrics returns all quantities.
func MemoryMetrics() []MemoryMetric {
	return []MemoryMetric{LiveHeap, PeakRSSAfterRamp, PeakRSSAfterPush, PeakRSSAfterBurst}
}

// Measurement holds one run's measurements of istiod under a load. Memory is in bytes, as reported
// by the kernel and the Go runtime.
type Measurement struct {
	// RecordingDir is the recording's directory below results/baselines.
	RecordingDir string `json:"run"`
	Load
	// IdlePeakRSS is the peak resident memory of a replica without connections.
	IdlePeakRSS float64 `json:"idle"`
	// IdleLiveHeap, RampLiveHeap and BurstLiveHeap are the heap sizes after garbage collection: without
	// connections, after proxies connected one by one, and after they connected all at once.
	IdleLiveHeap  float64 `json:"liveIdle"`
	RampLiveHeap  float64 `json:"liveRamp"`
	BurstLiveHeap float64 `json:"liveBurst"`
	RampPeakRSS   float64 `json:"ramp"`
	PushPeakRSS   float64 `json:"push"`
	BurstPeakRSS  float64 `json:"burst"`
	// RampCPUSeconds, PushCPUSeconds and BurstCPUSeconds are the CPU time that istiod used in each phase.
	RampCPUSeconds  float64 `json:"cpuRamp"`
	PushCPUSeconds  float64 `json:"cpuPush"`
	BurstCPUSeconds float64 `json:"cpuBurst"`
	// ConfigBytesPerConnection is how many bytes of configuration each proxy received when all proxies connected at
	// once.
	ConfigBytesPerConnection float64 `json:"sent"`
}

// of returns the measurement's observations of a quantity. Only the live heap includes the idle
// replica. Peaks do not, because even a push to few connections has a fixed cost.
func (m Measurement) of(q MemoryMetric) []Observation {
	switch q {
	case LiveHeap:
		idle := Load{Endpoints: m.Endpoints, EndpointsPerProxy: m.EndpointsPerProxy}
		return []Observation{{idle, m.IdleLiveHeap}, {m.Load, m.RampLiveHeap}, {m.Load, m.BurstLiveHeap}}
	case PeakRSSAfterRamp:
		return []Observation{{m.Load, m.RampPeakRSS}}
	case PeakRSSAfterPush:
		return []Observation{{m.Load, m.PushPeakRSS}}
	case PeakRSSAfterBurst:
		return []Observation{{m.Load, m.BurstPeakRSS}}
	}
	return nil
}

//go:embed measured.json
var measured []byte

// Measurements returns the committed data that the regressions are fitted to. A test compares it
// with the original recordings.
func Measurements() ([]Measurement, error) {
	var out []Measurement
	if err := json.Unmarshal(measured, &out); err != nil {
		return nil, fmt.Errorf("reading the embedded istiod memory measurements: %w", err)
	}
	return out, nil
}

// ErrUnknownQuantity is returned for a MemoryMetric that this package does not define, which indicates
// a programming error.
var ErrUnknownQuantity = errors.New("unknown memory metric")

// ObservationsOf returns all observations of a quantity, or none if it is unknown.
func ObservationsOf(q MemoryMetric, all []Measurement) []Observation {
	var out []Observation
	for _, m := range all {
		out = append(out, m.of(q)...)
	}
	return out
}

// FitMemoryMetric fits the regression for one quantity.
func FitMemoryMetric(q MemoryMetric, all []Measurement) (Regression, error) {
	if !slices.Contains(MemoryMetrics(), q) {
		return Regression{}, fmt.Errorf("%w %q", ErrUnknownQuantity, q)
	}
	l, err := Fit(ObservationsOf(q, all))
	if err != nil {
		return Regression{}, fmt.Errorf("%s: %w", q, err)
	}
	return l, nil
}

// MeasurementSetup describes the setup in which the measurements were taken.
const MeasurementSetup = "istiod 1.31 (August 2026) on one of two cores, without CA, webhooks or gateways, with 10 endpoints per Service"
