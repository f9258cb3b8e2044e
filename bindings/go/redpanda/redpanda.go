// Package redpanda replaces the Redpanda module of Testcontainers with one broker that needs no container.
package redpanda

import (
	"context"
	"fmt"
	"strings"

	"holdfast"
	"holdfast/kafka"
	"holdfast/network"
)

// Container is a running broker with its schema registry.
type Container struct{ *kafka.KafkaContainer }

type settings struct {
	env       kafka.Env
	users     map[string]string
	transport string
	// The prefixes of the two protocols are "SASL_" if clients must log in.
	brokerPrefix, registryPrefix string
}

// Option is an option of [Run].
type Option func(*settings)

// WithNewServiceAccount creates a user for SCRAM and for the registry.
func WithNewServiceAccount(name, password string) Option {
	return func(s *settings) { s.users[name] = password }
}

// WithSuperusers names the users to whom ACLs do not apply.
func WithSuperusers(names ...string) Option { return WithBootstrapConfig("superusers", names) }

// WithEnableSASL makes Kafka's clients log in.
func WithEnableSASL() Option { return func(s *settings) { s.brokerPrefix = "SASL_" } }

// WithEnableKafkaAuthorization enforces ACLs.
func WithEnableKafkaAuthorization() Option {
	return WithBootstrapConfig("kafka_enable_authorization", true)
}

// WithEnableSchemaRegistryHTTPBasicAuth makes the registry's clients log in.
func WithEnableSchemaRegistryHTTPBasicAuth() Option {
	return func(s *settings) { s.registryPrefix = "SASL_" }
}

// WithAutoCreateTopics creates a topic when a client first uses it.
func WithAutoCreateTopics() Option { return WithBootstrapConfig("auto_create_topics_enabled", true) }

// WithTLS gives the broker and the registry a certificate and its key, both in PEM.
func WithTLS(certificate, key []byte) Option {
	return func(s *settings) {
		s.transport = "SSL"
		s.env["ssl.keystore.type"] = "PEM"
		s.env["ssl.keystore.certificate.chain"] = string(certificate)
		s.env["ssl.keystore.key"] = string(key)
	}
}

// WithBootstrapConfig sets a property of Redpanda. One without a counterpart in Kafka causes a warning.
func WithBootstrapConfig(name string, value any) Option {
	return func(s *settings) { s.env["redpanda."+name] = fmt.Sprint(value) }
}

// WithListener adds a name by which a registry can refer to this broker. Real containers cannot reach it.
func WithListener(listener string) network.Option {
	host, _, _ := strings.Cut(listener, ":")
	return network.Option{Aliases: []string{host}}
}

// WithEnableWasmTransform makes [Run] fail, because the broker has no transforms.
func WithEnableWasmTransform() error {
	return fmt.Errorf("WithEnableWasmTransform: %w", kafka.ErrNeedsContainer)
}

// HTTPProxyAuthMethod is a way to log in to Redpanda's REST proxy.
type HTTPProxyAuthMethod string

// The values of [WithHTTPProxyAuthMethod].
const (
	HTTPProxyAuthMethodNone      HTTPProxyAuthMethod = "none"
	HTTPProxyAuthMethodHTTPBasic HTTPProxyAuthMethod = "http_basic"
	HTTPProxyAuthMethodOIDC      HTTPProxyAuthMethod = "oidc"
)

// WithHTTPProxyAuthMethod has no effect, because there is no REST proxy.
func WithHTTPProxyAuthMethod(HTTPProxyAuthMethod) Option { return func(*settings) {} }

// WithAdminAPIAuthentication has no effect, because there is no admin API.
func WithAdminAPIAuthentication() Option { return func(*settings) {} }

// Run starts a broker; the image is not pulled. An option is an [Option], or one of [kafka.Run].
func Run(ctx context.Context, image string, options ...any) (*Container, error) {
	env := kafka.Env{"node.id": "0", "redpanda.auto_create_topics_enabled": "false", "redpanda.sasl_mechanisms": "SCRAM"}
	s := settings{env: env, users: map[string]string{}, transport: "PLAINTEXT"}
	others := []any{env}
	for _, option := range options {
		if own, isOwn := option.(Option); isOwn {
			own(&s)
		} else {
			others = append(others, option)
		}
	}
	env["listener.security.protocol.map"] = "PLAINTEXT:" + s.brokerPrefix + s.transport
	env["holdfast.schema.registry.protocol"] = s.registryPrefix + s.transport
	broker, err := kafka.Run(ctx, image, others...)
	if err != nil {
		return nil, err
	}
	if s.brokerPrefix+s.registryPrefix == "" {
		return &Container{broker}, nil
	}
	for name, password := range s.users {
		if err := broker.Cluster.CallContext(ctx, "createUser", holdfast.Fields{"name": name, "password": password}, nil); err != nil {
			return &Container{broker}, err
		}
	}
	return &Container{broker}, nil
}

// RunContainer is like Run, without an image.
func RunContainer(ctx context.Context, options ...any) (*Container, error) {
	return Run(ctx, "redpandadata/redpanda", options...)
}

// KafkaSeedBroker returns the broker's address.
func (c *Container) KafkaSeedBroker(context.Context) (string, error) {
	return c.Cluster.BootstrapServers, nil
}

// SchemaRegistryAddress returns the registry's URL.
func (c *Container) SchemaRegistryAddress(context.Context) (string, error) {
	return strings.Replace(c.Cluster.RegistryURL, "127.0.0.1", "localhost", 1), nil
}

// AdminAPIAddress returns kafka.ErrNeedsContainer.
func (c *Container) AdminAPIAddress(context.Context) (string, error) {
	return "", fmt.Errorf("holdfast: Redpanda's admin API: %w", kafka.ErrNeedsContainer)
}

// HTTPProxyAddress returns kafka.ErrNeedsContainer.
func (c *Container) HTTPProxyAddress(context.Context) (string, error) {
	return "", fmt.Errorf("holdfast: Redpanda's REST proxy: %w", kafka.ErrNeedsContainer)
}

// Terminate stops the broker and deletes its data. The container may be nil.
func (c *Container) Terminate(ctx context.Context, _ ...any) error {
	if c == nil {
		return nil
	}
	return c.KafkaContainer.Terminate(ctx)
}
