# Alert rules for Prometheus. Each says in its summary what to look at first.
groups:
  - name: ipfs-cluster
    rules:
      - alert: ClusterWithoutLeader
        expr: sum(ipfscluster_raft_role{role="leader"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No peer leads. Nothing can be pinned until a majority of the peers is up.
      - alert: ClusterPeerBehind
        expr: ipfscluster_raft_commit_index - ipfscluster_raft_applied_index > 10000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not keep up with the pinset. Look at its disk."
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
          summary: "{{ $value }} pins have too few confirmed replicas. `ipfs-cluster-ctl status --under-replicated` lists them."
      - alert: ClusterPinsFail
        expr: ipfscluster_pins_pin_error > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "IPFS of {{ $labels.instance }} cannot make some pins. `ipfs-cluster-ctl status --filter error` lists them."
      - alert: ClusterPinsWait
        expr: ipfscluster_pins_oldest_wait_seconds > 6 * 3600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A pin waits for hours on {{ $labels.instance }}. `ipfs-cluster-ctl pin explain CID` says why."
      - alert: ClusterDiskFull
        expr: predict_linear(ipfscluster_informer_disk[3d], 14 * 86400) < 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "IPFS of {{ $labels.instance }} is full within two weeks, if it goes on like this."
