// Every metric of a node, except those of the runtime and of clients. docs/metrics.md is generated from this list.

export interface MetricDefinition {
  readonly type: "gauge" | "counter";
  readonly help: string;
  /** The labels that its samples may have. */
  readonly labels: readonly string[];
}

const gauge = (help: string, ...labels: string[]): MetricDefinition => ({ type: "gauge", help, labels });
const counter = (help: string, ...labels: string[]): MetricDefinition => ({ type: "counter", help, labels });

const HEALTH = {
  holdfast_ack_after_fsync: gauge("1 if acknowledgements wait for fsync."),
  holdfast_audit_dropped_total: counter("Entries that the audit log could not store."),
  holdfast_backup_age_seconds: gauge(
    "Age of the last complete backup in the backup location that is furthest behind, or -1 if none has been reported.",
  ),
  holdfast_backup_place_age_seconds: gauge(
    "Age of the last complete backup in each backup location.",
    "place",
    "command",
  ),
  holdfast_clock_distrusted: gauge(
    "1 while this broker's clock is ahead of the others, so that it deletes nothing by age.",
  ),
  holdfast_groups_in_trouble: gauge(
    "Number of this coordinator's groups with this cause. A stalled group counts only while its lag grows, and as `stuck` if only `status` can find a more exact cause.",
    "cause",
  ),
  holdfast_health: gauge(
    "1 for each finding that this node reports. `node_id` is the node at fault; the series without it is always present. Only the active controller reports missing nodes, leaders and replicas.",
    "cause",
    "level",
    "node_id",
  ),
  holdfast_retention_held: gauge("1 while `holdfast.retention.hold` keeps everything from expiring."),
};

const TOPICS = {
  kafka_cluster_partition_atminisr: gauge(
    "1 if there are exactly min.insync.replicas in-sync replicas.",
    "topic",
    "partition",
  ),
  kafka_cluster_partition_underminisr: gauge(
    "1 if there are fewer in-sync replicas than min.insync.replicas.",
    "topic",
    "partition",
  ),
  kafka_cluster_partition_underreplicated: gauge("1 if a replica is not in sync.", "topic", "partition"),
  kafka_log_log_logendoffset: gauge("End offset of the log.", "topic", "partition"),
  kafka_log_log_logstartoffset: gauge("Start offset of the log.", "topic", "partition"),
  kafka_log_log_size: gauge("Size of the log in bytes.", "topic", "partition"),
  kafka_server_brokertopicmetrics_bytesin_total: counter("Bytes appended by producers.", "topic"),
  kafka_server_brokertopicmetrics_bytesout_total: counter("Bytes sent to consumers.", "topic"),
  kafka_server_brokertopicmetrics_failedfetchrequests_total: counter(
    "Partitions for which a consumer's Fetch request failed.",
    "topic",
  ),
  kafka_server_brokertopicmetrics_failedproducerequests_total: counter(
    "Partitions for which a Produce request failed.",
    "topic",
  ),
  kafka_server_brokertopicmetrics_messagesin_total: counter("Records appended by producers.", "topic"),
  kafka_server_brokertopicmetrics_totalfetchrequests_total: counter(
    "Partitions in consumers' Fetch requests.",
    "topic",
  ),
  kafka_server_brokertopicmetrics_totalproducerequests_total: counter("Partitions in Produce requests.", "topic"),
  kafka_topic_partition_current_offset: gauge("High watermark of the partition.", "topic", "partition"),
  kafka_topic_partition_in_sync_replica: gauge("Number of in-sync replicas.", "topic", "partition"),
  kafka_topic_partition_leader: gauge("Leader of the partition.", "topic", "partition"),
  kafka_topic_partition_leader_is_preferred: gauge("1 if the preferred replica is the leader.", "topic", "partition"),
  kafka_topic_partition_oldest_offset: gauge("Start offset of the partition.", "topic", "partition"),
  kafka_topic_partition_replicas: gauge("Number of replicas.", "topic", "partition"),
  kafka_topic_partition_under_replicated_partition: gauge("1 if a replica is not in sync.", "topic", "partition"),
  kafka_topic_partitions: gauge("Number of partitions of the topic.", "topic"),
};

