//go:build !linux

package process

import (
	"context"
	"syscall"
)

const supported = false

func attributes(Spec) *syscall.SysProcAttr { return nil }

func prefer(int) {}

func awaitExit(int) {}

func signalGroup(int, syscall.Signal) error { return ErrUnsupported }

// CurrentIdentity returns ErrUnsupported on this platform.
func CurrentIdentity() (Identity, error) { return Identity{}, ErrUnsupported }

// IdentityOf returns ErrUnsupported on this platform.
func IdentityOf(int) (Identity, error) { return Identity{}, ErrUnsupported }

// Alive returns false on this platform.
func (i Identity) Alive() bool { return false }

// Kill returns ErrUnsupported on this platform.
func (i Identity) Kill(context.Context) error { return ErrUnsupported }

// FindByCommandLine returns ErrUnsupported on this platform.
func FindByCommandLine(string) ([]Identity, error) { return nil, ErrUnsupported }

// FindMarked returns ErrUnsupported on this platform.
func FindMarked(func(Mark) bool) ([]MarkedProcess, error) { return nil, ErrUnsupported }
