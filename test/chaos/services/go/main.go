// Sample services for `holdfast chaos`. The argument selects a variant; test/chaos/frameworks/go.long.test.ts has the verdicts.
package main

import (
	"bytes"
	"log"
	"os"
	"strings"
)

func main() {
	brokers := strings.Split(os.Getenv("KAFKA_BROKERS"), ",")
	if variant, isWatermill := strings.CutPrefix(os.Args[1], "watermill-"); isWatermill {
		billWithWatermill(brokers, variant)
	} else {
		billWithKafkaGo(brokers, os.Args[1])
	}
}

func isOrder(value []byte) bool {
	return bytes.HasPrefix(value, []byte(`{"id"`))
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
