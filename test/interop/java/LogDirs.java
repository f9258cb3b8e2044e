import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartitionReplica;

/**
 * Calls the Admin client for partition 0 of a topic on broker 1. The arguments are the servers, the
 * topic and, to move the replica, a log directory. Without a directory, prints where the replica is.
 */
public final class LogDirs {
  public static void main(String[] args) throws Exception {
    TopicPartitionReplica replica = new TopicPartitionReplica(args[1], 0, 1);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0], "enable.metrics.push", "false"))) {
      if (args.length > 2) {
        admin.alterReplicaLogDirs(Map.of(replica, args[2])).all().get();
        System.out.println("accepted");
        return;
      }
      var info = admin.describeReplicaLogDirs(List.of(replica)).all().get().get(replica);
      System.out.println("current " + info.getCurrentReplicaLogDir() + ", lag " + info.getCurrentReplicaOffsetLag()
          + "; future " + info.getFutureReplicaLogDir() + ", lag " + Long.signum(info.getFutureReplicaOffsetLag()));
      new TreeMap<>(admin.describeLogDirs(List.of(1)).allDescriptions().get().get(1)).forEach((path, directory) ->
          directory.replicaInfos().forEach((partition, log) -> {
            if (partition.topic().equals(args[1])) System.out.println(path + " has " + partition + ", isFuture " + log.isFuture());
          }));
    } catch (ExecutionException error) {
      System.out.println(error.getCause().getClass().getSimpleName());
    }
  }
}