const GROUPS = {
  holdfast_metrics_omitted_groups: gauge("Groups that have no series, because there are too many."),
  holdfast_metrics_omitted_share_partitions: gauge(
    "Share partitions that have no series, because there are too many. Those with the fewest records in flight go first.",
  ),
  holdfast_share_acknowledged_records_total: counter(
    "Records that share consumers have acknowledged, by type: accept, release, reject, renew or gap.",
    "type",
  ),
  holdfast_share_expired_locks_total: counter("Records whose lock expired, or ended with the member's session."),
  holdfast_share_in_flight_records: gauge(
    "Records from the oldest unfinished one to the newest delivered one. At `share.partition.max.record.locks`, no new ones are delivered.",
    "sharegroup",
    "topic",
    "partition",
  ),
  holdfast_share_lag: gauge(
    "Records that the share group has not finished; absent before its first acknowledgement in the partition.",
    "sharegroup",
    "topic",
    "partition",
  ),
  holdfast_share_sessions: gauge("Share sessions on this broker."),
  kafka_consumergroup_current_offset: gauge("Committed offset of the group.", "consumergroup", "topic", "partition"),
  kafka_consumergroup_current_offset_sum: gauge(
    "Sum of the group's committed offsets in a topic.",
    "consumergroup",
    "topic",
  ),
  kafka_consumergroup_lag: gauge(
    "Lag of the group: the end offset minus its committed offset.",
    "consumergroup",
    "topic",
    "partition",
  ),
  kafka_consumergroup_lag_sum: gauge(
    "Sum of the group's lag in a topic; absent while the lag of a partition is unknown.",
    "consumergroup",
    "topic",
  ),
  kafka_consumergroup_members: gauge("Number of members of the group.", "consumergroup"),
};

const REPLICATION = {
  holdfast_replication_throttle_bytes_per_second: gauge("Rate of the replication throttle; -1 if none is set.", "side"),
  holdfast_replication_throttled_bytes_total: counter("Bytes that counted against the replication throttle.", "side"),
  holdfast_replication_throttled_replicas: gauge("Replicas to which the replication throttle applies.", "side"),
  kafka_server_replicamanager_atminisrpartitioncount: gauge(
    "Partitions led by this broker with exactly min.insync.replicas in-sync replicas.",
  ),
  kafka_server_replicamanager_leadercount: gauge("Partitions that this broker leads."),
  kafka_server_replicamanager_offlinereplicacount: gauge("Replicas in failed data directories."),
  kafka_server_replicamanager_partitioncount: gauge("Replicas on this broker."),
  kafka_server_replicamanager_underminisrpartitioncount: gauge(
    "Partitions led by this broker with fewer in-sync replicas than min.insync.replicas.",
  ),
  kafka_server_replicamanager_underreplicatedpartitions: gauge(
    "Partitions led by this broker that have an out-of-sync replica.",
  ),
};

const CONTROLLER = {
  kafka_broker_info: gauge("1 for each unfenced broker.", "id", "address"),
  kafka_brokers: gauge("Unfenced brokers."),
  kafka_controller_controllerstats_uncleanleaderelections_total: counter(
    "Unclean leader elections while this node was the active controller.",
  ),
  kafka_controller_kafkacontroller_activebrokercount: gauge(
    "Unfenced brokers. 0 unless this node is the active controller.",
  ),
  kafka_controller_kafkacontroller_activecontrollercount: gauge("1 on the active controller, 0 elsewhere."),
  kafka_controller_kafkacontroller_fencedbrokercount: gauge(
    "Fenced brokers. 0 unless this node is the active controller.",
  ),
  kafka_controller_kafkacontroller_globalpartitioncount: gauge(
    "Partitions in the cluster. 0 unless this node is the active controller.",
  ),
  kafka_controller_kafkacontroller_globaltopiccount: gauge(
    "Topics in the cluster. 0 unless this node is the active controller.",
  ),
  kafka_controller_kafkacontroller_offlinepartitionscount: gauge(
    "Partitions without a leader. 0 unless this node is the active controller.",
  ),
  kafka_server_raftmetrics_current_epoch: gauge("Epoch of the metadata quorum."),
  kafka_server_raftmetrics_current_leader: gauge("Leader of the metadata quorum; -1 if unknown."),
  kafka_server_raftmetrics_current_state: gauge("1 for the current raft state of this node.", "state"),
  kafka_server_raftmetrics_current_vote: gauge("Candidate that this node voted for in this epoch; -1 if none."),
  kafka_server_raftmetrics_high_watermark: gauge("High watermark of the metadata log; -1 if unknown."),
  kafka_server_raftmetrics_log_end_offset: gauge("End offset of the metadata log."),
};

