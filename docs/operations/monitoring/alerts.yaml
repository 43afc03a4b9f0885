# Prometheus rules: docs/operations/monitoring.md#alerts
# Targets belong to one cluster if they agree in the labels cluster, namespace, service and job. Any of them may be missing.
groups:
  - name: ipfs-cluster
    rules:
      # The targets that are peers. A target that is down exports nothing, so the rule carries its last result forward.
      # Go peers and earlier releases lack ipfscluster_peer_info.
      - record: instance:ipfscluster:info
        expr: |-
          ipfscluster_peer_info
          or on (cluster, namespace, service, job, instance) ipfscluster_pins * 0 + 1
          or (last_over_time(instance:ipfscluster:info[1d]) and on (cluster, namespace, service, job, instance) up == 0)
      # A peer that has never been scraped can only be recognized by its job.
      - record: instance:ipfscluster:up
        expr: up{job="ipfs-cluster"} or (up and on (cluster, namespace, service, job, instance) instance:ipfscluster:info)
      - record: instance:ipfscluster:maintenance
        expr: instance:ipfscluster:info and on (cluster, namespace, service, job, peer_id) ipfscluster_member_maintenance
      - record: job:ipfscluster_up:sum
        expr: sum by (cluster, namespace, service, job) (instance:ipfscluster:up)

      # The range keeps the alert firing when service discovery drops the targets, and `up` with them.
      - alert: ClusterDown
        expr: last_over_time(job:ipfscluster_up:sum[7d]) unless job:ipfscluster_up:sum > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No peer of {{ $labels.job }} can be scraped."
          runbook_url: docs/operations/runbook.md#clusterdown
      - alert: ClusterPeerDown
        expr: instance:ipfscluster:up == 0 unless on (cluster, namespace, service, job, instance) instance:ipfscluster:maintenance
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
          runbook_url: docs/operations/runbook.md#clusterpeerdown
      # An isolated peer reports all others, so half of the peers must agree. ClusterPeerDown covers the targets that are down.
      - alert: ClusterPeerUnreachable
        expr: |-
          count by (cluster, namespace, service, job, peer_id) (ipfscluster_member_unreachable)
            >= on (cluster, namespace, service, job) group_left () count by (cluster, namespace, service, job) (ipfscluster_peer_info) / 2
          unless on (cluster, namespace, service, job, peer_id) (instance:ipfscluster:info and on (cluster, namespace, service, job, instance) up == 0)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} peers of {{ $labels.job }} get no pings from {{ $labels.peer_id }}."
          runbook_url: docs/operations/runbook.md#clusterpeerunreachable
      - alert: ClusterPeerNotReady
        expr: ipfscluster_peer_ready == 0 unless on (cluster, namespace, service, job, instance) instance:ipfscluster:maintenance
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is running, but not ready."
          runbook_url: docs/operations/runbook.md#clusterpeernotready
      # Earlier releases export only their role.
      - alert: ClusterWithoutLeader
        expr: max by (cluster, namespace, service, job) (ipfscluster_raft_has_leader or ipfscluster_raft_role{role="leader"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has no leader. Writes fail until a quorum of peers is up."
          runbook_url: docs/operations/runbook.md#clusterwithoutleader
      # Fewer than three peers never tolerate a failure. Maintenance is no alarm while all other members are up.
      - alert: ClusterNoFailureTolerated
        expr: |-
          max by (cluster, namespace, service, job) (ipfscluster_raft_failure_tolerance and ipfscluster_raft_has_leader == 1 and ipfscluster_raft_peers >= 3) == 0
          unless on (cluster, namespace, service, job) (ipfscluster_member_maintenance unless on (cluster, namespace, service, job) ipfscluster_member_unreachable)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "If one more voter of {{ $labels.job }} fails, writes stop."
          runbook_url: docs/operations/runbook.md#clusternofailuretolerated
      - alert: ClusterPeerBehind
        expr: ipfscluster_raft_commit_index - ipfscluster_raft_applied_index > 10000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is falling behind in applying the Raft log. Check its disk performance."
          runbook_url: docs/operations/runbook.md#clusterpeerbehind
      - alert: ClusterPinsetDiverged
        expr: ipfscluster_pinset_diverged + ipfscluster_pinset_differing_peers > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The pinset of {{ $labels.instance }} differs from that of other peers."
          runbook_url: docs/operations/runbook.md#clusterpinsetdiverged
      # A crdt peer is not synced for a moment whenever writes arrive.
      - alert: ClusterPeerNotSynced
        expr: max_over_time(ipfscluster_crdt_synced[30m]) == 0 and ipfscluster_crdt_synced
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} lacks writes of other peers. `ipfs-cluster-service doctor` shows why."
          runbook_url: docs/operations/runbook.md#clusterpeernotsynced
      - alert: ClusterIpfsDown
        expr: ipfscluster_ipfs_up == 0 unless on (cluster, namespace, service, job, instance) instance:ipfscluster:maintenance
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot reach its IPFS node."
          runbook_url: docs/operations/runbook.md#clusteripfsdown
      # A new pin counts as unavailable, and then as under-replicated, until its replicas are complete.
      - alert: ClusterPinsUnavailable
        expr: max by (cluster, namespace, service, job) (ipfscluster_pins_unavailable) > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} pins have no confirmed replica. `ipfs-cluster-ctl status --unavailable` lists them."
          runbook_url: docs/operations/runbook.md#clusterpinsunavailable
      - alert: ClusterPinsScarce
        expr: max by (cluster, namespace, service, job) (ipfscluster_pins_under_replicated) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} pins are under-replicated. `ipfs-cluster-ctl status --under-replicated` lists them."
          runbook_url: docs/operations/runbook.md#clusterpinsscarce
      # pin_error drops at each retry, so it is used only for Go peers and earlier releases.
      - alert: ClusterPinsFail
        expr: (ipfscluster_pins_failing or ipfscluster_pins_pin_error) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Some pins are failing on {{ $labels.instance }}. `ipfs-cluster-ctl status --filter error` lists them."
          runbook_url: docs/operations/runbook.md#clusterpinsfail
      # The age counts from the creation of the pin, so `for` gives a reallocated pin time to be fetched.
      - alert: ClusterPinsWait
        expr: ipfscluster_pins_oldest_wait_seconds > 6 * 3600
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "A pin that is over 6 hours old is still pending on {{ $labels.instance }}. `ipfs-cluster-ctl pin explain CID` shows the cause."
          runbook_url: docs/operations/runbook.md#clusterpinswait
      # On a node that is mostly empty, one import would be mistaken for a trend.
      - alert: ClusterDiskFull
        expr: predict_linear(ipfscluster_ipfs_free_bytes[3d], 14 * 86400) < 0 and ipfscluster_ipfs_free_bytes / ipfscluster_ipfs_capacity_bytes < 0.5
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "At the current rate, the IPFS node of {{ $labels.instance }} will run out of space within two weeks."
          runbook_url: docs/operations/runbook.md#clusterdiskfull
      - alert: ClusterDiskSpaceLow
        expr: ipfscluster_ipfs_free_bytes / ipfscluster_ipfs_capacity_bytes < 0.1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The IPFS node of {{ $labels.instance }} has {{ $value | humanizePercentage }} of its space left."
          runbook_url: docs/operations/runbook.md#clusterdiskspacelow
      - alert: ClusterStateDiskFull
        expr: ipfscluster_state_free_bytes < ipfscluster_state_reserve_bytes
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The state disk of {{ $labels.instance }} is below its reserve, so the peer refuses new pins."
          runbook_url: docs/operations/runbook.md#clusterstatediskfull
      - alert: ClusterBlocksCorrupt
        expr: increase(ipfscluster_blocks_corrupt_total[1d]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The IPFS node of {{ $labels.instance }} has lost blocks in the last 24 hours. Check its disk."
          runbook_url: docs/operations/runbook.md#clusterblockscorrupt
      - alert: ClusterScrubBehind
        expr: ipfscluster_scrub_behind == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not verify all its blocks once per scrub_interval. `ipfs-cluster-service doctor` shows why."
          runbook_url: docs/operations/runbook.md#clusterscrubbehind
      - alert: ClusterPartialPartition
        expr: max by (cluster, namespace, service, job) (ipfscluster_partial_partition) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Two live peers cannot reach each other. `ipfs-cluster-ctl health alerts` names them."
          runbook_url: docs/operations/runbook.md#clusterpartialpartition
      - alert: ClusterRepairsHeld
        expr: max by (cluster, namespace, service, job) (ipfscluster_repairs_held) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "At least half of the peers are down, so no pins are repaired."
          runbook_url: docs/operations/runbook.md#clusterrepairsheld
      - alert: ClusterMovesPaused
        expr: max by (cluster, namespace, service, job) (ipfscluster_moves_paused) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Moves are paused, so no pins are repaired."
          runbook_url: docs/operations/runbook.md#clustermovespaused
      - alert: ClusterIpfsReadOnly
        expr: ipfscluster_ipfs_read_only == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The IPFS node of {{ $labels.instance }} cannot write to its disk."
          runbook_url: docs/operations/runbook.md#clusteripfsreadonly
      - alert: ClusterBackupFailing
        expr: ipfscluster_backup_failing == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Scheduled backups fail on {{ $labels.instance }}. `ipfs-cluster-service doctor` shows why."
          runbook_url: docs/operations/runbook.md#clusterbackupfailing
      # The timestamp is 0 if no backup has ever succeeded.
      - alert: ClusterBackupTooOld
        expr: time() - ipfscluster_backup_last_success_timestamp_seconds > 1.5 * ipfscluster_backup_interval_seconds
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no recent backup."
          runbook_url: docs/operations/runbook.md#clusterbackuptooold
      - alert: ClusterCertificateExpiring
        expr: ipfscluster_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The TLS certificate of {{ $labels.api }} on {{ $labels.instance }} expires within two weeks, or has expired."
          runbook_url: docs/operations/runbook.md#clustercertificateexpiring
      - alert: ClusterAccountNearQuota
        expr: |-
          max by (cluster, namespace, service, job, account) (ipfscluster_account_used_bytes / ipfscluster_account_quota_bytes) > 0.9
          or max by (cluster, namespace, service, job, account) (ipfscluster_account_pins / ipfscluster_account_quota_pins) > 0.9
        for: 15m
        labels: { severity: info }
        annotations:
          summary: "The account {{ $labels.account }} uses {{ $value | humanizePercentage }} of a quota."
          runbook_url: docs/operations/runbook.md#clusteraccountnearquota
