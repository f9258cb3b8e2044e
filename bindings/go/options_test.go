package holdfast

import (
	"encoding/json"
	"math"
	"testing"
)

func TestOptionsKeepLargeIntegers(t *testing.T) {
	params, err := combine([]Option{With("properties", Fields{"log.retention.ms": int64(math.MaxInt64)})})
	if err != nil {
		t.Fatal(err)
	}
	if text, _ := json.Marshal(params); string(text) != `{"properties":{"log.retention.ms":9223372036854775807}}` {
		t.Errorf("got %s", text)
	}
}
