package holdfast;

import java.time.Duration;
import java.util.Map;

/** An active hold. */
public final class Hold implements AutoCloseable {
  private final Remote remote;

  Hold(Remote remote) {
    this.remote = remote;
  }

  /** Returns the next held request in order of arrival, waiting up to 15 s. */
  public HeldRequest next() {
    return next(Client.TIMEOUT);
  }

  /** Returns the next held request in order of arrival. */
  public HeldRequest next(Duration timeout) {
    return new HeldRequest(remote.open("next", Map.of("timeoutMs", timeout.toMillis(), "packed", true)));
  }

  /** Stops holding, and releases the requests that are still held. Further calls do nothing. */
  public void end() {
    remote.call("end");
  }

  /** Ends the hold. */
  @Override
  public void close() {
    Remote.cleanUp(this::end);
  }
}
