package kafka

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"strings"

	"holdfast"
	"holdfast/network"
)

// settings are the parts of a container's request that have an effect without Docker.
type settings struct {
	image    string
	env      Env
	ports    []exposedPort
	files    []holdfast.Fields
	options  []holdfast.Option
	networks []string
	aliases  []string
}

// exposedPort has the Host 0 for any free port.
type exposedPort struct {
	Container int `json:"container"`
	Host      int `json:"host"`
}

func (s *settings) apply(options []any) error {
	for _, option := range options {
		switch option := option.(type) {
		case holdfast.Option:
			s.options = append(s.options, option)
		case Env:
			maps.Copy(s.env, option)
		case network.Option:
			if option.Name != "" {
				s.networks = append(s.networks, option.Name)
			}
			s.aliases = append(s.aliases, option.Aliases...)
		case error:
			return fmt.Errorf("holdfast: %w", option)
		default:
			if err := s.customize(option); err != nil {
				return fmt.Errorf("holdfast: option %T: %w", option, err)
			}
		}
	}
	return nil
}

// customize applies an option of Testcontainers. Reflection keeps Docker's client out of this module's dependencies.
func (s *settings) customize(option any) error {
	if option == nil || !reflect.ValueOf(option).MethodByName("Customize").IsValid() {
		return errors.New("it must be a kafka.Env, a holdfast.Option or an option of Testcontainers")
	}
	// Such an option changes its module's private settings, and leaves the request alone.
	if strings.Contains(reflect.TypeOf(option).PkgPath(), "testcontainers-go/modules/") {
		return errors.New("it belongs to a module of Testcontainers; use the option of this name in Holdfast's package")
	}
	method := reflect.ValueOf(option).MethodByName("Customize")
	request := reflect.New(method.Type().In(0).Elem())
	// A suite's own options change the variables in place.
	if env := request.Elem().FieldByName("Env"); env.IsValid() {
		env.Set(reflect.ValueOf(map[string]string(s.env)))
	}
	for _, result := range method.Call([]reflect.Value{request}) {
		if err, failed := result.Interface().(error); failed {
			return err
		}
	}
	return s.read(request.Elem())
}

// read adds the fields of a request of Testcontainers, or of one of Docker's configs.
func (s *settings) read(request reflect.Value) error {
	for _, name := range []string{"Mounts", "LifecycleHooks", "Cmd", "Entrypoint", "VolumesFrom"} {
		if list := request.FieldByName(name); list.IsValid() && list.Len() > 0 {
			return fmt.Errorf("%s: %w", name, ErrNeedsContainer)
		}
	}
	if image := field[string](request, "Image"); image != "" {
		s.image = image
	}
	maps.Copy(s.env, field[map[string]string](request, "Env"))
	if err := s.readDocker(request); err != nil {
		return err
	}
	s.networks = append(s.networks, field[[]string](request, "Networks")...)
	for _, aliases := range field[map[string][]string](request, "NetworkAliases") {
		s.aliases = append(s.aliases, aliases...)
	}
	for _, port := range field[[]string](request, "ExposedPorts") {
		parts := strings.Split(":"+port, ":")
		s.ports = append(s.ports, exposedPort{Port(parts[len(parts)-1]).Int(), Port(parts[len(parts)-2]).Int()})
	}
	files := request.FieldByName("Files")
	for i := 0; files.IsValid() && i < files.Len(); i++ {
		copied := holdfast.Fields{"target": field[string](files.Index(i), "ContainerFilePath")}
		if reader := field[io.Reader](files.Index(i), "Reader"); reader == nil {
			copied["source"] = field[string](files.Index(i), "HostFilePath")
		} else if content, err := io.ReadAll(reader); err == nil {
			copied["base64"] = content
		} else {
			return err
		}
		s.files = append(s.files, copied)
	}
	return nil
}

// readDocker adds the fields that have Docker's own forms, and whatever the request's modifiers set.
func (s *settings) readDocker(request reflect.Value) error {
	for _, variable := range field[[]string](request, "Env") {
		name, value, _ := strings.Cut(variable, "=")
		s.env[name] = value
	}
	for _, bind := range field[[]string](request, "Binds") {
		// The source may begin with a drive letter, but the target always begins with a slash.
		at := strings.LastIndex(bind, ":/")
		if at < 0 {
			return fmt.Errorf("the bind %q must have the form SOURCE:/TARGET", bind)
		}
		target, _, _ := strings.Cut(bind[at+1:], ":")
		s.files = append(s.files, holdfast.Fields{"source": bind[:at], "target": target})
	}
	if ports := request.FieldByName("PortBindings"); ports.IsValid() {
		for port, bindings := range ports.Seq2() {
			for _, binding := range bindings.Seq2() {
				s.ports = append(s.ports, exposedPort{asPort(port).Int(), Port(field[string](binding, "HostPort")).Int()})
			}
		}
	}
	for _, name := range []string{"ConfigModifier", "HostConfigModifier"} {
		if modifier := request.FieldByName(name); modifier.IsValid() && !modifier.IsNil() {
			config := reflect.New(modifier.Type().In(0).Elem())
			// A modifier may add to a map that Testcontainers would have made.
			for _, each := range config.Elem().Fields() {
				if each.Kind() == reflect.Map && each.CanSet() {
					each.Set(reflect.MakeMap(each.Type()))
				}
			}
			modifier.Call([]reflect.Value{config})
			if err := s.read(config.Elem()); err != nil {
				return err
			}
		}
	}
	return nil
}

// fixedPort returns the host's port that is bound to the container's, or 0 if there is none.
func (s *settings) fixedPort(container int) int {
	for _, port := range s.ports {
		if port.Container == container && port.Host != 0 {
			return port.Host
		}
	}
	return 0
}

// field returns a field of a struct, or the zero value if there is none of that name and type.
func field[T any](of reflect.Value, name string) (value T) {
	if found := of.FieldByName(name); found.IsValid() {
		value, _ = found.Interface().(T)
	}
	return value
}
