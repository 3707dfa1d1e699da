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

	"reckon.dev/reckon/harness/infra/toolchain/image"
)

// Layout of the ELF64 program header table, in bytes: its offset, the size of an entry, and the
// offset of the virtual address in an entry.
const (
	segments       = 64
	segmentSize    = 56
	segmentAddress = 16
)

// readBuildInfo returns a program's Go build information. Package buildinfo wrongly selects an
// empty segment at address 0, and patchelf sorts such segments first in conda-forge's binaries.
// They are therefore moved to address 1 in memory before parsing.
func readBuildInfo(program string) (*buildinfo.BuildInfo, error) {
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

// loaders prints the path of each dynamic loader, such as ld-linux, that the programs require.
func loaders(w io.Writer, programs []string) error {
	var out []string
	for _, p := range programs {
		f, err := elf.Open(p)
		if err != nil {
			return fmt.Errorf("%s: %w", p, err)
		}
		defer f.Close()
		if loader := image.DynamicLoader(f); loader != "" {
			out = append(out, loader)
		}
	}
	slices.Sort(out)
	for _, path := range slices.Compact(out) {
		fmt.Fprintln(w, path)
	}
	return nil
}
