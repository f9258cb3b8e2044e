package holdfast;

/** A further port of a cluster's schema registry. */
public final class RegistryPort implements AutoCloseable {
  private final Remote remote;

  RegistryPort(Remote remote) {
    this.remote = remote;
  }

  /** Returns the registry's address on this port. */
  public String url() {
    return remote.text("url");
  }

  @Override
  public void close() {
    remote.call("close");
  }
}
