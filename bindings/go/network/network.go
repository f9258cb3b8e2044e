// Package network replaces the package of this name in Testcontainers, for a network that only joins a schema registry
// to its broker. Docker does not know such a network.
package network

import (
	"context"
	"fmt"
	"sync/atomic"
)

var count atomic.Int64

// DockerNetwork is only a name.
type DockerNetwork struct{ ID, Name string }

// New returns a network. It never fails.
func New(context.Context, ...any) (*DockerNetwork, error) {
	name := newName()
	return &DockerNetwork{name, name}, nil
}

func newName() string { return fmt.Sprint("holdfast-without-docker-", count.Add(1)) }

// SetTerminationSignal has no effect.
func (*DockerNetwork) SetTerminationSignal(chan bool) {}

// Remove has no effect.
func (*DockerNetwork) Remove(context.Context) error { return nil }

// Option puts a broker or a registry into a network.
type Option struct {
	Name    string
	Aliases []string
}

// WithNetwork returns the option for a network.
func WithNetwork(aliases []string, network *DockerNetwork) Option {
	return Option{network.Name, aliases}
}

// WithNetworkName is like [WithNetwork], for a network's name.
func WithNetworkName(aliases []string, name string) Option { return Option{name, aliases} }

// WithBridgeNetwork returns the option for Docker's default network.
func WithBridgeNetwork() Option { return Option{Name: "bridge"} }

// WithNewNetwork returns the option for a new network.
func WithNewNetwork(_ context.Context, aliases []string, _ ...any) Option {
	return Option{newName(), aliases}
}

// Setting is an option of [New]. None has an effect.
type Setting struct{}

// WithAttachable has no effect.
func WithAttachable() Setting { return Setting{} }

// WithCheckDuplicate has no effect.
func WithCheckDuplicate() Setting { return Setting{} }

// WithDriver has no effect.
func WithDriver(string) Setting { return Setting{} }

// WithEnableIPv6 has no effect.
func WithEnableIPv6() Setting { return Setting{} }

// WithInternal has no effect.
func WithInternal() Setting { return Setting{} }

// WithLabels has no effect.
func WithLabels(map[string]string) Setting { return Setting{} }

// WithIPAM has no effect.
func WithIPAM(any) Setting { return Setting{} }
