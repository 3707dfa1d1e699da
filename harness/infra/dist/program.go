package main

import (
	"bytes"
	"debug/buildinfo"
	"debug/elf"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
)

// Where ELF's 64-bit headers of segments begin, how long each is, and where in it the
// address stands.
const (
	segments       = 64
	segmentSize    = 56
	segmentAddress = 16
)

// infoOf says what a program is linked from. Package buildinfo looks for that in the first
// segment which holds its address, and takes an empty one at 0 for such: patchelf, which
// conda-forge's programs went through, sorts them to the front. They are moved by a byte.
func infoOf(program string) (*buildinfo.BuildInfo, error) {
	raw, err := os.ReadFile(program)
	if err != nil {
		return nil, err
	}
	if f, err := elf.NewFile(bytes.NewReader(raw)); err == nil { // a macOS program is not ELF
		for i, s := range f.Progs {
			if s.Vaddr == 0 && s.Filesz == 0 {
				binary.LittleEndian.PutUint64(raw[segments+i*segmentSize+segmentAddress:], 1)
			}
		}
	}
	info, err := buildinfo.Read(bytes.NewReader(raw))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", program, err)
	}
	return info, nil
}

// loaders prints the dynamic loaders that programs want, each once.
func loaders(w io.Writer, programs []string) error {
	var out []string
	for _, p := range programs {
		f, err := elf.Open(p)
		if err != nil {
			return fmt.Errorf("%s: %w", p, err)
		}
		defer f.Close()
		for _, s := range f.Progs {
			if s.Type != elf.PT_INTERP {
				continue
			}
			path, err := io.ReadAll(s.Open())
			if err != nil {
				return fmt.Errorf("%s: %w", p, err)
			}
			out = append(out, strings.TrimRight(string(path), "\x00"))
		}
	}
	slices.Sort(out)
	for _, path := range slices.Compact(out) {
		fmt.Fprintln(w, path)
	}
	return nil
}
