package holdfast

// Option is an option of [Start].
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

// From starts the cluster with the data of a snapshot file.
func From(path string) Option { return With("from", path) }
