package holdfast

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// Option is an option of [Start]. Repeated topics and properties add up, and the last of a name counts.
// Any other option replaces its earlier value.
type Option struct {
	name  string
	value any
}

// With sets any option of the embedded API, as in With("secure", true).
func With(name string, value any) Option { return Option{name, value} }

// Topics creates topics: "orders", "orders:3" (3 partitions) or "orders:3:2" (and 2 replicas).
func Topics(topics ...string) Option { return With("topics", topics) }

// Brokers sets the number of brokers. The default is 3.
func Brokers(count int) Option { return With("brokers", count) }

// Properties sets broker configs, using Kafka's names.
func Properties(properties map[string]string) Option { return With("properties", properties) }

// SeedFile creates the topics, users and records of a seed file.
func SeedFile(path string) Option { return With("seedFile", path) }

// Compose starts the brokers of compose files, with their ports, configs, logins, topics and registry.
func Compose(files ...string) Option { return With("compose", files) }

// From starts the cluster with the data of a snapshot file.
func From(path string) Option { return With("from", path) }

// combine returns the parameters that the options stand for.
func combine(options []Option) (Fields, error) {
	params, topics, properties := Fields{}, []any{}, Fields{}
	for _, option := range options {
		var err error
		switch option.name {
		case "topics":
			var more []any
			err = convert(option.value, &more)
			for _, added := range more {
				topics = slices.DeleteFunc(topics, func(topic any) bool { return nameOf(topic) == nameOf(added) })
			}
			topics = append(topics, more...)
			params["topics"] = topics
		case "properties":
			var more Fields
			err = convert(option.value, &more)
			properties = merged(properties, more)
			params["properties"] = properties
		default:
			params[option.name] = option.value
		}
		if err != nil {
			return nil, fmt.Errorf("holdfast: invalid option %s: %w", option.name, err)
		}
	}
	return params, nil
}

func convert(value, result any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber() // A float64 would round a large integer.
	return decoder.Decode(result)
}

func nameOf(topic any) string {
	if fields, ok := topic.(map[string]any); ok {
		topic = fields["name"]
	}
	name, _, _ := strings.Cut(fmt.Sprint(topic), ":")
	return name
}