const REQUESTS = {
  holdfast_telemetry_clients: gauge("Clients that have pushed metrics to this broker."),
  holdfast_telemetry_series: gauge("Series that clients have pushed to this broker."),
  holdfast_telemetry_truncated_pushes_total: counter("Pushes that lost series to a limit."),
  holdfast_throttled_requests_total: counter("Requests after which the client had to pause because of a quota."),
  kafka_network_requestmetrics_requests_total: counter("Requests by API.", "request"),
  kafka_network_requestmetrics_totaltimems_count: counter("Responses by API.", "request"),
  kafka_network_requestmetrics_totaltimems_sum: counter(
    "Total time from the last byte of each request to its response, in ms.",
    "request",
  ),
  kafka_server_socket_server_metrics_connection_close_total: counter("Closed connections."),
  kafka_server_socket_server_metrics_connection_count: gauge("Open connections."),
  kafka_server_socket_server_metrics_connection_creation_total: counter("Accepted connections."),
  kafka_server_socket_server_metrics_expired_connections_killed_count: counter(
    "Connections closed because their SASL session had expired.",
  ),
  kafka_server_socket_server_metrics_failed_authentication_total: counter("Failed SASL logins and TLS handshakes."),
  kafka_server_socket_server_metrics_failed_reauthentication_total: counter("Failed renewals of SASL sessions."),
  kafka_server_socket_server_metrics_successful_authentication_total: counter("Logins with SASL or a certificate."),
  kafka_server_socket_server_metrics_successful_reauthentication_total: counter("Renewed SASL sessions."),
};

const DISKS = {
  holdfast_damaged_replicas: gauge("Replicas that lack records or have bad batches."),
  holdfast_disk_free_bytes: gauge("Usable space on the disk of a data directory.", "directory"),
  holdfast_disk_free_inodes: gauge("Free inodes on the disk of a data directory, if it has a limit.", "directory"),
  holdfast_disk_nearly_full: gauge("1 while a data directory takes no records from producers.", "directory"),
  holdfast_disk_size_bytes: gauge("Size of the disk of a data directory.", "directory"),
  holdfast_holes: gauge("Bad or missing ranges inside logs that are not repaired yet."),
  holdfast_holes_found_total: counter("Bad or missing ranges that were found inside logs."),
  holdfast_holes_repaired_total: counter("Ranges that were fetched from another replica."),
  holdfast_indexes_rebuilt_total: counter("Damaged indexes that were rebuilt."),
  holdfast_journal_commits_total: counter("Syncs of a log directory's journal.", "directory"),
  holdfast_logs_damaged_total: counter("Logs whose end was found missing or damaged."),
  holdfast_logs_refetched_total: counter("Damaged logs that have caught up again."),
  holdfast_metadata_log_damaged: gauge("1 while this node lacks metadata that it may have had."),
  holdfast_repaired_bytes_total: counter("Bytes that were fetched to repair bad or missing ranges."),
  holdfast_scrub_passes_total: counter("Complete passes of the scrubber over all logs."),
  holdfast_scrubbed_bytes_total: counter("Bytes that the scrubber has checked."),
  holdfast_set_aside_bytes: gauge("Size of the set-aside records, in bytes."),
  holdfast_set_aside_folders: gauge("Folders with records that were set aside."),
  holdfast_undo_gave_way_bytes_total: counter("Kept bytes that were erased early to make room."),
  holdfast_undo_kept_bytes: gauge("Size of the data that is kept on disk for an undo, in bytes."),
  kafka_log_logmanager_offlinelogdirectorycount: gauge("Failed data directories."),
};

