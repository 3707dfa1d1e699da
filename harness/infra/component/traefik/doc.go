// Package traefik runs Traefik as a local process that carries requests to the simulated pods of one
// workload, and that connects to nothing but two loopback listeners of Reckon.
//
// Traefik has no access to the cluster. Its Kubernetes providers watch a view: a small API server in
// Reckon's process, whose objects are built from the few fields of the cluster's objects that decide
// which pod gets a request. No address, port, middleware or TLS setting gets through, no matter which
// client wrote it or when. Pods get addresses of Reckon's choice, which Traefik reaches through a SOCKS5 server.
package traefik
