// Package infra groups the packages that provide what a drill runs on: clusters (cluster,
// clientset), the controllers under test (component), their binaries and images (toolchain),
// supervised processes and CPU limits (process, cgroup), and load generators (traffic). Command
// dist builds parts of Reckon's own releases. This package has no code.
package infra