const TIERS = {
  holdfast_remote_bytes: gauge(
    "Size of the partition's records in remote storage. Only the leader reports it.",
    "topic",
    "partition",
  ),
  holdfast_remote_copied_bytes_total: counter("Bytes of records uploaded."),
  holdfast_remote_deleted_segments_total: counter("Remote segments deleted."),
  holdfast_remote_fetched_bytes_total: counter("Bytes of records downloaded."),
  holdfast_remote_pending_bytes: gauge(
    "Size of the segments that are not uploaded yet, including the active one.",
    "topic",
    "partition",
  ),
  holdfast_remote_pending_seconds: gauge(
    "Age of the first record that is not uploaded yet, by its timestamp.",
    "topic",
    "partition",
  ),
  holdfast_remote_read_errors_total: counter("Failed reads and searches of remote records."),
  holdfast_remote_state_age_seconds: gauge(
    "Time since this broker last had its part of the metadata, schemas and committed offsets in the store.",
  ),
  holdfast_remote_task_errors_total: counter(
    "Failed rounds of copying and deleting, and failed starts of new replicas.",
  ),
};

const RESOURCES = {
  holdfast_eventloop_long_turns_total: counter(
    "Event loop turns longer than 200 ms, by cause: work, or pause (the process did not run).",
    "cause",
  ),
  holdfast_eventloop_turn_cpu_max_seconds: gauge("Highest CPU time of one event loop turn since startup."),
  holdfast_eventloop_turn_max_seconds: gauge("Longest stall of the event loop since startup."),
  holdfast_heap_limit_bytes: gauge("The heap's share of the memory, or V8's limit if that is lower."),
  holdfast_heap_live_bytes: gauge("Estimate of the heap in use, without garbage."),
  holdfast_heap_rejections_total: counter(
    "Batches and transactional ids of new producers that were rejected because the heap is nearly full.",
  ),
  holdfast_memory_limit_bytes: gauge("Memory that the node divides into shares."),
  holdfast_memory_share_bytes: gauge("Size of a share of the memory, as set at the start.", "share"),
  holdfast_memory_used_bytes: gauge("Memory in use within a share.", "share"),
  holdfast_memory_waiting_requests: gauge("Requests that wait for room in a share.", "share"),
  holdfast_state_bytes: gauge("Memory of a kind of state, including what the node may take over.", "kind"),
  holdfast_state_limit_bytes: gauge("Memory that a kind of state may take beside the other kinds.", "kind"),
  holdfast_state_rejections_total: counter("Requests that were rejected because their kind of state is full.", "kind"),
  kafka_network_socketserver_networkprocessoravgidle_percent: gauge(
    "Fraction of time that the event loop is idle, 0 to 1.",
  ),
  kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent: gauge(
    "Fraction of time that the event loop is idle, 0 to 1.",
  ),
};

/** The metrics by their heading in the documentation. */
export const METRIC_SECTIONS: Readonly<Record<string, Readonly<Record<string, MetricDefinition>>>> = {
  Health: HEALTH,
  "Topics and partitions": TOPICS,
  "Consumer groups and share groups": GROUPS,
  Replication: REPLICATION,
  "Brokers and the controller": CONTROLLER,
  "Requests and connections": REQUESTS,
  "Disks and repairs": DISKS,
  "Tiered storage": TIERS,
  "Memory and the event loop": RESOURCES,
};

export const METRICS = {
  ...HEALTH,
  ...TOPICS,
  ...GROUPS,
  ...REPLICATION,
  ...CONTROLLER,
  ...REQUESTS,
  ...DISKS,
  ...TIERS,
  ...RESOURCES,
};

export type MetricName = keyof typeof METRICS;
