# Prometheus alerting rules. Each summary describes the problem and what to check first.
groups:
  - name: ipfs-cluster
    rules:
      - alert: ClusterWithoutLeader
        expr: sum(ipfscluster_raft_role{role="leader"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The cluster has no leader. Writes fail until a quorum of peers is up.
      - alert: ClusterPeerBehind
        expr: ipfscluster_raft_commit_index - ipfscluster_raft_applied_index > 10000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is falling behind in applying the Raft log. Check its disk performance."
      # A crdt peer is not synced for a moment whenever writes arrive.
      - alert: ClusterPeerNotSynced
        expr: max_over_time(ipfscluster_crdt_synced[30m]) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} lacks writes of other peers. `ipfs-cluster-service doctor` shows why."
      # A new pin counts as unavailable, and then as under-replicated, until its replicas are complete.
      - alert: ClusterPinsUnavailable
        expr: max(ipfscluster_pins_unavailable) > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} pins have no confirmed replica. `ipfs-cluster-ctl status --unavailable` lists them."
      - alert: ClusterPinsScarce
        expr: max(ipfscluster_pins_under_replicated) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} pins are under-replicated. `ipfs-cluster-ctl status --under-replicated` lists them."
      - alert: ClusterPinsFail
        expr: ipfscluster_pins_pin_error > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Some pins are failing on {{ $labels.instance }}. `ipfs-cluster-ctl status --filter error` lists them."
      - alert: ClusterPinsWait
        expr: ipfscluster_pins_oldest_wait_seconds > 6 * 3600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A pin has been pending on {{ $labels.instance }} for over 6 hours. `ipfs-cluster-ctl pin explain CID` shows the cause."
      - alert: ClusterDiskFull
        expr: predict_linear(ipfscluster_informer_disk[3d], 14 * 86400) < 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "At the current rate, the IPFS node of {{ $labels.instance }} will run out of space within two weeks."
