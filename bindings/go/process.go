package holdfast

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	protocolVersion = 1
	maxLogBytes     = 4096
	warningPrefix   = "holdfast: warning: "
)

// announcement matches the line that precedes the bytes that are attached to a message.
var announcement = regexp.MustCompile(`^#(\d{1,10})\n$`)

// Error is a failed call.
type Error struct {
	// Code is stable, such as "TIMEOUT" or "UNKNOWN_BROKER". It is "EXITED" if Holdfast has died.
	Code    string
	Message string
}

func (e *Error) Error() string { return "holdfast: " + e.Message }

// message is a response, or a request to test records.
type message struct {
	ID     json.RawMessage
	Method string
	Params struct {
		Request json.RawMessage
		Needed  int
	}
	Result json.RawMessage
	Error  *struct {
		Message string
		Data    struct{ Code string }
	}
	attached packedRecords
}

// decode stores a response's result, or the bytes that are attached in its place.
func (m message) decode(result any) error {
	if packed, ok := result.(*packedRecords); ok {
		*packed = m.attached
		return nil
	}
	return json.Unmarshal(m.Result, result)
}

// verdicts tests a request's records until enough of them match, or the wait has ended.
func (m message) verdicts(ctx context.Context, where func(Record) bool, inbox chan message) any {
	if where == nil {
		return true
	}
	var verdicts []bool
	needed := m.Params.Needed
	for record := range m.attached.all() {
		matches := where(record)
		verdicts = append(verdicts, matches)
		if matches {
			needed--
		}
		if needed == 0 || len(inbox) > 0 || ctx.Err() != nil {
			break
		}
	}
	return verdicts
}

// process runs `holdfast control`, which ends when this program does.
type process struct {
	child   *exec.Cmd
	input   io.WriteCloser
	writing sync.Mutex
	log     logTail
	lastID  atomic.Int64
	inboxes sync.Map
	closed  atomic.Bool
	ended   chan struct{}
	end     *Error // Set before ended is closed.
}

func startProcess() (*process, error) {
	// Go reuses the result of a test unless a variable that the test has read changes.
	os.Getenv("HOLDFAST_PLACEMENT")
	program := os.Getenv("HOLDFAST_BIN")
	if program == "" {
		program = "holdfast"
	}
	p := &process{child: exec.Command(program, "control"), ended: make(chan struct{})}
	p.child.Stderr = &p.log
	p.child.WaitDelay = time.Second
	output, err := p.child.StdoutPipe()
	if err == nil {
		p.input, err = p.child.StdinPipe()
	}
	if err == nil {
		err = p.child.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("holdfast: %w; put holdfast on the PATH, or set HOLDFAST_BIN to its absolute path", err)
	}
	go p.read(bufio.NewReader(output))
	return p, nil
}

func (p *process) read(output *bufio.Reader) {
	for {
		line, attached, err := readFrame(output)
		if err != nil {
			break
		}
		m := message{attached: attached}
		if json.Unmarshal(line, &m) != nil {
			_, _ = p.log.Write(line)
			continue
		}
		request := m.ID
		if m.Method != "" {
			request = m.Params.Request
		}
		if inbox, ok := p.inboxes.Load(string(request)); ok {
			inbox.(chan message) <- m
		}
	}
	_ = p.child.Wait() // ProcessState has the outcome.
	p.end = &Error{"EXITED", strings.TrimSpace(fmt.Sprintf("Holdfast exited (%v).\n%s", p.child.ProcessState, &p.log))}
	if p.closed.Load() {
		p.end = &Error{"STOPPED", "The cluster was stopped."}
	}
	close(p.ended)
}

// readFrame returns the next line, and the bytes that are attached to it, if any.
func readFrame(output *bufio.Reader) (line, attached []byte, err error) {
	line, err = output.ReadBytes('\n')
	if match := announcement.FindSubmatch(line); match != nil {
		size, _ := strconv.Atoi(string(match[1])) // It has only digits.
		attached = make([]byte, size)
		if _, err = io.ReadFull(output, attached); err == nil {
			line, err = output.ReadBytes('\n')
		}
	}
	return line, attached, err
}

// writeFrame ignores errors, because the reader reports why the pipe is broken.
func (p *process) writeFrame(line, attached []byte) {
	p.writing.Lock()
	defer p.writing.Unlock()
	if attached != nil {
		_, _ = fmt.Fprintf(p.input, "#%d\n", len(attached))
		_, _ = p.input.Write(attached)
	}
	_, _ = p.input.Write(append(line, '\n'))
}

// call decodes the response into result, unless that is nil. It runs where in the calling goroutine.
// Records in params are attached to the request if they are packed.
func (p *process) call(ctx context.Context, method string, params Fields, result any, where func(Record) bool) error {
	if ctx.Err() != nil {
		return fmt.Errorf("holdfast: %s: %w", method, ctx.Err())
	}
	id := p.lastID.Add(1)
	// At most one question and the response are unread, so the reader never blocks.
	inbox := make(chan message, 2)
	p.inboxes.Store(fmt.Sprint(id), inbox)
	defer p.inboxes.Delete(fmt.Sprint(id))
	attached, isPacked := params["records"].(packedRecords)
	if isPacked {
		params = merged(params, Fields{"records": nil})
	}
	for outgoing := (Fields{"id": id, "method": method, "params": params}); ; {
		outgoing["jsonrpc"] = "2.0"
		line, err := json.Marshal(outgoing)
		if err != nil {
			return fmt.Errorf("holdfast: %w", err)
		}
		p.writeFrame(line, attached)
		select {
		case <-ctx.Done():
			return fmt.Errorf("holdfast: %s: %w", method, ctx.Err())
		case <-p.ended:
			return p.end
		case m := <-inbox:
			switch {
			case m.Method != "":
				outgoing = Fields{"id": m.ID, "result": m.verdicts(ctx, where, inbox)}
			case m.Error != nil:
				return &Error{m.Error.Data.Code, m.Error.Message}
			case result == nil:
				return nil
			default:
				return m.decode(result)
			}
		}
	}
}

// close stops the clusters, and waits for the child to exit.
func (p *process) close() {
	p.closed.Store(true)
	_ = p.input.Close() // It is already closed if the child has died.
	<-p.ended
}

// logTail keeps the end of the child's log, and prints its warnings about clients.
type logTail struct {
	mutex sync.Mutex
	text  []byte
}

func (l *logTail) Write(more []byte) (int, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	unfinished := bytes.LastIndexByte(l.text, '\n') + 1
	l.text = append(l.text, more...)
	for _, line := range strings.SplitAfter(string(l.text[unfinished:]), "\n") {
		if strings.HasPrefix(line, warningPrefix) && strings.HasSuffix(line, "\n") {
			log.Print(line)
		}
	}
	l.text = l.text[max(0, len(l.text)-maxLogBytes):]
	return len(more), nil
}

func (l *logTail) String() string {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return string(l.text)
}
