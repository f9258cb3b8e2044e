package holdfast.testcontainers;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.PortBinding;
import java.lang.reflect.Method;
import java.util.List;
import java.util.function.Consumer;
import org.testcontainers.utility.DockerImageName;

/** The interface of a container, without Docker and without the image. */
public abstract class StandIn<S extends StandIn<S>> extends org.testcontainers.containers.GenericContainer<S> {
  private static final List<String> HOOKS = List.of("containerIsCreated", "containerIsStarting", "containerIsStarted");

  private final String imageName;

  StandIn(DockerImageName image) {
    super(image);
    imageName = image.asCanonicalNameString();
  }

  @Override
  public String getHost() {
    return "localhost";
  }

  @Override
  public boolean isCreated() {
    return isRunning();
  }

  @Override
  public boolean isHealthy() {
    return isRunning();
  }

  @Override
  public String getDockerImageName() {
    return imageName;
  }

  @Override
  public String toString() {
    return "Holdfast in place of " + imageName;
  }

  @Override
  public DockerClient getDockerClient() {
    throw needsContainer("Running commands, reading logs or calling Docker");
  }

  @Override
  public String getContainerId() {
    throw needsContainer("Copying files or using the container's id");
  }

  @Override
  public InspectContainerResponse getContainerInfo() {
    throw needsContainer("Inspecting the container");
  }

  @Override
  public S withCreateContainerCmdModifier(Consumer<CreateContainerCmd> modifier) {
    warnDropped("withCreateContainerCmdModifier()");
    return self();
  }

  /** Lets a subclass configure itself, and reports the settings that would take effect only in a container. */
  void prepare() {
    configure();
    if (getCommandParts().length > 0) throw needsContainer("withCommand()");
    if (!getVolumesFroms().isEmpty()) throw needsContainer("withVolumesFrom()");
    for (Class<?> type = getClass(); type != StandIn.class; type = type.getSuperclass()) {
      for (Method method : type.getDeclaredMethods()) {
        if (HOOKS.contains(method.getName())) warnDropped(type.getName() + "." + method.getName() + "()");
      }
    }
  }

  private static void warnDropped(String subject) {
    System.getLogger("holdfast").log(System.Logger.Level.WARNING, subject + " has no effect, because Holdfast runs"
        + " without a container. Set configs with withEnv(), and call cluster() after start().");
  }

  /** Returns the host's port that is bound to one of the container's, or 0 if there is none. */
  int fixedPort(List<Integer> ports) {
    return getPortBindings().stream()
        .map(PortBinding::parse)
        .filter(each -> ports.contains(each.getExposedPort().getPort()) && each.getBinding().getHostPortSpec() != null)
        .map(each -> Integer.valueOf(each.getBinding().getHostPortSpec()))
        .findFirst()
        .orElse(0);
  }

  static UnsupportedOperationException needsContainer(String action) {
    return new UnsupportedOperationException(action + " needs a container, but Holdfast runs without one. Use cluster()"
        + " for topics, faults and the schema registry, or run Holdfast's image with the class of Testcontainers.");
  }
}
