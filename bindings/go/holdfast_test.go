package holdfast

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

func equal(t *testing.T, got, want any) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %#v, want %#v", got, want)
	}
}

func codeOf(err error) string {
	if failure, ok := errors.AsType[*Error](err); ok {
		return failure.Code
	}
	return ""
}

func contains(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		fields, ok := got.(map[string]any)
		for name, value := range want {
			ok = ok && contains(fields[name], value)
		}
		return ok
	case []any:
		items, ok := got.([]any)
		return ok && slices.EqualFunc(items, want, contains)
	}
	return got == want
}

func TestExampleExchanges(t *testing.T) {
	var exchanges []struct {
		Method, Error string
		Params        Fields
		Result        any
	}
	text, err := os.ReadFile("../exchanges.json")
	equal(t, err, nil)
	equal(t, json.Unmarshal(text, &exchanges), nil)
	p, err := startProcess()
	equal(t, err, nil)
	defer p.close()
	for _, each := range exchanges {
		var result any
		if err := p.call(context.Background(), each.Method, each.Params, &result, nil); codeOf(err) != each.Error || !contains(result, each.Result) {
			t.Fatalf("%+v: got %v, %v", each, result, err)
		}
	}
}

type logRecorder struct {
	testing.TB
	text string
}

func (l *logRecorder) Log(args ...any) { l.text += fmt.Sprint(args...) }

func TestRepeatedOptionsAddUp(t *testing.T) {
	params, err := combine([]Option{
		With("topics", []Topic{{Name: "a"}, {Name: "b"}}), Topics("b:2", "c"), Topics(), Brokers(1), Brokers(2),
		Properties(map[string]string{"x": "1", "y": "1"}), Properties(map[string]string{"y": "2"}), Properties(nil),
	})
	equal(t, err, nil)
	topics := []any{map[string]any{"name": "a"}, "b:2", "c"}
	equal(t, params, Fields{"topics": topics, "brokers": 2, "properties": Fields{"x": "1", "y": "2"}})
}

func TestRecordIsShownAsText(t *testing.T) {
	equal(t, fmt.Sprint(Record{Topic: "t", Value: []byte("tea\xff")}), `t-0@0 key="" value="tea\xff" headers=map[]`)
}

func TestSeededCluster(t *testing.T) {
	logged := &logRecorder{TB: t}
	shared := Start(logged, SeedFile("../seed.json"), With("secure", true),
		Properties(map[string]string{"num.partition": "1"}), Properties(map[string]string{"holdfast.ack.after": "fsync"}))
	equal(t, strings.Contains(logged.text, "did you mean num.partitions?"), true)
	t.Run("records keep their bytes", func(t *testing.T) {
		names, partition := shared.For(t).Namespace(), 1
		defer names.Reset()
		names.CreateTopic(Topic{Name: "t:2"})
		names.ConfigureGroup("g", map[string]string{"share.auto.offset.reset": "earliest"})
		names.ProduceWith("t", Fields{"transaction": "abort"}, Text("aborted"))
		sent := NewRecord{[]byte{}, nil, map[string][]byte{"a": {0xff}, "none": nil}, &partition, time.UnixMilli(time.Now().UnixMilli())}
		equal(t, names.Produce("t", sent), []Position{{1, 0}})
		equal(t, names.Records("t"), []Record{{Position{1, 0}, names.Name("t"), sent.Timestamp, sent.Key, nil, sent.Headers, "", ""}})
		names.ProduceWith("t", Fields{"schema": "id"}, Text("7"))
		equal(t, names.Records("t")[0].DecodedValue, "7")
		equal(t, strings.HasPrefix(shared.RegistryURL, "https://"), true)
	})
	t.Run("users get settings and permissions", func(t *testing.T) {
		cluster, acl := shared.For(t), Fields{"user": "alice", "operation": "read", "topic": "t"}
		equal(t, strings.Contains(cluster.Login("alice")["ssl.ca.pem"], "CERTIFICATE"), true)
		cluster.CreateACL(acl)
		cluster.DeleteACL(acl)
	})
	t.Run("brokers break and recover", func(t *testing.T) {
		cluster := shared.For(t)
		events := cluster.Events()
		cluster.Snapshot().Save(filepath.Join(t.TempDir(), "file"))
		cluster.AdvanceSilently(time.Hour)
		cluster.Delay(Requests{API: "Fetch", Times: 1}, time.Second)
		cluster.Disconnect(Requests{API: "Fetch", Broker: 1, ClientID: "a"})
		cluster.Partition([]int{1}, []int{2}).Heal()
		cluster.Broker(1).SlowDisk(time.Millisecond).Heal()
		cluster.Broker(1).Pause()
		equal(t, cluster.Broker(1).IsUp(), false)
		equal(t, len(cluster.PowerLoss()), 3)
		cluster.HealAll()
		equal(t, events.Next()["kind"] != nil, true)
		equal(t, string(cluster.WaitForRecord("customers", nil).Value), "Alice")
	})
	t.Run("calls fail when the child dies", func(t *testing.T) {
		wait := Fields{"target": shared.handle, "event": "record", "topic": "customers", "where": "batch", "packed": "attached", "timeoutMs": 120_000}
		kill := func(Record) bool { return shared.process.child.Process.Kill() != nil }
		equal(t, codeOf(shared.process.call(context.Background(), "waitFor", wait, nil, kill)), "EXITED")
		equal(t, codeOf(shared.Call("now", nil, nil)), "EXITED")
	})
}

