package holdfast;

import java.nio.file.Path;
import java.util.Map;

/** The topics, records, offsets and clock of a cluster at one point in time. */
public final class Snapshot {
  final Remote remote;

  Snapshot(Remote remote) {
    this.remote = remote;
  }

  /** Writes a file for {@link Options#from} and {@code holdfast up --from}. */
  public void save(Path file) {
    remote.call("save", Map.of("file", file.toString()));
  }

  /** Frees the snapshot's memory before the cluster stops. */
  public void release() {
    remote.process().call("release", Map.of("handle", remote.text("handle")));
  }
}
