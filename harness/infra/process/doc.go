// Package process runs the programs that a drill needs as supervised child processes.
//
// It guarantees that:
//   - A supervised child never outlives its parent, even if the parent gets SIGKILL (parent death
//     signal).
//   - An unexpected exit is reported immediately, with the exit status and the end of the log.
//   - A process is killed only after its identity is verified, because PIDs are reused.
//
// Supervision needs Linux 5.3 or newer (parent death signal, /proc, pidfd). On other systems the
// package compiles, and Start returns ErrUnsupported.
package process
