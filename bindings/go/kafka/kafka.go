// Package kafka replaces the Kafka module of Testcontainers with one broker that needs no container.
package kafka

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"holdfast"
)

// ErrNeedsContainer is the error of the methods and options that only a container has.
var ErrNeedsContainer = errors.New("this needs a container, but Holdfast runs without one; " +
	"use Cluster for topics, faults and the schema registry, or run Holdfast's image with Testcontainers")

// KafkaContainer is a running broker.
type KafkaContainer struct {
	withoutDocker
	// Cluster has all methods of Holdfast. In a test, use Cluster.For(t).
	Cluster *holdfast.Cluster
	// ClusterID is the value of WithClusterID. The broker reports its own id, as in Testcontainers.
	ClusterID string
}

// Env is an option with variables such as KAFKA_NUM_PARTITIONS.
type Env map[string]string

// WithClusterID sets the field ClusterID.
func WithClusterID(id string) Env { return Env{"CLUSTER_ID": id} }

// WithTLS makes [Run] fail, because the container would generate its certificates.
func WithTLS() error {
	return fmt.Errorf("WithTLS: copy a key store and set KAFKA_SSL_* instead: %w", ErrNeedsContainer)
}

// Run starts a broker; the image is not pulled. An option is an [Env], a [holdfast.Option], or an option of
// Testcontainers, of which the variables, files and ports have an effect.
func Run(ctx context.Context, image string, options ...any) (*KafkaContainer, error) {
	s := settings{image: image, env: Env{"KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": "1", "KAFKA_LISTENERS": "PLAINTEXT://:9093"}}
	if err := s.apply(options); err != nil {
		return nil, err
	}
	ports := []exposedPort{{9093, max(s.fixedPort(9093), s.fixedPort(9092))}}
	for _, port := range s.ports {
		isKnown := slices.ContainsFunc(ports, func(each exposedPort) bool { return each.Container == port.Container })
		if port.Container != 9092 && !isKnown {
			ports = append(ports, exposedPort{port.Container, s.fixedPort(port.Container)})
		}
	}
	container := holdfast.Fields{"image": s.image, "ports": ports, "files": append([]holdfast.Fields{}, s.files...)}
	own := []holdfast.Option{holdfast.Brokers(1), holdfast.With("kafkaConfig", s.env), holdfast.With("container", container)}
	cluster, err := holdfast.Open(ctx, append(own, s.options...)...)
	if err != nil {
		return nil, err
	}
	running.Store(cluster, &s)
	c := &KafkaContainer{Cluster: cluster, ClusterID: s.env["CLUSTER_ID"]}
	c.withoutDocker = withoutDocker{"holdfast-" + cluster.ClusterID, &s, c.isUp}
	return c, nil
}

// RunContainer is like Run, with the default image of Testcontainers.
func RunContainer(ctx context.Context, options ...any) (*KafkaContainer, error) {
	return Run(ctx, "confluentinc/confluent-local:7.5.0", options...)
}

// Brokers returns the broker's address.
func (c *KafkaContainer) Brokers(context.Context) ([]string, error) { return c.Cluster.BrokerList, nil }

// BrokersTLS returns ErrNeedsContainer, like [WithTLS].
func (c *KafkaContainer) BrokersTLS(context.Context) ([]string, error) {
	return nil, needs("BrokersTLS")
}

// TLSConfig returns ErrNeedsContainer, like [WithTLS].
func (c *KafkaContainer) TLSConfig() (*tls.Config, error) { return nil, needs("TLSConfig") }

func (c *KafkaContainer) isUp() bool {
	_, exists := running.Load(c.Cluster)
	return exists && c.Cluster.Broker(c.Cluster.BrokerIDs[0]).IsUp()
}

// Port is a port such as "9093/tcp".
type Port string

// Port returns the number as text.
func (p Port) Port() string { return strings.TrimSuffix(string(p), "/tcp") }

// Int returns the number, or 0 if the port is invalid.
func (p Port) Int() int {
	number, _ := strconv.Atoi(p.Port())
	return number
}

