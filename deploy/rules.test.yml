# Run with: promtool test rules rules.test.yml
# Each cluster is healthy or has a harmless blip for ten minutes, and then has the fault.
rule_files: [rules.yml]
tests:
  - name: consumer lag across brokers
    interval: 1m
    input_series:
      - { series: 'tidemark_partition_high_watermark{instance="b1", topic="t", partition="0"}', values: "100" }
      - { series: 'tidemark_partition_high_watermark{instance="b2", topic="t", partition="0"}', values: "90" }
      - { series: 'tidemark_group_committed_offset{instance="b3", group="g", topic="t", partition="0"}', values: "70" }
    promql_expr_test:
      - expr: tidemark:group_lag_offsets
        eval_time: 1m
        exp_samples: [{ labels: 'tidemark:group_lag_offsets{group="g", topic="t", partition="0"}', value: 30 }]

  - name: UnderReplicated
    interval: 1m
    input_series:
      - { series: 'kafka_cluster_partition_replicascount{instance="b1", topic="t", partition="0"}', values: 3x20 }
      - {
          series: 'kafka_cluster_partition_insyncreplicascount{instance="b1", topic="t", partition="0"}',
          values: 3x6 2 2 3 2x10,
        }
    alert_rule_test:
      - { alertname: TidemarkUnderReplicated, eval_time: 8m }
      - alertname: TidemarkUnderReplicated
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, topic: "t", partition: "0" }
            exp_annotations: { summary: "The ISR of t-0 is below the replication factor. Run: tidemark catch-up" }

  - name: ApplyBelowWriteRate
    interval: 1m
    input_series:
      - { series: 'tidemark_partition_write_bytes_per_second{instance="b1", topic="t", partition="0"}', values: 20x20 }
      - {
          series: 'tidemark_follower_apply_bytes_per_second{instance="b1", topic="t", partition="0", follower="3"}',
          values: 50x9 10x10,
        }
      - {
          series: 'tidemark_follower_lag_seconds{instance="b1", topic="t", partition="0", follower="3"}',
          values: 60x20,
        }
      - {
          series: 'tidemark_follower_apply_bytes_per_second{instance="b1", topic="t", partition="0", follower="2"}',
          values: 19x20,
        }
      - { series: 'tidemark_follower_lag_seconds{instance="b1", topic="t", partition="0", follower="2"}', values: 0x20 }
    alert_rule_test:
      - { alertname: TidemarkApplyBelowWriteRate, eval_time: 8m }
      - alertname: TidemarkApplyBelowWriteRate
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "b1", topic: "t", partition: "0", follower: "3" }
            exp_annotations: { summary: "Broker 3 is not catching up on t-0. Run: tidemark catch-up" }

  - name: FlappingLeaderEpoch
    interval: 1m
    input_series:
      - { series: 'tidemark_partition_recent_elections{instance="b1", topic="t", partition="0"}', values: 2x9 4x10 }
    alert_rule_test:
      - { alertname: TidemarkFlappingLeaderEpoch, eval_time: 8m }
      - alertname: TidemarkFlappingLeaderEpoch
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, topic: "t", partition: "0" }
            exp_annotations: { summary: "t-0 had at least four elections in ten minutes. Run: tidemark doctor" }

  - name: HighWatermarkStalled
    interval: 1m
    input_series:
      - {
          series: 'tidemark_partition_stalled_seconds{instance="b1", topic="t", partition="0"}',
          values: 0x7 8 0 10+60x10,
        }
    alert_rule_test:
      - { alertname: TidemarkHighWatermarkStalled, eval_time: 8m }
      - alertname: TidemarkHighWatermarkStalled
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "b1", topic: "t", partition: "0" }
            exp_annotations: { summary: "t-0 has records that do not commit. Run: tidemark doctor" }

  - name: CommitLatencyHigh
    interval: 1m
    input_series:
      - { series: 'tidemark_commit_latency_seconds{instance="b1", quantile="0.99"}', values: 0.01x9 0.8x10 }
      - { series: 'tidemark_commit_latency_seconds{instance="b1", quantile="0.999"}', values: 2x20 }
    alert_rule_test:
      - { alertname: TidemarkCommitLatencyHigh, eval_time: 8m }
      - alertname: TidemarkCommitLatencyHigh
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "b1", quantile: "0.99" }
            exp_annotations: { summary: "The commit p99 of b1 is above 500 ms. Run: tidemark catch-up" }

  - name: LostTail
    interval: 1m
    input_series:
      - { series: 'tidemark_lost_tail_timestamp_seconds{instance="b1"}', values: 0x7 stale _ 590x10 }
    alert_rule_test:
      - { alertname: TidemarkLostTail, eval_time: 8m }
      - alertname: TidemarkLostTail
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, instance: "b1" }
            exp_annotations: { summary: "b1 truncated records in the last hour. Run: tidemark lost-tail list" }

  - name: UncleanElection
    interval: 1m
    input_series:
      - { series: 'kafka_controller_controllerstats_uncleanleaderelections_total{instance="b1"}', values: 0x9 1x10 }
    alert_rule_test:
      - { alertname: TidemarkUncleanElection, eval_time: 8m }
      - alertname: TidemarkUncleanElection
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, instance: "b1" }
            exp_annotations:
              { summary: "An unclean election may have lost committed records. Run: tidemark lost-tail list" }

  - name: events between a node's start and its first scrape
    interval: 1m
    input_series:
      - { series: 'process_start_time_seconds{instance="b1"}', values: 0x80 }
      - { series: 'tidemark_build_info{instance="b1", version="1"}', values: 1x80 }
      - { series: 'kafka_controller_controllerstats_uncleanleaderelections_total{instance="b1"}', values: 1x80 }
      - { series: 'tidemark_scrub_repaired_ranges_total{instance="b1"}', values: 1x80 }
      - { series: 'tidemark_compare_found_differences_total{instance="b1"}', values: 1x80 }
    promql_expr_test:
      - { expr: count(ALERTS), eval_time: 5m, exp_samples: [{ labels: "{}", value: 3 }] }
      - { expr: count(ALERTS), eval_time: 70m, exp_samples: [] }

  - name: NoActiveController
    interval: 1m
    input_series:
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{instance="b1"}', values: 1x9 0x10 }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{instance="b2"}', values: 0x20 }
    alert_rule_test:
      - { alertname: TidemarkNoActiveController, eval_time: 8m }
      - alertname: TidemarkNoActiveController
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "No controller is active, so leaders stop serving. Run: tidemark quorum" }

  - name: OfflinePartitions
    interval: 1m
    input_series:
      - { series: 'kafka_controller_kafkacontroller_offlinepartitionscount{instance="b1"}', values: 0x9 1x10 }
    alert_rule_test:
      - { alertname: TidemarkOfflinePartitions, eval_time: 8m }
      - alertname: TidemarkOfflinePartitions
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "Partitions have no leader. Run: tidemark doctor" }

  - name: UnderMinIsr
    interval: 1m
    input_series:
      - { series: 'kafka_server_replicamanager_underminisrpartitioncount{instance="b1"}', values: 0x9 1x10 }
    alert_rule_test:
      - { alertname: TidemarkUnderMinIsr, eval_time: 8m }
      - alertname: TidemarkUnderMinIsr
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "Partitions reject acks=all. Run: tidemark doctor" }

  - name: LogDirectoryOffline
    interval: 1m
    input_series:
      - { series: 'kafka_log_logmanager_offlinelogdirectorycount{instance="b1"}', values: 0x9 1x10 }
    alert_rule_test:
      - { alertname: TidemarkLogDirectoryOffline, eval_time: 8m }
      - alertname: TidemarkLogDirectoryOffline
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "A log directory has failed. Run: tidemark log-dirs" }

  - name: ReplicaDamaged
    interval: 1m
    input_series:
      - { series: 'tidemark_scrub_damaged_ranges{instance="b1"}', values: 0x9 1x10 }
    alert_rule_test:
      - { alertname: TidemarkReplicaDamaged, eval_time: 12m }
      - alertname: TidemarkReplicaDamaged
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, instance: b1 }
            exp_annotations: { summary: "b1 has damaged records that it cannot repair. Run: tidemark doctor" }

  - name: RemovalOverdue
    interval: 1m
    input_series:
      - { series: 'tidemark_removal_overdue_seconds{instance="b1"}', values: 0+60x70 }
    alert_rule_test:
      - { alertname: TidemarkRemovalOverdue, eval_time: 55m }
      - alertname: TidemarkRemovalOverdue
        eval_time: 65m
        exp_alerts:
          - exp_labels: { severity: warning, instance: b1 }
            exp_annotations: { summary: "Retention or compaction has stalled on b1. Run: tidemark doctor" }

  - name: BackupOverdue
    interval: 1m
    input_series:
      - { series: 'tidemark_backup_age_seconds{job="stopped", instance="b1"}', values: 0+60x20 }
      - { series: 'tidemark_backup_max_age_seconds{job="stopped", instance="b1"}', values: 660x20 }
      - { series: 'tidemark_backup_age_seconds{job="weekly", instance="b1"}', values: 604000+60x20 }
      - { series: 'tidemark_backup_max_age_seconds{job="weekly", instance="b1"}', values: 691200x20 }
      - { series: 'tidemark_backup_age_seconds{job="running", instance="b1"}', values: 30x20 }
      - { series: 'tidemark_backup_age_seconds{job="running", instance="cut-off"}', values: 0+60x20 }
      - { series: 'tidemark_backup_max_age_seconds{job="running", instance="b1"}', values: 660x20 }
      - { series: 'tidemark_backup_age_seconds{job="ahead", instance="b1"}', values: _x12 -7200x7 }
      - { series: 'tidemark_backup_max_age_seconds{job="ahead", instance="b1"}', values: 660x20 }
    alert_rule_test:
      - { alertname: TidemarkBackupOverdue, eval_time: 11m }
      - alertname: TidemarkBackupOverdue
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, job: stopped }
            exp_annotations:
              { summary: "The cluster has had no complete backup within its limit. Run: tidemark doctor" }
          - exp_labels: { severity: warning, job: ahead }
            exp_annotations:
              { summary: "The cluster has had no complete backup within its limit. Run: tidemark doctor" }

  - name: ReplicaRepaired
    interval: 1m
    input_series:
      - { series: 'tidemark_scrub_repaired_ranges_total{instance="b1"}', values: 0x9 1x80 }
    alert_rule_test:
      - { alertname: TidemarkReplicaRepaired, eval_time: 8m }
      - alertname: TidemarkReplicaRepaired
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, instance: b1 }
            exp_annotations:
              { summary: "b1 repaired damaged records, so its disk may be failing. Run: tidemark verify" }
      - { alertname: TidemarkReplicaRepaired, eval_time: 80m }

  - name: InternalError
    interval: 1m
    input_series:
      - { series: 'tidemark_event_failures_total{instance="b1",recovered="false"}', values: 0x9 1x10 }
      - { series: 'tidemark_event_failures_total{instance="b2",recovered="true"}', values: 1x20 }
    alert_rule_test:
      - { alertname: TidemarkInternalError, eval_time: 8m }
      - alertname: TidemarkInternalError
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: critical, instance: b1 }
            exp_annotations:
              { summary: "b1 had an internal error, and some of its work may have stopped. Run: tidemark doctor" }

  - name: ReplicasDiffer
    interval: 1m
    input_series:
      - { series: 'tidemark_compare_replicas{instance="b1",state="no_majority"}', values: 0x9 1x10 }
      - { series: 'tidemark_compare_replicas{instance="b2",state="repaired"}', values: 1x20 }
    alert_rule_test:
      - { alertname: TidemarkReplicasDiffer, eval_time: 12m }
      - alertname: TidemarkReplicasDiffer
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, instance: b1 }
            exp_annotations:
              { summary: "b1 leads a partition whose replicas differ or cannot be compared. Run: tidemark doctor" }

  - name: ReplicaDiverged
    interval: 1m
    input_series:
      - { series: 'tidemark_compare_found_differences_total{instance="b1"}', values: 0x9 1x80 }
    alert_rule_test:
      - { alertname: TidemarkReplicaDiverged, eval_time: 8m }
      - alertname: TidemarkReplicaDiverged
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, instance: b1 }
            exp_annotations: { summary: "b1 found a replica with other records than its peers. Run: tidemark doctor" }
      - { alertname: TidemarkReplicaDiverged, eval_time: 80m }

  - name: HangingTransaction
    interval: 1m
    input_series:
      - { series: 'kafka_server_replicamanager_partitionswithlatetransactionscount{instance="b1"}', values: 0x9 1x10 }
    alert_rule_test:
      - { alertname: TidemarkHangingTransaction, eval_time: 12m }
      - alertname: TidemarkHangingTransaction
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, instance: b1 }
            exp_annotations: { summary: "b1 has a transaction that outlasted its timeout. Run: tidemark doctor" }

  - name: Finding, once for all brokers that report it
    interval: 1m
    input_series:
      - {
          series: 'tidemark_finding_rank{instance="b1", check="disk-full", severity="critical", subject="broker 3"}',
          values: _x10 1x10,
        }
      - {
          series: 'tidemark_finding_rank{instance="b2", check="disk-full", severity="critical", subject="broker 3"}',
          values: _x10 1x10,
        }
    alert_rule_test:
      - { alertname: TidemarkFinding, eval_time: 8m }
      - alertname: TidemarkFinding
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, check: disk-full, subject: broker 3 }
            exp_annotations: { summary: "disk-full: broker 3. For its consequences and remedy, run: tidemark doctor" }

  - name: NoDiagnosis
    interval: 1m
    input_series:
      - { series: 'up{job="tidemark-findings", instance="b1"}', values: 0x20 }
      - { series: 'up{job="tidemark-findings", instance="b2"}', values: 1x9 0x10 }
    alert_rule_test:
      - { alertname: TidemarkNoDiagnosis, eval_time: 8m }
      - alertname: TidemarkNoDiagnosis
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, job: tidemark-findings }
            exp_annotations: { summary: "No broker reports findings, so the cluster may be down. Run: tidemark doctor" }

  - name: LinkLag
    interval: 1m
    input_series:
      - { series: 'tidemark_link_lag_seconds{link="old", topic="orders", partition="0"}', values: 1x9 60+60x10 }
      - { series: 'tidemark_link_copying{link="old", topic="orders", partition="0"}', values: 1x20 }
      - { series: 'tidemark_link_copying{link="old", topic="users", partition="0"}', values: 1x9 0x10 }
    alert_rule_test:
      - { alertname: TidemarkLinkLag, eval_time: 8m }
      - alertname: TidemarkLinkLag
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, link: old, topic: orders }
            exp_annotations:
              summary: "The mirror orders has stopped or is over 30 s behind. Run: tidemark link describe old"
          - exp_labels: { severity: warning, link: old, topic: users }
            exp_annotations:
              summary: "The mirror users has stopped or is over 30 s behind. Run: tidemark link describe old"

  - name: LinkSync
    interval: 1m
    input_series:
      - { series: 'tidemark_link_sync_problems{link="failing"}', values: 0 1 0x7 1x10 }
      - { series: 'tidemark_link_sync_problems{link="stale"}', values: 0x20 }
      - { series: 'tidemark_link_offsets_age_seconds{link="stale"}', values: 5+60x20 }
    alert_rule_test:
      - { alertname: TidemarkLinkSync, eval_time: 4m }
      - alertname: TidemarkLinkSync
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, link: failing }
            exp_annotations:
              summary: "Topics or group offsets do not follow their source. Run: tidemark link describe failing"
          - exp_labels: { severity: warning, link: stale }
            exp_annotations:
              summary: "Topics or group offsets do not follow their source. Run: tidemark link describe stale"

  - name: LinkLag without a lag in seconds
    interval: 1m
    input_series:
      - { series: 'tidemark_link_lag_offsets{link="old", topic="stuck", partition="0"}', values: 500x10 }
      - { series: 'tidemark_link_lag_offsets{link="old", topic="gaining", partition="0"}', values: 500-10x10 }
      - { series: 'tidemark_link_lag_offsets{link="old", topic="empty", partition="0"}', values: 0x10 }
      - { series: 'tidemark_link_lag_offsets{link="old", topic="busy", partition="0"}', values: 500x10 }
      - { series: 'tidemark_link_lag_seconds{link="old", topic="busy", partition="0"}', values: 1x10 }
    alert_rule_test:
      - alertname: TidemarkLinkLag
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, link: old, topic: stuck }
            exp_annotations:
              summary: "The mirror stuck has stopped or is over 30 s behind. Run: tidemark link describe old"

  - name: Tiered storage
    interval: 1m
    input_series:
      - { series: 'tidemark_remote_store_state{instance="a", state="ok"}', values: 1x10 }
      - { series: 'tidemark_remote_store_state{instance="b", state="unavailable"}', values: 1x10 }
      - { series: 'tidemark_remote_upload_overdue_seconds{topic="brief"}', values: 0 400 400 0x7 }
      - { series: 'tidemark_remote_upload_overdue_seconds{topic="stuck"}', values: 240+60x10 }
      - { series: 'tidemark_remote_unreadable{topic="brief", partition="0"}', values: 0 1 0x8 }
      - { series: 'tidemark_remote_unreadable{topic="damaged", partition="0"}', values: 1x10 }
    alert_rule_test:
      - { alertname: TidemarkRemoteStore, eval_time: 4m }
      - alertname: TidemarkRemoteStore
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, instance: b }
            exp_annotations:
              summary: "b cannot upload to the bucket, so its disks fill. Run: tidemark doctor"
      - alertname: TidemarkRemoteUploadOverdue
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: warning, topic: stuck }
            exp_annotations:
              summary: "The uploads of stuck are overdue, so its disks fill. Run: tidemark doctor"
      - alertname: TidemarkRemoteHistory
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, topic: damaged }
            exp_annotations:
              summary: "damaged has a missing or damaged object in the bucket. Run: tidemark doctor"
