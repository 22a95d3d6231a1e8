# Alert rules for Prometheus. Name this file under rule_files; see docs/monitoring.txt.
# The rules find rkvd and rkv-etcd by their metrics, so the jobs may have any names.
groups:
  - name: rkv
    rules:
      - alert: RkvNoLeader
        expr: rkv_has_leader == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader, so its reads and writes fail"
          description: >-
            Start the replicas that are down, or repair the network between the replicas. The status
            page names them. If a majority is lost for good, see docs/recovery.txt.

      # The other replicas report this, so it also finds a replica that Prometheus does not scrape.
      - alert: RkvReplicaDown
        expr: >-
          count by (cluster, peer) (
            (rkv_peer_up == 0) * on (job, instance) group_left (cluster) rkv_info)
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} of the others cannot reach replica {{ $labels.peer }}"
          description: >-
            Start the replica, or check the network to its peer port. Under 2pc and forward, writes
            fail until it is back. If it is lost for good, see docs/recovery.txt.

      # Nobody else reports a single replica, or a gateway to Redis. A target counts as rkv if it has
      # had metrics of rkv in the last week. While another replica of its cluster answers, that one
      # raises RkvReplicaDown or RkvNoLeader. After a restore, a target has had several clusters.
      - alert: RkvServerDown
        expr: >-
          up == 0 and on (job, instance) last_over_time(rkv_info[1w])
          unless on (job, instance) (last_over_time(rkv_info[1w]) and on (cluster)
            (rkv_info and on (job, instance) rkv_peer_up))
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          description: >-
            Start the server, and read its log. If it runs, check its option --http, its certificate
            and the network. If it was removed, remove its target too.

      # The replicas report this, so it also finds a gateway that Prometheus does not scrape.
      - alert: RkvGatewayDown
        expr: >-
          min by (cluster) (
            (rkv_gateways_silent and rkv_gateways > 0) * on (job, instance) group_left (cluster)
            rkv_info) > 0
          unless on (cluster) count by (cluster) (
            (rkv_peer_up == 0) * on (job, instance) group_left (cluster) rkv_info)
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} of the gateways for etcd's clients are silent"
          description: >-
            Start rkv-etcd. The status page and rkv status name its host. A gateway that was removed
            is forgotten after an hour.

      - alert: RkvNoGateway
        expr: >-
          max by (cluster) (
            (rkv_gateways - rkv_gateways_silent and rkv_gateways > 0)
            * on (job, instance) group_left (cluster) rkv_info) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "all gateways are silent, so etcd's clients have no store"
          description: Start rkv-etcd. The status page and rkv status name its hosts.

      # Denials count here. The replicas report it too, for gateways that are not scraped.
      - alert: RkvGatewayFails
        expr: >-
          (sum by (job, instance) (rate(rkv_etcd_calls_ended_total{code=~"4|7|8|13|14|16"}[2m]))
            > 0.3) / sum by (job, instance) (rate(rkv_etcd_calls_ended_total[2m])) > 0.5
          or on () max by (job) (rkv_gateways_failing) > 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: 'most calls fail or are denied at {{ or $labels.instance "a gateway" }}'
          description: >-
            Read the log of the gateway, and check its access rules. The status page and rkv status
            name its host.

      # A daily backup may be missed once. A cluster that never had one raises nothing.
      - alert: RkvBackupOld
        expr: >-
          time() - max by (cluster) (
            (rkv_last_backup_time_seconds != 0) * on (job, instance) group_left (cluster) rkv_info)
          > 50 * 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the last backup is {{ $value | humanizeDuration }} old"
          description: Read the log of the job that makes the backups, and run rkv backup.

      - alert: RkvCallsFail
        expr: >-
          sum by (job) (rate(rkv_calls_ended_total{status=~"unavailable|busy|unknown"}[5m]))
            / sum by (job) (rate(rkv_calls_ended_total[5m])) > 0.05
          or sum by (job) (rate(rkv_etcd_calls_ended_total{code=~"4|8|13|14"}[5m]))
            / sum by (job) (rate(rkv_etcd_calls_ended_total[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the calls of {{ $labels.job }} fail"
          description: Read the events of the status page, and the logs of the gateways.

      - alert: RkvSlowCalls
        expr: >-
          histogram_quantile(0.99, rate(rkv_write_duration_seconds_bucket[5m])) > 1
          or histogram_quantile(0.99, rate(rkv_read_duration_seconds_bucket[5m])) > 1
          or histogram_quantile(0.99, rate(rkv_etcd_write_duration_seconds_bucket[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            1 % of the calls of {{ $labels.instance }} take over {{ $value | humanizeDuration }}
          description: >-
            Compare the times of syncs, of round trips and of reads from disk in the dashboard. For
            the last, raise --memory-mb.

      - alert: RkvMemory
        expr: process_resident_memory_bytes / rkv_memory_limit_bytes > 1.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its --memory-mb
          description: >-
            Look for many leases, connections or waiting calls in the dashboard. Raise --memory-mb
            if the host has room.

      - alert: RkvStateRepaired
        expr: rkv_state_repaired == 1
        labels: {severity: warning}
        annotations:
          summary: "the state of {{ $labels.instance }} was damaged or wrong, and is replaced"
          description: >-
            The replica repairs itself, and its log has the cause. Check the disk and the memory of
            its host.

      # A busy follower always lacks some writes. So the limit is a time: the writes of 30 s.
      - alert: RkvReplicaLags
        expr: >-
          rkv_peer_lag_writes > on (job, instance) group_left ()
          clamp_min(delta(rkv_chosen_revision[5m]) / 10, 0)
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: >-
            replica {{ $labels.peer }} is {{ $value | humanize }} writes behind the leader
            {{ $labels.instance }}
          description: >-
            Check the disk, the processor and the network of that replica. If rkv status shows that
            it fetches the state, wait for the end.

      # Each clock is compared with the time of its scrape, so that of Prometheus may be wrong.
      - alert: RkvClocksDiffer
        expr: >-
          max by (cluster) ((rkv_clock_seconds - timestamp(rkv_clock_seconds))
            * on (job, instance) group_left (cluster) rkv_info)
          - min by (cluster) ((rkv_clock_seconds - timestamp(rkv_clock_seconds))
            * on (job, instance) group_left (cluster) rkv_info) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the clocks of the replicas differ by {{ $value | humanizeDuration }}"
          description: >-
            Check NTP at the hosts. The status page and rkv status name them. Until then, rkv undo
            may refuse a time and ask for a revision.

      # The history of a large state gives way when a fifth of that size is free.
      - alert: RkvDiskLow
        expr: rkv_disk_free_bytes < 2 ^ 30 or rkv_disk_free_bytes < rkv_disk_state_bytes / 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B free"
          description: >-
            Make room on the disk of the data directory, before the replica drops its history and
            refuses puts.

      - alert: RkvDiskFull
        expr: rkv_disk_has_room == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no room for puts"
          description: >-
            Make room on the disk of the data directory, or delete keys. Under 2pc and forward, the
            memory may be full instead: rkv status says which.

      - alert: RkvNearSizeLimit
        expr: max by (job) (rkv_size_bytes / (rkv_size_limit_bytes > 0)) >= 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "the data has {{ $value | humanizePercentage }} of its limit of size"
          description: >-
            New keys are refused at the limit. Delete keys, or raise it with rkv limit.
            rkv du shows what fills the store.

      - alert: RkvSlowSyncs
        expr: histogram_quantile(0.99, rate(rkv_sync_duration_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            1 % of the syncs of {{ $labels.instance }} take over {{ $value | humanizeDuration }}
          description: >-
            Writes wait for these syncs. Look for other programs that use the disk, and for disk
            errors in the kernel's log. Or move the data directory to a faster disk.

      # A restart of each replica in turn stays below this number.
      - alert: RkvManyElections
        expr: increase(rkv_elections_total[15m]) > 10
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} has seen {{ $value | printf "%.0f" }} elections in 15 minutes
          description: >-
            Look for replicas that restart, for busy hosts, and for a network that loses packets.
            The log of each new leader says why it has asked for an election.

      # A replica that differs from an equal majority repairs itself.
      - alert: RkvStatesDiffer
        expr: rkv_states_differ == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found that the replicas have different data"
          description: >-
            The cluster cannot repair this. Under paxos, find the replica with the right data, and
            replace the others: see docs/recovery.txt. Under forward, write those keys again.

      - alert: RkvCertificateExpires
        expr: (rkv_certificate_left_seconds or rkv_etcd_certificate_left_seconds) < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: >-
            a certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          description: >-
            Replace the certificate or its root. The server notices the new file. See
            docs/security.txt.

      - alert: RkvSecurityFiles
        expr: (rkv_security_problems or rkv_etcd_security_problems) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses old certificates, rules or revocation lists"
          description: >-
            A reload has failed, edited rules or users wait for one, or a revocation list has
            expired or has the server's certificate. The server's log names the file. Correct it
            if it is wrong, and send SIGHUP.

      # Such as writes that fail, or a gateway without its Redis.
      - alert: RkvProblem
        expr: rkv_has_problem == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports a problem"
          description: Read the problem on the status page or with rkv status, then read the log.

      - alert: RkvEtcdWithoutCluster
        expr: rkv_etcd_cluster_answers == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the gateway {{ $labels.instance }} gets no answer from its cluster"
          description: >-
            Read the gateway's log. Start the replicas, or check the gateway's option --servers, its
            certificate and the network.