// Num returns the number, or 0 if the port is invalid.
func (p Port) Num() uint16 {
	number, err := strconv.ParseUint(p.Port(), 10, 16)
	if err != nil {
		return 0
	}
	return uint16(number)
}

// Proto returns "tcp".
func (p Port) Proto() string { return "tcp" }

// String returns the port with its protocol.
func (p Port) String() string { return string(p) }

// IsZero returns whether the port is empty.
func (p Port) IsZero() bool { return p == "" }

// IsValid returns whether the port has a number.
func (p Port) IsValid() bool { return p.Num() != 0 }

// asPort converts a string, a [Port], or the port of any release of Testcontainers.
func asPort(port any) Port { return Port(fmt.Sprint(port)) }

// endpoint returns HOST:PORT for a port in the container, after the scheme unless that is empty.
func endpoint(ctx context.Context, c Container, port any, scheme string) (string, error) {
	mapped, err := c.MappedPort(ctx, port)
	if err != nil {
		return "", err
	}
	return strings.TrimPrefix(scheme+"://localhost:"+mapped.Port(), "://"), nil
}

// Endpoint returns the broker's HOST:PORT, after the scheme unless that is empty.
func (c *KafkaContainer) Endpoint(ctx context.Context, scheme string) (string, error) {
	return endpoint(ctx, c, "9093", scheme)
}

// PortEndpoint is like Endpoint, for a port in the container.
func (c *KafkaContainer) PortEndpoint(ctx context.Context, port any, scheme string) (string, error) {
	return endpoint(ctx, c, port, scheme)
}

// MappedPort returns the broker's port, for Kafka's port in the container. That is a string such as "9093/tcp", a [Port]
// or a nat.Port, because the releases of Testcontainers differ.
func (c *KafkaContainer) MappedPort(_ context.Context, given any) (Port, error) {
	port := asPort(given)
	if mapped, found := c.Cluster.MappedPorts[port.Int()]; found {
		return Port(strconv.Itoa(mapped) + "/tcp"), nil
	}
	if port.Int() != 9092 && port.Int() != 9093 {
		return "", fmt.Errorf("holdfast: port %s is not mapped; use 9092 or 9093", port)
	}
	return portOf(c.Cluster.BrokerList[0]), nil
}

// portOf returns the port at the end of an address.
func portOf(address string) Port {
	return Port(strings.TrimSuffix(address[strings.LastIndex(address, ":")+1:], "/") + "/tcp")
}

// Stop shuts the broker down, and keeps its data and port for Start.
func (c *KafkaContainer) Stop(ctx context.Context, _ *time.Duration) error {
	for _, id := range c.Cluster.BrokerIDs {
		if err := c.Cluster.Broker(id).CallContext(ctx, "stop", nil, nil); err != nil {
			return err
		}
	}
	return nil
}

// Start starts the broker if it is down.
func (c *KafkaContainer) Start(ctx context.Context) error {
	return c.Cluster.CallContext(ctx, "healAll", nil, nil)
}

// Terminate stops the broker and deletes its data. The container may be nil.
func (c *KafkaContainer) Terminate(context.Context, ...any) error {
	if c != nil {
		running.Delete(c.Cluster)
		c.Cluster.Close()
	}
	return nil
}

// Container is a broker or a registry.
type Container interface {
	Host(context.Context) (string, error)
	MappedPort(context.Context, any) (Port, error)
	Terminate(context.Context, ...any) error
}

// TerminateContainer replaces testcontainers.TerminateContainer.
func TerminateContainer(c Container, _ ...any) error {
	if c == nil {
		return nil
	}
	return c.Terminate(context.Background())
}

// CleanupContainer replaces testcontainers.CleanupContainer.
func CleanupContainer(t testing.TB, c Container, _ ...any) {
	t.Cleanup(func() {
		if err := TerminateContainer(c); err != nil {
			t.Error(err)
		}
	})
}
