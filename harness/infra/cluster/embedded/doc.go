// Package embedded runs Kubernetes clusters as local processes on the loopback interface. etcd,
// kube-apiserver, kube-controller-manager and kube-scheduler are real; kwok simulates nodes and
// pods.
//
// It does not use kwokctl's binary runtime, because drills run in parallel on shared machines. Here
// etcd requires TLS client certificates, nothing listens outside loopback, each component has its
// own certificate and RBAC permissions, ports are reserved before use, and a killed drill leaves no
// process behind.
package embedded
