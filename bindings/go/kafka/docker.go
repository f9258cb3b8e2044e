package kafka

import (
	"context"
	"fmt"
	"io"
)

// withoutDocker has the methods of a Docker container that brokers and registries share.
type withoutDocker struct {
	name     string
	settings *settings
	isUp     func() bool
}

// State is the part of a container's state that exists without Docker.
type State struct {
	Running bool
	// Status is "running" or "exited".
	Status string
}

func needs(method string) error { return fmt.Errorf("holdfast: %s: %w", method, ErrNeedsContainer) }

// Host returns "localhost".
func (withoutDocker) Host(context.Context) (string, error) { return "localhost", nil }

// GetContainerID returns a name for logs, which Docker does not know.
func (c withoutDocker) GetContainerID() string { return c.name }

// SessionID is the same as GetContainerID.
func (c withoutDocker) SessionID() string { return c.name }

// Name is like GetContainerID, with Docker's leading slash.
func (c withoutDocker) Name(context.Context) (string, error) { return "/" + c.name, nil }

// IsRunning returns whether clients can connect.
func (c withoutDocker) IsRunning() bool { return c.isUp() }

// State is like IsRunning.
func (c withoutDocker) State(context.Context) (*State, error) {
	if c.isUp() {
		return &State{true, "running"}, nil
	}
	return &State{false, "exited"}, nil
}

// ContainerIP returns the loopback address.
func (withoutDocker) ContainerIP(context.Context) (string, error) { return "127.0.0.1", nil }

// ContainerIPs returns the loopback address.
func (withoutDocker) ContainerIPs(context.Context) ([]string, error) {
	return []string{"127.0.0.1"}, nil
}

// Networks returns the networks that the options have named.
func (c withoutDocker) Networks(context.Context) ([]string, error) { return c.settings.networks, nil }

// NetworkAliases returns the aliases, which apply in each of the networks.
func (c withoutDocker) NetworkAliases(context.Context) (map[string][]string, error) {
	aliases := map[string][]string{}
	for _, name := range c.settings.networks {
		aliases[name] = c.settings.aliases
	}
	return aliases, nil
}

// GetLogProductionErrorChannel returns nil, because there is no log.
func (withoutDocker) GetLogProductionErrorChannel() <-chan error { return nil }

// SetLogger has no effect.
func (withoutDocker) SetLogger(any) {}

// SetProvider has no effect.
func (withoutDocker) SetProvider(any) {}

// SetTerminationSignal has no effect.
func (withoutDocker) SetTerminationSignal(chan bool) {}

// FollowOutput has no effect.
func (withoutDocker) FollowOutput(any) {}

// StartLogProducer has no effect.
func (withoutDocker) StartLogProducer(context.Context, ...any) error { return nil }

// StopLogProducer has no effect.
func (withoutDocker) StopLogProducer() error { return nil }

// Exec returns ErrNeedsContainer.
func (withoutDocker) Exec(context.Context, []string, ...any) (int, io.Reader, error) {
	return 0, nil, needs("Exec")
}

// Logs returns ErrNeedsContainer.
func (withoutDocker) Logs(context.Context) (io.ReadCloser, error) {
	return nil, needs("Logs")
}

// Inspect returns ErrNeedsContainer.
func (withoutDocker) Inspect(context.Context) (any, error) {
	return nil, needs("Inspect")
}

// Ports returns ErrNeedsContainer.
func (withoutDocker) Ports(context.Context) (any, error) {
	return nil, needs("Ports")
}

// CopyFileFromContainer returns ErrNeedsContainer.
func (withoutDocker) CopyFileFromContainer(context.Context, string) (io.ReadCloser, error) {
	return nil, needs("CopyFileFromContainer")
}

// CopyDirToContainer returns ErrNeedsContainer.
func (withoutDocker) CopyDirToContainer(context.Context, string, string, int64) error {
	return needs("CopyDirToContainer")
}

// CopyFileToContainer returns ErrNeedsContainer.
func (withoutDocker) CopyFileToContainer(context.Context, string, string, int64) error {
	return needs("CopyFileToContainer")
}

// CopyToContainer returns ErrNeedsContainer.
func (withoutDocker) CopyToContainer(context.Context, []byte, string, int64) error {
	return needs("CopyToContainer")
}
