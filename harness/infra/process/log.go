package process

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
)

const (
	// maxLine is the length in bytes at which a long line is split.
	maxLine = 64 << 10
	// drainTimeout limits the wait for an exited child's remaining output. Only a grandchild in
	// another process group can keep the pipe open.
	drainTimeout = time.Second
	// tailBytes is the maximum that tail reads from the end of a log.
	tailBytes = 64 << 10
)

// logSink receives a child's output. It goes directly to the file, or through a pipe if
// Spec.OnLogLine is set.
type logSink struct {
	writer *os.File // the child's standard output
	offset int64    // where this child's part of the file begins

	file   *os.File
	reader *os.File // nil unless onLine is set
	onLine func(string)
	done   chan struct{}
}

func openLog(spec Spec) (*logSink, error) {
	file, err := os.OpenFile(spec.LogPath, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening the log file: %w", err)
	}
	info, err := file.Stat()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("opening the log file: %w", err), file.Close())
	}
	sink := &logSink{writer: file, file: file, offset: info.Size(), onLine: spec.OnLogLine, done: make(chan struct{})}
	if spec.OnLogLine == nil {
		return sink, nil
	}
	if sink.reader, sink.writer, err = os.Pipe(); err != nil {
		return nil, errors.Join(fmt.Errorf("opening the log file: %w", err), file.Close())
	}
	return sink, nil
}

// started closes this process's copy of the child's output and begins copying lines from the pipe,
// if there is one. Call it after the child has started.
func (s *logSink) started() {
	_ = s.writer.Close()
	if s.reader == nil {
		close(s.done)
		return
	}
	go s.copy()
}

// abandon closes the log files of a child that could not be started.
func (s *logSink) abandon() {
	_ = s.writer.Close()
	if s.reader != nil {
		_ = s.reader.Close()
		_ = s.file.Close()
	}
}

// copy sends lines from the pipe to the file and to onLine. A full disk must not block or kill the
// child, so a write error only stops writes to the file.
func (s *logSink) copy() {
	defer close(s.done)
	defer s.file.Close()
	defer s.reader.Close()
	in := bufio.NewReaderSize(s.reader, maxLine)
	var out io.Writer = s.file
	for {
		line, err := in.ReadSlice('\n')
		if len(line) > 0 {
			if _, werr := out.Write(line); werr != nil {
				out = io.Discard
			}
			s.onLine(string(bytes.TrimRight(line, "\r\n")))
		}
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return
		}
	}
}

// drain waits until everything that the dead child wrote has been copied.
func (s *logSink) drain() {
	if s.reader != nil {
		_ = s.reader.SetReadDeadline(time.Now().Add(drainTimeout))
	}
	<-s.done
}

// tail returns the last n lines of a file, ignoring content before offset from.
func tail(path string, from int64, n int) []string {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil
	}
	start := max(from, info.Size()-tailBytes)
	data, err := io.ReadAll(io.NewSectionReader(file, start, info.Size()-start))
	if err != nil {
		return nil
	}
	text := strings.TrimRight(string(data), "\r\n")
	if text == "" {
		return nil
	}
	lines := strings.Split(text, "\n")
	if start > from && len(lines) > 1 {
		lines = lines[1:] // the first line is probably incomplete
	}
	return lines[max(0, len(lines)-n):]
}
