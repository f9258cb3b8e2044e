package holdfast

import (
	"maps"
	"testing"
)

// Fields is a JSON object with the names of the control protocol.
type Fields map[string]any

// remote is an object in the child process.
type remote struct {
	t       testing.TB
	process *process
	handle  string
}

// Call calls any method of the control protocol on this object, and decodes the response into result,
// unless that is nil. It returns an [*Error] instead of failing the test, so any goroutine may use it.
func (r remote) Call(method string, params Fields, result any) error {
	return r.process.call(method, merged(params, Fields{"target": r.handle}), result, nil)
}

func (r remote) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// must returns the result of a call, or fails the test.
func must[T any](r remote, method string, params Fields) (result T) {
	r.t.Helper()
	r.check(r.Call(method, params, &result))
	return result
}

// open returns the object whose handle a call returns.
func (r remote) open(method string, params Fields) remote {
	r.t.Helper()
	return remote{r.t, r.process, must[struct{ Handle string }](r, method, params).Handle}
}

func merged(all ...Fields) Fields {
	result := Fields{}
	for _, each := range all {
		maps.Copy(result, each)
	}
	return result
}

// optional returns nil for the zero value, so that Holdfast uses its default.
func optional[T comparable](value T) any {
	var zero T
	if value == zero {
		return nil
	}
	return value
}
