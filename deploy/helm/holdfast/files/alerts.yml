# The nodes judge their health, so that these rules agree with `holdfast status`. The rules add only how long
# a finding must last, and what no node can know.
# The label `wake` says whether to wake someone: clients fail or records may be lost, and the cluster cannot
# correct that by itself. The loss of one node wakes nobody.
groups:
  - name: holdfast
    rules:
      - alert: BrokerDown
        expr: up{job="holdfast"} == 0 or absent(up{job="holdfast"})
        for: 1m
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "Node {{ $labels.instance }} does not respond."
          runbook: docs/guide/runbook.md#brokerdown
      - alert: BrokerMissing
        expr: max by (cause, node_id) (holdfast_health{job="holdfast", cause="broker-missing"}) > 0
        for: 1m
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "Broker {{ $labels.node_id }} is not in the cluster."
          runbook: docs/guide/runbook.md#brokermissing
      - alert: HistoryDiverged
        expr: max by (cause, node_id) (holdfast_health{job="holdfast", cause="history-diverged"}) > 0
        for: 1m
        labels: { severity: critical, wake: "yes" }
        annotations:
          summary: "The quorum lacks metadata that node {{ $labels.node_id }} has committed."
          runbook: docs/guide/runbook.md#historydiverged
      - alert: LinkBroken
        expr: max by (cause, node_id) (holdfast_health{job="holdfast", cause="link-broken"}) > 0
        for: 1m
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "A running node cannot reach a port of another."
          runbook: docs/guide/runbook.md#linkbroken
      - alert: WrongAddress
        expr: holdfast_health{job="holdfast", cause="address-wrong"} > 0
        for: 5m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Node {{ $labels.node_id }} finds another node at the address of a peer."
          runbook: docs/guide/runbook.md#wrongaddress
      - alert: LeaderUnreachable
        expr: max by (cause, node_id) (holdfast_health{job="holdfast", cause="leader-unreachable"}) > 0
        for: 1m
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "Other brokers cannot connect to broker {{ $labels.node_id }}."
          runbook: docs/guide/runbook.md#leaderunreachable
      - alert: NodeCutOff
        expr: holdfast_health{job="holdfast", cause="cut-off"} > 0
        for: 1m
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "Node {{ $labels.node_id }} reaches no active controller."
          runbook: docs/guide/runbook.md#nodecutoff
      - alert: NoController
        expr: (sum(kafka_controller_kafkacontroller_activecontrollercount{job="holdfast"}) or vector(0)) != 1
        for: 1m
        labels: { severity: critical, wake: "yes" }
        annotations:
          summary: "The cluster has no single active controller."
          runbook: docs/guide/runbook.md#nocontroller
      - alert: ControllerMissing
        expr: max by (cause, node_id) (holdfast_health{job="holdfast", cause="controller-missing"}) > 0
        for: 1m
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "Controller {{ $labels.node_id }} is down or behind the metadata log."
          runbook: docs/guide/runbook.md#controllermissing
      - alert: OfflinePartitions
        expr: max by (cause, node_id) (holdfast_health{job="holdfast", cause="no-leader"}) > 0
        for: 30s
        labels: { severity: critical, wake: "yes" }
        annotations:
          summary: "Partitions have no leader."
          runbook: docs/guide/runbook.md#offlinepartitions
      - alert: TooFewReplicas
        expr: max by (cause, node_id) (holdfast_health{job="holdfast", cause="under-min-isr"}) > 0
        for: 30s
        labels: { severity: critical, wake: "yes" }
        annotations:
          summary: "Partitions reject acks=all."
          runbook: docs/guide/runbook.md#toofewreplicas
      - alert: UnderReplicated
        expr: max by (cause, node_id) (holdfast_health{job="holdfast", cause=~"under-replicated|broker-behind"}) > 0
        for: 5m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Partitions lack an in-sync replica{{ with $labels.node_id }} on broker {{ . }}{{ end }}."
          runbook: docs/guide/runbook.md#underreplicated
      - alert: StalledPartitions
        expr: max by (cause, node_id) (holdfast_health{job="holdfast", cause="partitions-stalled"}) > 0
        for: 30s
        labels: { severity: critical, wake: "yes" }
        annotations:
          summary: "Writes wait for broker {{ $labels.node_id }}."
          runbook: docs/guide/runbook.md#stalledpartitions
      - alert: NodeRestarting
        expr: changes(process_start_time_seconds{job="holdfast"}[1h]) >= 3
        labels: { severity: critical, wake: "yes" }
        annotations:
          summary: "Node {{ $labels.instance }} keeps restarting."
          runbook: docs/guide/runbook.md#noderestarting
      - alert: JobFailing
        expr: holdfast_health{job="holdfast", cause="job-failing"} > 0
        for: 2m
        labels: { severity: critical, wake: "yes" }
        annotations:
          summary: "A job keeps failing on node {{ $labels.node_id }} because of a bug."
          runbook: docs/guide/runbook.md#jobfailing
      - alert: JobFailed
        expr: holdfast_health{job="holdfast", cause="job-failed"} > 0
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "A job failed on node {{ $labels.node_id }} because of a bug."
          runbook: docs/guide/runbook.md#jobfailed
      - alert: CompactionStuck
        expr: holdfast_health{job="holdfast", cause="compaction-stuck"} > 0
        for: 15m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Broker {{ $labels.node_id }} cannot compact a log."
          runbook: docs/guide/runbook.md#compactionstuck
      - alert: ConfigForced
        expr: holdfast_health{job="holdfast", cause="config-forced"} > 0
        for: 1h
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Node {{ $labels.node_id }} forces a config, and holds retention."
          runbook: docs/guide/runbook.md#configforced
      - alert: RecordsSkipped
        expr: holdfast_health{job="holdfast", cause="records-skipped"} > 0
        for: 1h
        labels: { severity: info, wake: "no" }
        annotations:
          summary: "Node {{ $labels.node_id }} skips records of a coordinator."
          runbook: docs/guide/runbook.md#recordsskipped
      - alert: DiskHung
        expr: holdfast_health{job="holdfast", cause="disk-hung"} > 0
        for: 30s
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "A disk of node {{ $labels.node_id }} hangs."
          runbook: docs/guide/runbook.md#diskhung
      - alert: DiskSlow
        expr: holdfast_health{job="holdfast", cause="disk-slow"} > 0
        for: 30s
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "A disk of node {{ $labels.node_id }} is much slower than the others'."
          runbook: docs/guide/runbook.md#diskslow
      - alert: DiskSpaceLow
        expr: holdfast_health{job="holdfast", cause="disk-space-low"} > 0
        for: 5m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "A disk of node {{ $labels.node_id }} has less than 20% of its bytes or inodes free."
          runbook: docs/guide/runbook.md#diskspacelow
      - alert: DiskNearlyFull
        expr: holdfast_health{job="holdfast", cause="disk-full"} > 0
        labels: { severity: critical, wake: "yes" }
        annotations:
          summary: "A disk of node {{ $labels.node_id }} takes no records from producers."
          runbook: docs/guide/runbook.md#disknearlyfull
      - alert: OfflineDirectory
        expr: holdfast_health{job="holdfast", cause="directory-offline"} > 0
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "A data directory of node {{ $labels.node_id }} has failed."
          runbook: docs/guide/runbook.md#offlinedirectory
      - alert: MinIsrLowered
        expr: holdfast_health{job="holdfast", cause="min-isr-lowered"} > 0
        for: 5m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "The cluster's min.insync.replicas is lower than that of broker {{ $labels.node_id }}."
          runbook: docs/guide/runbook.md#minisrlowered
      - alert: FewInternalReplicas
        expr: max by (cause) (holdfast_health{job="holdfast", cause="few-internal-replicas"}) > 0
        for: 5m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Committed offsets, transactions or schemas have too few replicas."
          runbook: docs/guide/runbook.md#fewinternalreplicas
      - alert: NotDurable
        expr: max by (cause, node_id) (holdfast_health{job="holdfast", cause="not-durable"}) > 0
        for: 5m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Records are acknowledged before they are on disk."
          runbook: docs/guide/runbook.md#notdurable
      - alert: UncleanElection
        expr: max by (cause, node_id) (holdfast_health{job="holdfast", cause="unclean-election"}) > 0
        labels: { severity: critical, wake: "yes" }
        annotations:
          summary: "An unclean election may have lost acknowledged records."
          runbook: docs/guide/runbook.md#uncleanelection
      - alert: DamagedReplica
        expr: holdfast_health{job="holdfast", cause=~"replica-damaged|metadata-damaged"} > 0
        for: 10m
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "Node {{ $labels.node_id }} has damage that is not repaired."
          runbook: docs/guide/runbook.md#damagedreplica
      - alert: FailingDisk
        expr: holdfast_health{job="holdfast", cause="damage-found"} > 0
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Node {{ $labels.node_id }} has found damaged records."
          runbook: docs/guide/runbook.md#failingdisk
      - alert: ScrubberBehind
        expr: holdfast_health{job="holdfast", cause="scrubber-behind"} > 0
        for: 10m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Node {{ $labels.node_id }} checks its logs for damage too rarely."
          runbook: docs/guide/runbook.md#scrubberbehind
      - alert: RecordsSetAside
        expr: holdfast_health{job="holdfast", cause="records-set-aside"} > 0
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Node {{ $labels.node_id }} has set records aside."
          runbook: docs/guide/runbook.md#recordssetaside
      - alert: UndoGaveWay
        expr: holdfast_health{job="holdfast", cause="undo-gave-way"} > 0
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Broker {{ $labels.node_id }} has erased data that it kept for an undo."
          runbook: docs/guide/runbook.md#undogaveway
      - alert: WrongClock
        expr: holdfast_health{job="holdfast", cause="clock-wrong"} > 0
        for: 5m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "The clock of node {{ $labels.node_id }} differs from the others."
          runbook: docs/guide/runbook.md#wrongclock
      - alert: RetentionDiffers
        expr: holdfast_health{job="holdfast", cause="retention-differs"} > 0
        for: 10m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Broker {{ $labels.node_id }} has other retention configs than the others."
          runbook: docs/guide/runbook.md#retentiondiffers
      - alert: RestoreUnfinished
        expr: max by (cause, node_id) (holdfast_health{job="holdfast", cause="restore-unfinished"}) > 0
        for: 15m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "A topic is closed to clients, because its restore has not finished."
          runbook: docs/guide/runbook.md#restoreunfinished
      - alert: FailoverDelayed
        expr: max by (cause) (holdfast_health{job="holdfast", cause="failover-delayed"}) > 0
        for: 1h
        labels: { severity: info, wake: "no" }
        annotations:
          summary: "A timeout in a node's config makes failovers slower."
          runbook: docs/guide/runbook.md#failoverdelayed
      - alert: RetentionHeld
        expr: max by (cause, node_id) (holdfast_health{job="holdfast", cause="retention-held"}) > 0
        for: 1h
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Retention is held, so nothing expires."
          runbook: docs/guide/runbook.md#retentionheld
      - alert: BackupOld
        expr: max by (cause) (holdfast_health{job="holdfast", cause="backup-old"}) > 0
        for: 2m
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "The last complete backup in a backup location is overdue."
          runbook: docs/guide/runbook.md#backupold
      - alert: StandbyBehind
        expr: holdfast_standby_age_seconds > 300 or up{job=~"holdfast-standby.*"} == 0
        for: 2m
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "The standby {{ $labels.instance }} is down or behind."
          runbook: docs/guide/runbook.md#standbybehind
      - alert: StandbyLacksBroker
        expr: max by (job, broker) (holdfast_standby_follows_broker) == 0
        for: 10m
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "No standby follows broker {{ $labels.broker }}."
          runbook: docs/guide/runbook.md#standbylacksbroker
      - alert: StandbyUnprotected
        expr: holdfast_standby_protection_losses > 0
        for: 2m
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "The standby {{ $labels.instance }} has less protection than the main site."
          runbook: docs/guide/runbook.md#standbyunprotected
      - alert: StoreFailing
        expr: holdfast_health{job="holdfast", cause="store-failing"} > 0
        for: 2m
        labels: { severity: critical, wake: "no" }
        annotations:
          summary: "Broker {{ $labels.node_id }} cannot use the remote store."
          runbook: docs/guide/runbook.md#storefailing
      - alert: RemoteReadErrors
        expr: increase(holdfast_remote_read_errors_total{job="holdfast"}[5m]) > 0
        for: 10m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Reads of remote records keep failing on {{ $labels.instance }}."
          runbook: docs/guide/runbook.md#remotereaderrors
      - alert: StoreExcluded
        expr: holdfast_health{job="holdfast", cause="store-excluded"} > 0
        for: 5m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Broker {{ $labels.node_id }} may not change the remote store."
          runbook: docs/guide/runbook.md#storeexcluded
      - alert: UploadsBehind
        expr: holdfast_health{job="holdfast", cause="uploads-behind"} > 0
        for: 5m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "The uploads of broker {{ $labels.node_id }} are behind."
          runbook: docs/guide/runbook.md#uploadsbehind
      - alert: CertificateExpiring
        expr: holdfast_health{job="holdfast", cause="certificate-expiring"} > 0
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "A certificate of node {{ $labels.node_id }} expires within 30 days."
          runbook: docs/guide/runbook.md#certificateexpiring
      - alert: CertificateExpired
        expr: holdfast_health{job="holdfast", cause="certificate-expired"} > 0
        labels: { severity: critical, wake: "yes" }
        annotations:
          summary: "A certificate of node {{ $labels.node_id }} has expired."
          runbook: docs/guide/runbook.md#certificateexpired
      - alert: CertificateUnused
        expr: holdfast_health{job="holdfast", cause="certificate-unused"} > 0
        for: 5m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Node {{ $labels.node_id }} does not use its new certificate or trust store."
          runbook: docs/guide/runbook.md#certificateunused
      - alert: MemoryLow
        expr: holdfast_health{job="holdfast", cause="memory-low"} > 0
        for: 5m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Node {{ $labels.node_id }} is close to its limit of memory."
          runbook: docs/guide/runbook.md#memorylow
      - alert: HeapFull
        expr: holdfast_health{job="holdfast", cause="heap-full"} > 0
        labels: { severity: critical, wake: "yes" }
        annotations:
          summary: "The heap of node {{ $labels.node_id }} is nearly full, so it rejects new groups, producers or other state."
          runbook: docs/guide/runbook.md#heapfull
      - alert: FilesAndConnections
        expr: holdfast_health{job="holdfast", cause="descriptors-low"} > 0
        for: 5m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Node {{ $labels.node_id }} is close to its limit of open files."
          runbook: docs/guide/runbook.md#filesandconnections
      - alert: ConnectionsAbandoned
        expr: holdfast_health{job="holdfast", cause="connections-abandoned"} > 0
        for: 5m
        labels: { severity: info, wake: "no" }
        annotations:
          summary: "Producers have given up connections to broker {{ $labels.node_id }} without closing them."
          runbook: docs/guide/runbook.md#connectionsabandoned
      - alert: ResponsesUnread
        expr: holdfast_health{job="holdfast", cause="responses-unread"} > 0
        for: 5m
        labels: { severity: info, wake: "no" }
        annotations:
          summary: "A client does not read the responses of broker {{ $labels.node_id }}."
          runbook: docs/guide/runbook.md#responsesunread
      - alert: MembersTimingOut
        expr: max by (cause) (holdfast_health{job="holdfast", cause="members-timed-out"}) > 0
        for: 15m
        labels: { severity: info, wake: "no" }
        annotations:
          summary: "Members of consumer groups keep timing out."
          runbook: docs/guide/runbook.md#memberstimingout
      - alert: ApplicationFailing
        expr: max by (cause) (holdfast_health{job="holdfast", cause="application-failing"}) > 0
        for: 5m
        labels: { severity: info, wake: "no" }
        annotations:
          summary: "The requests of an application keep failing, or a group is in trouble."
          runbook: docs/guide/runbook.md#applicationfailing
      - alert: ConsumerLag
        expr: sum by (consumergroup, topic) (kafka_consumergroup_lag_sum{job="holdfast"}) > 100000
        for: 10m
        labels: { severity: warning, wake: "no" }
        annotations:
          summary: "Group {{ $labels.consumergroup }} is far behind in {{ $labels.topic }}."
          runbook: docs/guide/runbook.md#consumerlag
