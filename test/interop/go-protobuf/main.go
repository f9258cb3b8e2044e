// Confluent's Protobuf serializer for Go, driven by test/support/protobuf-serializers.ts.
package main

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"log"
	"os"

	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/protobuf"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

type job struct {
	Topic, Mode, Message, Json, Bytes, Files string
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	var jobs []job
	must(0, json.Unmarshal([]byte(os.Args[2]), &jobs))
	for _, each := range jobs {
		fmt.Println(run(os.Args[1], each))
	}
}

func run(url string, each job) string {
	var set descriptorpb.FileDescriptorSet
	must(0, proto.Unmarshal(must(os.ReadFile(each.Files)), &set))
	types := dynamicpb.NewTypes(must(protodesc.NewFiles(&set)))
	create := func(name string) proto.Message {
		return must(types.FindMessageByName(protoreflect.FullName(name))).New().Interface()
	}
	client := must(schemaregistry.NewClient(schemaregistry.NewConfig(url)))
	if each.Mode == "read" {
		deserializer := must(protobuf.NewDeserializer(client, serde.ValueSerde, protobuf.NewDeserializerConfig()))
		deserializer.MessageFactory = func(_ string, name string) (any, error) { return create(name), nil }
		message := must(deserializer.Deserialize(each.Topic, must(hex.DecodeString(each.Bytes)))).(proto.Message)
		return fmt.Sprintf("%s %x", message.ProtoReflect().Descriptor().FullName(), must(proto.MarshalOptions{Deterministic: true}.Marshal(message)))
	}
	config := protobuf.NewSerializerConfig()
	config.AutoRegisterSchemas = each.Mode == "register"
	config.UseLatestVersion = each.Mode == "latest"
	config.NormalizeSchemas = each.Mode == "normalize"
	message := create(each.Message)
	must(0, protojson.Unmarshal([]byte(each.Json), message))
	serializer := must(protobuf.NewSerializer(client, serde.ValueSerde, config))
	return hex.EncodeToString(must(serializer.Serialize(each.Topic, message)))
}
