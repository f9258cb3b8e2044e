package main

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sr"
)

// registry runs franz-go's client of the schema registry for test/support/registry-clients.ts.
func registry(urls []string) {
	client, err := sr.NewClient(sr.URLs(urls...), sr.HTTPClient(&http.Client{Timeout: 30 * time.Second}))
	must(err)
	ctx := context.Background()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var topic string
		var round byte
		_, err := fmt.Sscan(lines.Text(), &topic, &round)
		must(err)
		schema, index, payload := order(topic, round)
		created, err := client.CreateSchema(ctx, topic+"-value", schema)
		must(err)
		stored, err := client.SchemaByID(ctx, created.ID)
		must(err)
		if created.Version != int(round)+1 || stored.Type != schema.Type || !strings.Contains(stored.Schema, fmt.Sprintf("v%d", round)) {
			must(fmt.Errorf("registered %v, but read %v", created, stored))
		}
		header, err := new(sr.ConfluentHeader).AppendEncode(nil, created.ID, index)
		must(err)
		fmt.Printf("%x%x\n", header, payload)
	}
}

// order returns a schema, the index of its message, and an encoded order. franz-go has no codecs.
func order(format string, id byte) (sr.Schema, []int, string) {
	switch format {
	case "avro":
		const text = `{"type":"record","name":"Order","doc":"v%d","fields":[{"name":"id","type":"int"},{"name":"counts","type":{"type":"map","values":"int"}}]}`
		return sr.Schema{Type: sr.TypeAvro, Schema: fmt.Sprintf(text, id)}, nil, fmt.Sprintf("%c\x02\x04é\x04\x00", 2*id)
	case "protobuf":
		const text = `syntax = "proto3"; option go_package = "v%d"; message Order { int32 id = 1; map<string, int32> counts = 2; }`
		return sr.Schema{Type: sr.TypeProtobuf, Schema: fmt.Sprintf(text, id)}, []int{0}, fmt.Sprintf("\x08%c\x12\x06\x0a\x02é\x10\x02", id)
	default:
		const text = `{"title":"v%d","type":"object"}`
		return sr.Schema{Type: sr.TypeJSON, Schema: fmt.Sprintf(text, id)}, nil, fmt.Sprintf(`{"id":%d,"counts":{"é":2}}`, id)
	}
}
