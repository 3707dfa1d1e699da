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

// Self returns ErrUnsupported on this platform.
func Self() (Identity, error) { return Identity{}, ErrUnsupported }

// Of returns ErrUnsupported on this platform.
func Of(int) (Identity, error) { return Identity{}, ErrUnsupported }

// Alive returns false on this platform.
func (i Identity) Alive() bool { return false }

// Kill returns ErrUnsupported on this platform.
func (i Identity) Kill(context.Context) error { return ErrUnsupported }

// Mentioning returns ErrUnsupported on this platform.
func Mentioning(string) ([]Identity, error) { return nil, ErrUnsupported }

// Marked returns ErrUnsupported on this platform.
func Marked(func(Mark) bool) ([]MarkedProcess, error) { return nil, ErrUnsupported }