func TestClusterOutsideATest(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	shared, err := Open(ctx, Brokers(1), Topics("t"))
	equal(t, err, nil)
	defer shared.Close()
	cluster := shared.For(t)

	headers := []Header{{"hop", []byte("one")}, {"none", nil}, {"hop", []byte("two")}}
	cluster.ProduceWithHeaders("t", Text("a"), headers...)
	record := cluster.RecordsWithHeaders("t")[0]
	equal(t, record.HeaderList, headers)
	equal(t, strings.Count(fmt.Sprint(record), "hop"), 2)
	equal(t, record.Headers, map[string][]byte{"hop": []byte("two"), "none": nil})

	for name, invalid := range map[string]NewRecord{"partition": {Partition: new(-1)}, "timestamp": {Timestamp: time.UnixMilli(-1)}} {
		func() {
			defer func() { equal(t, strings.Contains(fmt.Sprint(recover()), "`records[1]."+name+"` is -1"), true) }()
			shared.Produce("t", Text("b"), invalid)
		}()
	}
	equal(t, cluster.Produce("t"), []Position{})
	cluster.CreateTopic(Topic{Name: "u:2"})
	at := time.UnixMilli(time.Now().UnixMilli())
	large := NewRecord{Key: []byte{}, Value: []byte(strings.Repeat("\n#1\n", 50_000)), Partition: new(1), Timestamp: at}
	equal(t, cluster.Produce("u", large, NewRecord{}, large), []Position{{1, 0}, {0, 0}, {1, 1}})
	equal(t, cluster.Records("u")[2], Record{Position{1, 1}, "u", at, large.Key, large.Value, map[string][]byte{}, "", ""})

	func() {
		defer func() { equal(t, errors.Is(recover().(error), context.Canceled), true) }()
		shared.WithContext(ctx).WaitForRecord("t", func(Record) bool { cancel(); return false }, Fields{"timeoutMs": 3_600_000})
	}()
	equal(t, errors.Is(cluster.CallContext(ctx, "now", nil, nil), context.Canceled), true)
	equal(t, len(cluster.Records("t")), 1)
	_, err = Open(ctx)
	equal(t, errors.Is(err, context.Canceled), true)
	shared.Close()
	equal(t, codeOf(cluster.Call("now", nil, nil)), "STOPPED")
}

func TestErrorHasLastLogLines(t *testing.T) {
	t.Setenv("NODE_OPTIONS", "--no-such-option")
	p, err := startProcess()
	equal(t, err, nil)
	if err := p.call(context.Background(), "start", Fields{}, nil, nil); err == nil || !strings.Contains(err.Error(), "--no-such-option") {
		t.Fatal(err)
	}
}
