package holdfast;

import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Undoes the changes of one test or class. JUnit closes it last, after other extensions and
 * {@code @AutoClose} fields, and also if the test is skipped or its constructor fails. Older versions
 * of JUnit only close a CloseableResource.
 */
final class Changes implements ExtensionContext.Store.CloseableResource, AutoCloseable {
  private final Map<Cluster, Snapshot> before = new LinkedHashMap<>();

  /** Takes a snapshot, unless there is one of this cluster already. */
  void track(Cluster cluster) {
    before.computeIfAbsent(cluster, Cluster::snapshot);
  }

  /** Restores the clusters. Further calls do nothing. */
  @Override
  public void close() {
    try {
      Remote.cleanUp(() -> before.forEach(Changes::undo));
    } finally {
      before.clear();
    }
  }

  private static void undo(Cluster cluster, Snapshot snapshot) {
    try {
      // The restore comes first, because a cluster with damaged data may never heal.
      cluster.restore(snapshot);
      cluster.healAll();
      snapshot.release();
    } catch (HoldfastException error) {
      // Spring's @DirtiesContext may have stopped the cluster already.
      if (!error.code().equals("STOPPED")) throw error;
    }
  }
}
