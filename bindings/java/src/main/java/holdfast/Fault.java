package holdfast;

/** An active fault. */
public final class Fault implements AutoCloseable {
  final Remote remote;

  Fault(Remote remote) {
    this.remote = remote;
  }

  /** Ends the fault. Further calls do nothing. */
  public void heal() {
    remote.call("heal");
  }

  /** Heals the fault. */
  @Override
  public void close() {
    Remote.cleanUp(this::heal);
  }
}
