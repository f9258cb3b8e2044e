package kafka

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"holdfast"
	"holdfast/network"
)

// request and customizer have the shapes of their namesakes in Testcontainers.
type request struct {
	Image              string
	Env                map[string]string
	Networks           []string
	Files              []file
	ExposedPorts       []string
	Cmd                []string
	HostConfigModifier func(*hostConfig)
}

type hostConfig struct {
	Binds        []string
	PortBindings map[Port][]struct{ HostPort string }
}

type file struct {
	Reader            io.Reader
	ContainerFilePath string
}

type customizer request

func (c customizer) Customize(r *request) error {
	*r = request(c)
	return nil
}

func TestContainerKeepsItsRecordsAcrossAStop(t *testing.T) {
	ctx := context.Background()
	id := customizer{Env: Env{"KAFKA_NODE_ID": "7"}}
	container, err := Run(ctx, "confluentinc/confluent-local:7.5.0", WithClusterID("shop"), id, holdfast.Topics("orders"))
	CleanupContainer(t, container)
	if err != nil {
		t.Fatal(err)
	}
	cluster := container.Cluster.For(t)
	cluster.Produce("orders", holdfast.Text("tea"))
	if err := container.Stop(ctx, nil); err != nil || cluster.Broker(7).IsUp() || container.IsRunning() {
		t.Fatalf("the broker did not stop: %v", err)
	}
	if err := container.Start(ctx); err != nil || len(cluster.Records("orders")) != 1 || !container.IsRunning() {
		t.Fatalf("the record did not return: %v", err)
	}
	if brokers, err := container.Brokers(ctx); err != nil || len(brokers) != 1 || container.ClusterID != "shop" {
		t.Fatalf("got %v in %q and %v, want one broker in shop", brokers, container.ClusterID, err)
	}
}

func TestCopiedJaasFileOpensAFurtherListener(t *testing.T) {
	jaas := "KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_shop=example; };"
	container, err := Run(context.Background(), "", customizer{
		Env: Env{
			"KAFKA_LISTENERS":               "PLAINTEXT://:9093,SASL_PLAINTEXT://:9095",
			"KAFKA_SASL_ENABLED_MECHANISMS": "PLAIN",
			"KAFKA_OPTS":                    "-Djava.security.auth.login.config=/jaas.conf",
		},
		Files:        []file{{strings.NewReader(jaas), "/jaas.conf"}},
		ExposedPorts: []string{"9095/tcp"},
	})
	CleanupContainer(t, container)
	if err != nil {
		t.Fatal(err)
	}
	if port, err := container.MappedPort(context.Background(), "9095/tcp"); err != nil || port.Int() == container.Cluster.Broker(1).Port {
		t.Fatalf("got %s and %v, want a further port", port, err)
	}
	type natPort string
	for _, given := range []any{"9093/tcp", Port("9093"), natPort("9093/tcp")} {
		port, err := container.MappedPort(context.Background(), given)
		address, _ := container.PortEndpoint(context.Background(), given, "")
		if err != nil || int(port.Num()) != container.Cluster.Broker(1).Port || address != container.Cluster.BootstrapServers {
			t.Fatalf("got %s, %s and %v for a %T, want the broker's port", port, address, err, given)
		}
	}
}

func TestRegistryJoinsTheBrokerInItsNetwork(t *testing.T) {
	ctx := context.Background()
	shared, _ := network.New(ctx)
	broker, err := Run(ctx, "", network.WithNetwork([]string{"kafka"}, shared))
	CleanupContainer(t, broker)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := RunSchemaRegistry(ctx, "", customizer{Networks: []string{"other"}}); err == nil {
		t.Fatal("a registry started in a network without a broker")
	}
	registry, err := GenericContainer(ctx, request{Image: "confluentinc/cp-schema-registry", Networks: []string{shared.Name}})
	CleanupContainer(t, registry)
	if err != nil {
		t.Fatal(err)
	}
	url, _ := registry.PortEndpoint(ctx, "8081/tcp", "http")
	response, err := http.Get(url + "/subjects")
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("got %v and %v, want the subjects", response, err)
	}
	response.Body.Close()
}

func TestAModifierProvidesFilesAndPorts(t *testing.T) {
	s := settings{env: Env{}}
	err := s.apply([]any{customizer{HostConfigModifier: func(config *hostConfig) {
		config.Binds = []string{"/own/secrets:/etc/kafka/secrets:ro"}
		config.PortBindings["9093/tcp"] = []struct{ HostPort string }{{"19093"}}
	}}})
	if err != nil || s.fixedPort(9093) != 19093 || s.files[0]["source"] != "/own/secrets" || s.files[0]["target"] != "/etc/kafka/secrets" {
		t.Fatalf("got %v, %v and %v", s.ports, s.files, err)
	}
}

func TestOptionsThatNeedAContainerAreRejected(t *testing.T) {
	for _, option := range []any{WithTLS(), customizer{Cmd: []string{"own.sh"}}} {
		if _, err := Run(context.Background(), "", option); !errors.Is(err, ErrNeedsContainer) {
			t.Errorf("got %v for %v, want ErrNeedsContainer", err, option)
		}
	}
}

func TestOtherImagesNeedAContainer(t *testing.T) {
	if _, err := GenericContainer(context.Background(), request{Image: "postgres"}); !errors.Is(err, ErrNeedsContainer) {
		t.Fatalf("got %v, want ErrNeedsContainer", err)
	}
}
