package holdfast;

import java.util.Map;

/** Topics and groups with a common prefix. The methods accept names without the prefix. */
public final class Namespace extends Client implements AutoCloseable {
  Namespace(Remote remote) {
    super(remote);
  }

  /** Returns the full name of a topic or a group. */
  public String name(String name) {
    return remote.call("topic", Map.of("name", name)).getAsString();
  }

  /** Deletes the topics and groups. */
  @Override
  public void close() {
    Remote.cleanUp(() -> remote.call("reset"));
  }
}
