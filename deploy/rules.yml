# Recording and alerting rules. They expect one Prometheus job per cluster.
groups:
  # One alert per cause, as `tidemark doctor` and the console show them. The value 1 marks the worst.
  - name: tidemark-findings
    rules:
      - alert: TidemarkFinding
        expr: min by (job, check, severity, subject) (tidemark_finding_rank)
        for: 1m
        annotations:
          summary: "{{ $labels.check }}: {{ $labels.subject }}. For its consequences and remedy, run: tidemark doctor"

      - alert: TidemarkNoDiagnosis
        expr: max by (job) (up{job=~"tidemark.*-findings"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No broker reports findings, so the cluster may be down. Run: tidemark doctor"

  # Symptoms, from each node's own metrics.
  - name: tidemark
    rules:
      # A group's coordinator and a partition's replicas can be on different brokers.
      - record: tidemark:group_lag_offsets
        expr: >-
          clamp_min(
            max by (job, topic, partition) (tidemark_partition_high_watermark)
            - ignoring (group) group_right ()
            max by (job, group, topic, partition) (tidemark_group_committed_offset), 0)

      # increase() misses what a node counts before its first scrape, and elections follow a start at once.
      - record: tidemark:started_within_an_hour
        expr: time() - process_start_time_seconds < 3600 and on (job, instance) tidemark_build_info

      - alert: TidemarkUnderReplicated
        expr: max by (job, topic, partition) (kafka_cluster_partition_replicascount - kafka_cluster_partition_insyncreplicascount) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The ISR of {{ $labels.topic }}-{{ $labels.partition }} is below the replication factor. Run: tidemark catch-up"

      # A new leader has no lag in seconds until it has copied its backlog, so until then the lag in offsets must shrink.
      - alert: TidemarkLinkLag
        expr: >-
          max by (job, link, topic) (
            tidemark_link_lag_seconds > 30
            or tidemark_link_copying == 0
            or ((tidemark_link_lag_offsets > 0) >= tidemark_link_lag_offsets offset 1m unless tidemark_link_lag_seconds))
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The mirror {{ $labels.topic }} has stopped or is over 30 s behind. Run: tidemark link describe {{ $labels.link }}"

      - alert: TidemarkLinkSync
        expr: max by (job, link) (tidemark_link_sync_problems > 0 or tidemark_link_offsets_age_seconds > 300)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Topics or group offsets do not follow their source. Run: tidemark link describe {{ $labels.link }}"

      - alert: TidemarkApplyBelowWriteRate
        expr: >-
          avg_over_time(tidemark_follower_apply_bytes_per_second[2m])
          <= ignoring (follower) group_left () avg_over_time(tidemark_partition_write_bytes_per_second[2m])
          and tidemark_follower_lag_seconds > 5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Broker {{ $labels.follower }} is not catching up on {{ $labels.topic }}-{{ $labels.partition }}. Run: tidemark catch-up"

      - alert: TidemarkFlappingLeaderEpoch
        expr: max by (job, topic, partition) (tidemark_partition_recent_elections) >= 4
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.topic }}-{{ $labels.partition }} had at least four elections in ten minutes. Run: tidemark doctor"

      - alert: TidemarkHighWatermarkStalled
        expr: tidemark_partition_stalled_seconds > 5
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.topic }}-{{ $labels.partition }} has records that do not commit. Run: tidemark doctor"

      - alert: TidemarkCommitLatencyHigh
        expr: tidemark_commit_latency_seconds{quantile="0.99"} > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The commit p99 of {{ $labels.instance }} is above 500 ms. Run: tidemark catch-up"

      - alert: TidemarkLostTail
        expr: time() - (tidemark_lost_tail_timestamp_seconds > 0) < 3600
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} truncated records in the last hour. Run: tidemark lost-tail list"

      - alert: TidemarkUncleanElection
        expr: >-
          increase(kafka_controller_controllerstats_uncleanleaderelections_total[1h]) > 0
          or kafka_controller_controllerstats_uncleanleaderelections_total > 0 and on (job, instance) tidemark:started_within_an_hour
        labels: { severity: critical }
        annotations:
          summary: "An unclean election may have lost committed records. Run: tidemark lost-tail list"

      - alert: TidemarkNoActiveController
        expr: sum by (job) (kafka_controller_kafkacontroller_activecontrollercount) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No controller is active, so leaders stop serving. Run: tidemark quorum"

      - alert: TidemarkOfflinePartitions
        expr: max by (job) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Partitions have no leader. Run: tidemark doctor"

      - alert: TidemarkUnderMinIsr
        expr: max by (job) (kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Partitions reject acks=all. Run: tidemark doctor"

      - alert: TidemarkLogDirectoryOffline
        expr: max by (job) (kafka_log_logmanager_offlinelogdirectorycount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "A log directory has failed. Run: tidemark log-dirs"

      - alert: TidemarkReplicaDamaged
        expr: tidemark_scrub_damaged_ranges > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has damaged records that it cannot repair. Run: tidemark doctor"

      - alert: TidemarkRemovalOverdue
        expr: tidemark_removal_overdue_seconds >= 3600
        labels: { severity: warning }
        annotations:
          summary: "Retention or compaction has stalled on {{ $labels.instance }}. Run: tidemark doctor"

      # A node that is cut off knows only an older backup. A time in the future would hide a stop.
      - alert: TidemarkBackupOverdue
        expr: abs(min by (job) (tidemark_backup_age_seconds)) > max by (job) (tidemark_backup_max_age_seconds)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The cluster has had no complete backup within its limit. Run: tidemark doctor"

      # Summed, so that the alert does not restart when a store changes between two bad ones.
      - alert: TidemarkRemoteStore
        expr: sum without (state) (tidemark_remote_store_state{state!="ok"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot upload to the bucket, so its disks fill. Run: tidemark doctor"

      - alert: TidemarkRemoteUploadOverdue
        expr: tidemark_remote_upload_overdue_seconds > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The uploads of {{ $labels.topic }} are overdue, so its disks fill. Run: tidemark doctor"

      - alert: TidemarkRemoteHistory
        expr: sum without (partition) (tidemark_remote_unreadable) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.topic }} has a missing or damaged object in the bucket. Run: tidemark doctor"

      - alert: TidemarkReplicaRepaired
        expr: >-
          increase(tidemark_scrub_repaired_ranges_total[1h]) > 0
          or tidemark_scrub_repaired_ranges_total > 0 and on (job, instance) tidemark:started_within_an_hour
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} repaired damaged records, so its disk may be failing. Run: tidemark verify"

      - alert: TidemarkInternalError
        expr: sum without (recovered) (tidemark_event_failures_total{recovered="false"}) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} had an internal error, and some of its work may have stopped. Run: tidemark doctor"

      - alert: TidemarkReplicasDiffer
        expr: sum without (state) (tidemark_compare_replicas{state!="repaired"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} leads a partition whose replicas differ or cannot be compared. Run: tidemark doctor"

      - alert: TidemarkReplicaDiverged
        expr: >-
          increase(tidemark_compare_found_differences_total[1h]) > 0
          or tidemark_compare_found_differences_total > 0 and on (job, instance) tidemark:started_within_an_hour
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} found a replica with other records than its peers. Run: tidemark doctor"

      - alert: TidemarkHangingTransaction
        expr: kafka_server_replicamanager_partitionswithlatetransactionscount > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has a transaction that outlasted its timeout. Run: tidemark doctor"
