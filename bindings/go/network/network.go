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
	name := fmt.Sprint("holdfast-without-docker-", count.Add(1))
	return &DockerNetwork{name, name}, nil
}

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
