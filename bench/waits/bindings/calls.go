// Makes the calls that ../wait-for.ts measures.
package main

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"os"

	"holdfast"
)

func finish(task string) {
	fmt.Println(task)
	_, _ = fmt.Scanln() // The line is empty.
}

func main() {
	content, err := os.ReadFile("values")
	if err != nil {
		log.Fatal(err)
	}
	values := bytes.Split(content, []byte("\n"))
	var records []holdfast.NewRecord
	for at, value := range values {
		records = append(records, holdfast.NewRecord{Key: fmt.Appendf(nil, "k%d", at), Value: value})
	}
	cluster, err := holdfast.Open(context.Background(), holdfast.Brokers(1), holdfast.Topics("t"))
	if err != nil {
		log.Fatal(err)
	}
	defer cluster.Close()
	finish("start")
	cluster.Produce("t", records...)
	finish("produce")
	isLast := func(record holdfast.Record) bool { return bytes.Equal(record.Value, values[len(values)-1]) }
	cluster.WaitForRecord("t", isLast, holdfast.Fields{"timeoutMs": 600_000})
	finish("waitFor")
	cluster.Records("t")
	finish("records")
}
