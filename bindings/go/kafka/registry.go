package kafka

import (
	"context"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"holdfast"
)

const store = "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS"

// running has the *settings of each *holdfast.Cluster that has not been terminated.
var running sync.Map

// SchemaRegistryContainer serves the built-in registry of a running broker, in place of Confluent's image.
type SchemaRegistryContainer struct {
	withoutDocker
	// URL is the registry's address.
	URL     string
	port    int
	cluster *holdfast.Cluster
	close   func() error
	closed  atomic.Bool
}

// RunSchemaRegistry replaces testcontainers.Run for a registry. It has the options of [Run].
func RunSchemaRegistry(ctx context.Context, _ string, options ...any) (*SchemaRegistryContainer, error) {
	s := settings{env: Env{}}
	if err := s.apply(options); err != nil {
		return nil, err
	}
	return s.openRegistry(ctx)
}

// GenericContainer replaces testcontainers.GenericContainer for a registry's GenericContainerRequest.
func GenericContainer(ctx context.Context, request any) (*SchemaRegistryContainer, error) {
	s := settings{env: Env{}}
	if value := reflect.ValueOf(request); value.Kind() == reflect.Struct {
		if err := s.read(value); err != nil {
			return nil, fmt.Errorf("holdfast: %w", err)
		}
	}
	if !strings.Contains(s.image, "schema-registry") {
		return nil, fmt.Errorf("holdfast: the image %q is not a schema registry, and a broker needs kafka.Run: %w", s.image, ErrNeedsContainer)
	}
	return s.openRegistry(ctx)
}

func (s *settings) openRegistry(ctx context.Context) (*SchemaRegistryContainer, error) {
	cluster, err := s.findCluster()
	if err != nil {
		return nil, err
	}
	port := portOf(s.env["SCHEMA_REGISTRY_LISTENERS"]).Int()
	if port == 0 {
		port = 8081
	}
	url, closePort, err := cluster.OpenRegistry(ctx, s.fixedPort(port), s.env)
	if err != nil {
		return nil, err
	}
	c := &SchemaRegistryContainer{URL: url, port: port, cluster: cluster, close: closePort}
	c.withoutDocker = withoutDocker{"holdfast-registry-" + portOf(url).Port(), s, c.isUp}
	return c, nil
}

func (s *settings) findCluster() (*holdfast.Cluster, error) {
	words := regexp.MustCompile("[,:/]+").Split(s.env[store], -1)
	var joined, named []*holdfast.Cluster
	running.Range(func(cluster, value any) bool {
		if broker := value.(*settings); len(s.networks) == 0 || overlap(broker.networks, s.networks) {
			joined = append(joined, cluster.(*holdfast.Cluster))
			if overlap(broker.aliases, words) {
				named = append(named, cluster.(*holdfast.Cluster))
			}
		}
		return true
	})
	if len(named) == 0 {
		named = joined
	}
	if len(named) != 1 {
		return nil, fmt.Errorf("holdfast: the registry needs one running broker in its network, but there are %d; "+
			"start that first, and name its alias in %s", len(named), store)
	}
	return named[0], nil
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(each string) bool { return slices.Contains(b, each) })
}

func (c *SchemaRegistryContainer) isUp() bool {
	_, exists := running.Load(c.cluster)
	return exists && !c.closed.Load()
}

// Start has no effect on a running registry, and otherwise returns ErrNeedsContainer.
func (c *SchemaRegistryContainer) Start(context.Context) error {
	if c.isUp() {
		return nil
	}
	return needs("Start")
}

// Stop returns ErrNeedsContainer. Terminate closes the registry's port for good.
func (c *SchemaRegistryContainer) Stop(context.Context, *time.Duration) error { return needs("Stop") }

// MappedPort returns the registry's port, for its port in the container.
func (c *SchemaRegistryContainer) MappedPort(_ context.Context, given any) (Port, error) {
	if port := asPort(given); port.Int() != c.port {
		return "", fmt.Errorf("holdfast: port %s is not mapped; use %d", port, c.port)
	}
	return portOf(c.URL), nil
}

// Endpoint returns HOST:PORT, after the scheme unless that is empty.
func (c *SchemaRegistryContainer) Endpoint(ctx context.Context, scheme string) (string, error) {
	return endpoint(ctx, c, c.port, scheme)
}

// PortEndpoint is like Endpoint, for the registry's port in the container.
func (c *SchemaRegistryContainer) PortEndpoint(ctx context.Context, port any, scheme string) (string, error) {
	return endpoint(ctx, c, port, scheme)
}

// Terminate closes the registry's port. The container may be nil.
func (c *SchemaRegistryContainer) Terminate(context.Context, ...any) error {
	if c == nil || !c.isUp() {
		return nil
	}
	c.closed.Store(true)
	return c.close()
}
