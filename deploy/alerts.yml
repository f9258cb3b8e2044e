groups:
  - name: holdfast
    rules:
      - alert: BrokerDown
        expr: up{job="holdfast"} == 0 or absent(up{job="holdfast"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.instance }} does not respond."
          runbook: docs/guide/three-machines.md#brokerdown
      - alert: NoController
        expr: sum(kafka_controller_kafkacontroller_activecontrollercount{job="holdfast"}) != 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The cluster has no single active controller."
          runbook: docs/guide/three-machines.md#nocontroller
      - alert: OfflinePartitions
        expr: max(kafka_controller_kafkacontroller_offlinepartitionscount{job="holdfast"}) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions have no leader."
          runbook: docs/guide/three-machines.md#offlinepartitions
      - alert: TooFewReplicas
        expr: sum(kafka_server_replicamanager_underminisrpartitioncount{job="holdfast"}) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions reject acks=all."
          runbook: docs/guide/three-machines.md#toofewreplicas
      - alert: UnderReplicated
        expr: sum(kafka_server_replicamanager_underreplicatedpartitions{job="holdfast"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions lack an in-sync replica."
          runbook: docs/guide/three-machines.md#underreplicated
      - alert: DiskSpaceLow
        expr: holdfast_disk_free_bytes{job="holdfast"} / holdfast_disk_size_bytes{job="holdfast"} < 0.2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} has less than 20% free."
          runbook: docs/guide/three-machines.md#diskspacelow
      - alert: DiskNearlyFull
        expr: holdfast_disk_nearly_full{job="holdfast"} > 0
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} takes no records from producers."
          runbook: docs/guide/three-machines.md#disknearlyfull
      - alert: OfflineDirectory
        expr: kafka_log_logmanager_offlinelogdirectorycount{job="holdfast"} > 0
        labels: { severity: critical }
        annotations:
          summary: "A data directory of {{ $labels.instance }} has failed."
          runbook: docs/guide/three-machines.md#offlinedirectory
      - alert: NotDurable
        expr: min(holdfast_ack_after_fsync{job="holdfast"}) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Records are acknowledged before they are on disk."
          runbook: docs/guide/three-machines.md#notdurable
      - alert: UncleanElection
        expr: increase(kafka_controller_controllerstats_uncleanleaderelections_total{job="holdfast"}[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: "An unclean election may have lost acknowledged records."
          runbook: docs/guide/three-machines.md#uncleanelection
      - alert: DamagedReplica
        expr: holdfast_damaged_replicas{job="holdfast"} + holdfast_metadata_log_damaged{job="holdfast"} > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.instance }} has damage that is not repaired."
          runbook: docs/guide/three-machines.md#damagedreplica
      - alert: FailingDisk
        expr: increase(holdfast_holes_found_total{job="holdfast"}[1h]) + increase(holdfast_logs_damaged_total{job="holdfast"}[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.instance }} has found damaged records."
          runbook: docs/guide/three-machines.md#failingdisk
      - alert: RecordsSetAside
        expr: holdfast_set_aside_folders{job="holdfast"} > 0
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.instance }} has set records aside."
          runbook: docs/guide/three-machines.md#recordssetaside
      - alert: WrongClock
        expr: holdfast_clock_distrusted{job="holdfast"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} is ahead of the others."
          runbook: docs/guide/three-machines.md#wrongclock
      - alert: FilesAndConnections
        expr: process_open_fds{job="holdfast"} / process_max_fds{job="holdfast"} > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.instance }} is close to its limit of open files."
          runbook: docs/guide/three-machines.md#filesandconnections
      - alert: ConsumerLag
        expr: sum by (consumergroup, topic) (kafka_consumergroup_lag_sum{job="holdfast"}) > 100000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.consumergroup }} is far behind in {{ $labels.topic }}."
          runbook: docs/guide/three-machines.md#consumerlag
