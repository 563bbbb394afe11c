# Alert rules for Prometheus. They expect one job for each cluster, with "raftkv" in its name. See docs/operate/monitoring.md.
groups:
  - name: raftkv
    rules:
      - alert: RaftkvNodeDown
        expr: up{job=~".*raftkv.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} cannot be scraped."}
      - alert: RaftkvNoLeader
        expr: max by (job) (etcd_server_has_leader{job=~".*raftkv.*"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "No node of {{ $labels.job }} knows a leader."}
      - alert: RaftkvMajorityDown
        expr: avg by (job) (up{job=~".*raftkv.*"}) <= 0.5
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "No majority of {{ $labels.job }} can be scraped."}
      - alert: RaftkvCommitsStalled
        expr: raftkv_commit_wait_seconds > 5 and on (job, instance) etcd_server_is_leader == 1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} leads, but commits nothing."}
      - alert: RaftkvWritesRefused
        expr: raftkv_writes_refused == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} refuses writes: its quota, memory or disk is full."}
      - alert: RaftkvQuotaNearlyFull
        expr: etcd_mvcc_db_total_size_in_bytes{job=~".*raftkv.*"} / etcd_server_quota_backend_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has used over 80 % of its quota."}
      - alert: RaftkvDiverged
        expr: raftkv_diverged == 1
        labels: {severity: critical}
        annotations: {summary: "The data of {{ $labels.instance }} differ from the majority's."}
      - alert: RaftkvHalted
        expr: raftkv_halted == 1
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has stopped serving because of its disk. Run doctor before you restart it."}
      - alert: RaftkvNotReady
        expr: >-
          raftkv_ready == 0 unless raftkv_halted == 1 unless raftkv_diverged == 1
          unless on (job) max by (job) (etcd_server_has_leader) == 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} cannot serve clients. Its page /readyz gives the reason."}
      - alert: RaftkvDiskHangs
        expr: raftkv_disk_wait_seconds > 5
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Writes to the log of {{ $labels.instance }} wait over 5 s for its disk."}
      - alert: RaftkvPeerUnreachable
        expr: raftkv_peer_up == 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} does not reach {{ $labels.To }}."}
      - alert: RaftkvLeaderFlaps
        expr: max by (job) (increase(etcd_server_leader_changes_seen_total{job=~".*raftkv.*"}[15m])) >= 4
        labels: {severity: warning}
        annotations: {summary: "The leader of {{ $labels.job }} changes often."}
      - alert: RaftkvSnapshotsFail
        expr: raftkv_snapshot_failing == 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Snapshots of {{ $labels.instance }} fail, so its log grows."}
      - alert: RaftkvCertificateExpires
        expr: raftkv_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations: {summary: "The certificate of {{ $labels.instance }} expires within 30 days."}
      - alert: RaftkvSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*raftkv.*"}[5m])) > 0.25
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Syncs of {{ $labels.instance }} take over 250 ms (p99)."}
      - alert: RaftkvRequestsFail
        expr: >-
          sum by (job, instance) (rate(raftkv_request_errors_total{kind=~"NO_QUORUM|UNKNOWN_OUTCOME|OVERLOADED|STORAGE_FULL|INTERNAL"}[5m]))
          / sum by (job, instance) (rate(raftkv_request_duration_seconds_count[5m]) or rate(raftkv_request_errors_total{method="shed"}[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Over 5 % of the requests to {{ $labels.instance }} fail."}
      - alert: RaftkvRequestsSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(raftkv_request_duration_seconds_bucket{method=~"kv.put|kv.get|etcd.Put"}[5m]))) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Puts and gets on {{ $labels.instance }} take over 500 ms (p99)."}
