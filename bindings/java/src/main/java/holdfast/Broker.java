package holdfast;

import java.time.Duration;
import java.util.Map;

/** One broker of a cluster. */
public final class Broker {
  final Remote remote;

  Broker(Remote remote) {
    this.remote = remote;
  }

  /** Returns the broker's id. */
  public int id() {
    return Integer.parseInt(remote.text("id"));
  }

  /** Returns the host and port for clients. */
  public String address() {
    return remote.text("host") + ":" + remote.text("port");
  }

  /** Returns whether the broker is running and not paused. */
  public boolean isUp() {
    return remote.call("isUp").getAsBoolean();
  }

  /** Kills the broker, like SIGKILL. Its data is kept. */
  public void kill() {
    remote.call("kill");
  }

  /** Shuts the broker down cleanly. */
  public void stop() {
    remote.call("stop");
  }

  /** Starts or restarts the broker, and waits until it serves clients. */
  public void restart() {
    remote.call("restart");
  }

  /** Kills the broker and deletes its data. */
  public void wipe() {
    remote.call("wipe");
  }

  /** Damages a log, and returns what was changed. The spec needs a "damage" and a "topic". */
  public Map<String, Object> corrupt(Map<String, ?> spec) {
    return Json.map(remote.call("corrupt", spec));
  }

  /** Pauses the broker, like SIGSTOP. */
  public Fault pause() {
    return new Fault(remote.open("pause", Map.of()));
  }

  /** Delays each write and sync of the broker's disk. */
  public Fault slowDisk(Duration perWrite) {
    return new Fault(remote.open("slowDisk", Map.of("msPerWrite", perWrite.toMillis())));
  }
}
