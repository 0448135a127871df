# Generated from api/subjects/alerts/src/rules.txt and api/texts/en/alerts.json.
groups:
- name: agora-alerts
  rules:
  - alert: ServiceDown
    expr: '(max without (instance) (sum without (instance) (up{job="agora"}) == 0)) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 5s
    keep_firing_for: 20s
    labels: {severity: P1}
    annotations:
      summary: "Prometheus reaches no node"
      description: "Probable cause: All nodes are down, or Prometheus has lost its network or its key. Open the shop. If it works, read the error under Targets in Prometheus. Otherwise read `journalctl -u agora -n 50` on each host, and start the nodes."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ServiceDown'
  - alert: NoQuorum
    expr: '(max without (instance) (agora_cluster_outage{lacks="majority"} == 1)) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 5s
    keep_firing_for: 20s
    labels: {severity: P1}
    annotations:
      summary: "A node reaches no majority and takes no orders"
      description: "Probable cause: Most nodes are down, or the network has cut this node off. Run `agora cluster status` on each host. If a majority of them reach each other, the shop still sells there. Start the missing nodes with `systemctl start agora`, or repair the network between their peer ports. Only if the majority is lost permanently: promote the standby, or run `agora recover`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/NoQuorum'
  - alert: NoLeader
    expr: '(max without (instance) (agora_cluster_outage{lacks="leader"} == 1)) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 5s
    keep_firing_for: 20s
    labels: {severity: P1, yields_to: NoQuorum}
    annotations:
      summary: "A node reaches no leader and takes no orders"
      description: "Probable cause: Connections work in only one direction, or the disks are too slow for an election. Read the reason at `/readyz` of each node. Open the peer port in both directions, and correct wrong addresses."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/NoLeader'
  - alert: WritesRefused
    expr: 'max without (instance) (agora_disk_guard == 1)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P1}
    annotations:
      summary: "Orders are refused because disks are full"
      description: "Probable cause: No majority of the nodes has more free space than `storage.free_bytes_min`. `agora cluster status` names the nodes. Enlarge their disks, or delete `replaced-*` and old backups. The shop resumes by itself."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/WritesRefused'
  - alert: DiskFull
    expr: '100 * agora_disk_free_bytes / agora_disk_size_bytes < 10 or agora_disk_state >= 2'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P1}
    annotations:
      summary: "A disk is almost full"
      description: "Probable cause: Data, backups or another program have left less than 10 %, or less than `storage.free_bytes_min`. Find what has grown with `du -xh -d2` on that disk. Enlarge it or free space. Never delete `log.*` or `rows-*`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/DiskFull'
  - alert: PaymentFailures
    expr: 'max without (instance) (100 * (sum without (result) (increase(agora_payment_starts_total{result="failed"}[5m])) >= 10) / sum without (result) (increase(agora_payment_starts_total[5m])) > 5 or agora_lane_calls_waiting{dep=~"wechat|alipay|stripe|paypal|unionpay|app_1|app_2|app_3|app_4|app_5|app_6|app_7|app_8|app_9|app_10|app_11|app_12|app_13|app_14|app_15|app_16|app_17|app_18|app_19|app_20|app_21|app_22|app_23|app_24|app_25|app_26|app_27|app_28|app_29|app_30|app_31|app_32"} >= 10 and agora_breaker_state > 0)'
    for: 2s
    keep_firing_for: 20s
    labels: {severity: P1}
    annotations:
      summary: "More than 5 % of payments fail at a provider"
      description: "Probable cause: It has an outage or rejects the account, or a firewall blocks the leader. Declined cards do not count. Read the last error of its lane in the console, `failure_reason` of the latest payments, and the provider's status page. If it lasts, disable the provider's account, so that buyers choose another method."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/PaymentFailures'
  - alert: Oversell
    expr: 'max without (instance) (agora_integrity_diffs > 0)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P1}
    annotations:
      summary: "The stock does not add up"
      description: "Probable cause: A bug or damaged data has made the stock differ from its movements or orders. Read the latest stock check, and stop selling the SKUs that it names. Repair the differences there, and report them with `agora support-bundle`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/Oversell'
  - alert: ImpossibleTransaction
    expr: 'max without (instance) (increase(agora_apply_impossible_total[1h]) > 0 and on (instance) agora_raft_is_leader == 1)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P1}
    annotations:
      summary: "A transaction would have broken a rule of stock or money"
      description: "Probable cause: A bug in Agora. The transaction was rejected, and no data is lost. Run `agora audit books`. Report the log event `transaction_impossible` with `agora support-bundle`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ImpossibleTransaction'
  - alert: LedgerUnbalanced
    expr: 'max without (instance) (agora_books_differences > 0)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P1}
    annotations:
      summary: "The books do not add up"
      description: "Probable cause: A bug or damaged data has left a transaction without one of its effects. Run `agora audit books`, which names each difference. Approve no refund or withdrawal for what it names, and report it."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/LedgerUnbalanced'
  - alert: HashMismatch
    expr: 'max without (instance) (increase(agora_state_hash_mismatch_total[15m]) > 0 or agora_member_fault == 4)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P1}
    annotations:
      summary: "Two nodes have different data"
      description: "Probable cause: Faulty memory or a faulty disk, or a release that applies entries differently. The log events `nodes_diverged` and `other_node_diverged` name the nodes. Stop the one that differs, run `agora verify` on it, and replace it under a new id."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/HashMismatch'
  - alert: ChainBroken
    expr: 'agora_chain_ok == 0'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P1}
    annotations:
      summary: "The audit chain was changed"
      description: "Probable cause: Somebody has edited this node's files, or they are damaged. Run `agora audit verify` on every node. Keep a copy of the failing node's data as evidence, replace the node, and change the keys."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ChainBroken'
  - alert: NodeLost
    expr: '(max without (instance) (agora_member_lost{role="voter"} == 1)) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 5s
    keep_firing_for: 20s
    labels: {severity: P2, yields_to: NoQuorum}
    annotations:
      summary: "A node is lost"
      description: "Probable cause: Its process, host or network has failed, or it was stopped more than five minutes ago. Run `agora cluster status`. The shop still sells: stop no other node. On its host, read `journalctl -u agora -n 50`, remove the cause, and run `systemctl reset-failed agora; systemctl start agora`. If its data is lost, replace it: see `agora cluster invite`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/NodeLost'
  - alert: DiskFailing
    expr: 'max without (instance) (agora_member_fault == 2 or agora_member_fault == 3)'
    for: 4s
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "A disk hangs or returns damaged data"
      description: "Probable cause: The device or its network storage is failing. A node exits when its disk has hung for ten seconds. Read `dmesg` on that host. Restart the node, which rebuilds damaged rows. If it happens again, replace the node. A shop of one node rebuilds them by itself from its backup. If this alert stays, stop that node and run `agora verify`, which names the command that restores it."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/DiskFailing'
  - alert: NotReady
    expr: '(agora_ready == 0) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 1m
    keep_firing_for: 20s
    labels: {severity: P2, yields_to: NoQuorum}
    annotations:
      summary: "A node is not ready"
      description: "Probable cause: It is catching up, or has a problem with its disk, clock or connections. Read the reason at its `/readyz`. If it is catching up, check that its lag in `agora cluster status` falls."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/NotReady'
  - alert: TimeInDoubt
    expr: 'max without (instance) (agora_time_in_doubt == 1)'
    for: 5s
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "The shop's time is in doubt"
      description: "Probable cause: The shop was stopped for long, or a clock has jumped. It sells, but expiry, payouts, invoices and deletions wait. Compare `agora cluster time` with a clock that you trust. If the host's clock is wrong, set it. If it is right, run the command that `agora cluster time` names."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/TimeInDoubt'
  - alert: ClockOff
    expr: 'abs(agora_clock_skew_seconds) > 1 or abs(agora_log_clock_difference_seconds) > 1 or agora_clock_trusted == 0 and agora_healthy == 1'
    for: 15s
    keep_firing_for: 20s
    labels: {severity: P2, yields_to: TimeInDoubt}
    annotations:
      summary: "The clocks differ"
      description: "Probable cause: NTP does not work on a host. Compare `timedatectl` on all hosts, and repair NTP. No restart is needed."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ClockOff'
  - alert: ErrorRateHigh
    expr: '(100 * (increase(agora_service_errors_total{service="shop"}[5m]) >= 10) / increase(agora_service_requests_total{service="shop"}[5m]) > 5 unless on (instance) agora_alerts_recent_outage == 1) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 15s
    keep_firing_for: 20s
    labels: {severity: P2, yields_to: NoQuorum}
    annotations:
      summary: "More than 5 % of requests fail"
      description: "Probable cause: Overload, a failing provider, or a new release. The share covers the last five minutes. Run `agora doctor`. The metric `agora_http_errors_total` has the codes. If it began with an upgrade, repeat that command with `--undo` instead of `--to`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ErrorRateHigh'
  - alert: OrderFailureRate
    expr: '(100 * (increase(agora_service_errors_total{service="orders"}[5m]) >= 10) / increase(agora_service_requests_total{service="orders"}[5m]) > 1 unless on (instance) agora_alerts_recent_outage == 1) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 15s
    keep_firing_for: 20s
    labels: {severity: P2, yields_to: NoQuorum}
    annotations:
      summary: "More than 1 % of requests for orders fail"
      description: "Probable cause: Overload, full disks, or frequent changes of the leader. Sold-out goods do not count. Run `agora smoke` to see whether orders fail now, and `agora doctor` for the reason."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/OrderFailureRate'
  - alert: LatencyHigh
    expr: '(100 - 100 * sum without (method, route, status_code, le) (increase(http_request_duration_seconds_bucket{method="POST",route=~"/api/v2/orders|/api/v2/carts/{cart_id}/checkout",le=~"3|3.0"}[5m])) / (sum without (method, route, status_code) (increase(http_request_duration_seconds_count{method="POST",route=~"/api/v2/orders|/api/v2/carts/{cart_id}/checkout"}[5m])) >= 50) > 5 unless on (instance) agora_alerts_recent_outage == 1) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 1m
    keep_firing_for: 20s
    labels: {severity: P2, yields_to: NoQuorum}
    annotations:
      summary: "More than 5 % of orders take over 3 s"
      description: "Probable cause: The leader's disk or processor is saturated. Run `agora actors top`, and `iostat -x 1` on the leader. If only its host is slow, run `agora cluster transfer`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/LatencyHigh'
  - alert: CpuHigh
    expr: '100 * increase(process_cpu_seconds_total[1m]) / 60 / agora_cpu_limit_cores > 80'
    for: 15m
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "A node uses more than 80 % of its processors"
      description: "Probable cause: A sale, a crawler or a large import. Find the busiest routes in the metrics, and limit them with `limits.endpoints`. Add cores, one node at a time."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/CpuHigh'
  - alert: MemoryHigh
    expr: '100 * process_resident_memory_bytes / agora_memory_limit_bytes > 90'
    for: 1m
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "A node uses more than 90 % of its memory"
      description: "Probable cause: Its caches are too large for the host or the container. Add memory or lower `storage.cache_bytes`, and restart one node at a time."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/MemoryHigh'
  - alert: ConnectionsExhausted
    expr: 'increase(agora_http_connections_refused_total[5m]) > 0 or 100 * process_open_fds / process_max_fds > 90'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "A node runs out of connections"
      description: "Probable cause: A client leaks connections, or the limit of open files is too low. Find the client with `ss -tn`, and limit it at the balancer. Raise `LimitNOFILE` and `http.connections_max`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ConnectionsExhausted'
  - alert: BackupFailed
    expr: 'max without (instance) (agora_backup_failing == 1)'
    for: 30s
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "Backups fail"
      description: "Probable cause: The store is unreachable or full, or rejects the key. `agora backup status` gives the reason. Repair the store. The leader tries again by itself."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/BackupFailed'
  - alert: BackupTooOld
    expr: 'max without (instance) ((time() - (agora_backup_success_timestamp_seconds > 0)) / 3600 > agora_backup_interval_seconds / 3600 + 2 and (agora_backup_archive_success_timestamp_seconds > 0 or agora_raft_members == 1))'
    for: 15m
    keep_firing_for: 20s
    labels: {severity: P2, yields_to: BackupFailed}
    annotations:
      summary: "A backup is two hours overdue"
      description: "Probable cause: Nothing starts backups, or they do not finish. Run `agora backup create`, and check the schedule in `agora backup status`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/BackupTooOld'
  - alert: ArchiveBehind
    expr: 'max without (instance) (time() - (agora_backup_archive_success_timestamp_seconds > 0) > agora_backup_archive_interval_seconds + 240 and agora_raft_is_leader == 1)'
    for: 2m
    keep_firing_for: 20s
    labels: {severity: P2, yields_to: BackupFailed}
    annotations:
      summary: "The archive of the log is minutes overdue"
      description: "Probable cause: The store is slow. A restore would lack the latest orders. Read `agora backup status`, and check the speed of the store."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ArchiveBehind'
  - alert: DrillFailed
    expr: 'max without (instance) (agora_backup_drill_problems > 0)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "A backup could not be restored in its drill"
      description: "Probable cause: Files in the store are damaged or missing. Read the problems in `agora backup status`. Run `agora backup create`, then `agora backup drill`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/DrillFailed'
  - alert: StandbyLost
    expr: '(max without (instance) (agora_member_lost{role="standby"} == 1)) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 1m
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "The standby is lost"
      description: "Probable cause: Its host or the link between the regions has failed. Start it, or repair the link. Until then, only backups protect against the loss of the region."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/StandbyLost'
  - alert: SpareLost
    expr: '(max without (instance) (agora_member_lost{role="spare"} == 1 or agora_member_lost{role="joining"} == 1)) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 1m
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "A node that waits for a vote is lost"
      description: "Probable cause: Its process, host or network has failed, or its join was interrupted. Start it, or repeat `agora join` on its host. If it will not return, take its address out of DNS, and run `agora cluster remove` with its id."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/SpareLost'
  - alert: FollowerLagHigh
    expr: '(max without (instance) (agora_member_lag_entries > 5000)) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 1m
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "A node is more than 5,000 entries behind"
      description: "Probable cause: It was away, or its disk or link is too slow. Check that its lag in `agora cluster status` falls, and stop no other node meanwhile. If it grows, move the node to a faster host."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/FollowerLagHigh'
  - alert: FeedLagHigh
    expr: 'max without (instance) (agora_feed_lag_entries > 5000)'
    for: 15m
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "A consumer of events is more than 5,000 entries behind"
      description: "Probable cause: The receiver of a webhook or a sink is down. Read its last error in the console. It catches up when its receiver works."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/FeedLagHigh'
  - alert: MailboxFull
    expr: 'max without (instance) (agora_actor_mailbox_depth > 5000)'
    for: 1m
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "More than 5,000 commands wait for their actors"
      description: "Probable cause: Far more buyers want one SKU than the shop can answer. `agora actors top` names it. Give its flash sale a queue, or set `limits.sku_orders_per_minute`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/MailboxFull'
  - alert: MessagesFailing
    expr: 'max without (instance) (agora_breaker_state{dep=~"email|account_email|sms|wechat_messages|alipay_messages|dingtalk|wecom|slack"} > 0 or agora_lane_refuses_all{dep=~"email|account_email|sms|wechat_messages|alipay_messages|dingtalk|wecom|slack"} > 0)'
    for: 15s
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "A channel sends no messages"
      description: "Probable cause: Its account has reached a limit, its password or sender is refused, or the service is down. Read the error under Messages → Sending channels, and correct the account or connect another. Messages wait for 24 hours, and continue by themselves. Send those that have failed again on that page."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/MessagesFailing'
  - alert: CallsRefused
    expr: 'max without (instance) (agora_lane_refuses_all > 0 unless agora_lane_refuses_all{dep=~"email|account_email|sms|wechat_messages|alipay_messages|dingtalk|wecom|slack"})'
    for: 15s
    keep_firing_for: 20s
    labels: {severity: P2, yields_to: PaymentFailures}
    annotations:
      summary: "A payment provider or carrier refuses every call"
      description: "Probable cause: The account is suspended, or lacks a permission or money. Read the last error of its lane in the console, and correct the account. Retry the failed refunds and withdrawals, and redeliver the dead letters."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/CallsRefused'
  - alert: CertificateEnding
    expr: '(agora_certificate_expiry_timestamp_seconds - time()) / 3600 < 24'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "A certificate expires within 24 hours"
      description: "Probable cause: It was not renewed. Browsers or other nodes will reject it. Replace its files now. For `acme`, the console has the reason why orders fail."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/CertificateEnding'
  - alert: SecretsUnreadable
    expr: 'agora_secrets_unreadable > 0 or agora_key_missing == 1'
    for: 15s
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "Stored secrets cannot be read"
      description: "Probable cause: The configuration lacks the key that has encrypted them. Put the earlier `keys.peer` back, or enter the secrets again."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/SecretsUnreadable'
  - alert: ProviderKeysUnusable
    expr: 'max without (instance) (agora_provider_keys_usable == 0)'
    for: 15s
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "The keys of a payment provider cannot be used"
      description: "Probable cause: They have expired, or cannot be decrypted. Enter new keys in the console. Until then, buyers cannot pay there."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ProviderKeysUnusable'
  - alert: AuthAnomaly
    expr: 'sum without (method, result) (increase(agora_sign_ins_total{audience="staff",result!="succeeded"}[5m])) > 20 or sum without (method, result) (increase(agora_sign_ins_total{result!="succeeded"}[5m])) > 300'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "Many sign-ins fail"
      description: "Probable cause: Somebody is guessing passwords, or a program uses an old one. Check the sign-ins in the audit trail, and end sessions that you do not know. Block the source at the balancer, and require a second factor."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/AuthAnomaly'
  - alert: MassExport
    expr: 'max without (instance) (agora_access_buyers_read >= 1000)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "One account has read the data of 1,000 buyers or more within an hour"
      description: "Probable cause: A planned export or synchronisation, or somebody is copying the shop's customers. Find the actor under Staff or API keys, and its files under Exports in the audit trail. The actor `shop` is the setting `keys.shop`: to stop it, replace that key and run `agora keys reload`. If nobody intended it, disable the actor, which also stops its downloads. Check whether you must report a data breach."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/MassExport'
  - alert: MaintenanceOverdue
    expr: 'max without (instance) (agora_maintenance_overdue_seconds > 0)'
    for: 5m
    keep_firing_for: 20s
    labels: {severity: P2}
    annotations:
      summary: "A maintenance has passed its expected end"
      description: "Probable cause: It takes longer, or nobody has ended it. Buyers cannot order. Run `agora maintenance end`, or give it a later end."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/MaintenanceOverdue'
  - alert: NodeCrashed
    expr: 'max without (instance) (agora_member_crashed == 1)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3, yields_to: NodeLost}
    annotations:
      summary: "A node has died and was started again"
      description: "Probable cause: It was killed, ran out of memory, or met a disk error or a bug. On its host, read `journalctl -u agora -n 200` and `dmesg`. Check in `agora cluster status` that it has caught up. Report a panic with `agora support-bundle`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/NodeCrashed'
  - alert: ErrorRateElevated
    expr: '(100 * (increase(agora_service_errors_total{service="shop"}[5m]) >= 10) / increase(agora_service_requests_total{service="shop"}[5m]) > 1 unless on (instance) agora_alerts_recent_outage == 1) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 6m
    keep_firing_for: 20s
    labels: {severity: P3, yields_to: ErrorRateHigh}
    annotations:
      summary: "More than 1 % of requests fail"
      description: "Probable cause: One endpoint or provider fails, or peaks overload the shop. Find the failing routes and their codes in the access log."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ErrorRateElevated'
  - alert: LatencyElevated
    expr: '(100 * (increase(agora_service_slow_total{over="1"}[5m]) >= 10) / on (job, instance, service) increase(agora_service_timed_total[5m]) > 5 unless on (instance) agora_alerts_recent_outage == 1) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 6m
    keep_firing_for: 20s
    labels: {severity: P3, yields_to: LatencyHigh}
    annotations:
      summary: "More than 5 % of requests take over 1 s"
      description: "Probable cause: An import, a report or another program competes for the host. Find the slow routes in the access log, and the slow step in their traces."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/LatencyElevated'
  - alert: OrdersSlow
    expr: '(100 - 100 * sum without (method, route, status_code, le) (increase(http_request_duration_seconds_bucket{method="POST",route=~"/api/v2/orders|/api/v2/carts/{cart_id}/checkout",le="0.35"}[5m])) / (sum without (method, route, status_code) (increase(http_request_duration_seconds_count{method="POST",route=~"/api/v2/orders|/api/v2/carts/{cart_id}/checkout"}[5m])) >= 200) > 1 unless on (instance) agora_alerts_recent_outage == 1) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 10m
    keep_firing_for: 20s
    labels: {severity: P3, yields_to: LatencyHigh}
    annotations:
      summary: "More than 1 % of orders take over 350 ms"
      description: "Probable cause: The disks sync slowly, or the load is near the capacity. Compare the stages in `agora_stage_seconds`: `append` is the disk, `commit` the other nodes."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/OrdersSlow'
  - alert: CpuElevated
    expr: '100 * increase(process_cpu_seconds_total[1m]) / 60 / agora_cpu_limit_cores > 70'
    for: 15m
    keep_firing_for: 20s
    labels: {severity: P3, yields_to: CpuHigh}
    annotations:
      summary: "A node uses more than 70 % of its processors"
      description: "Probable cause: The load has grown. Check that the balancer uses all nodes, and plan more cores."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/CpuElevated'
  - alert: MemoryElevated
    expr: '100 * process_resident_memory_bytes / agora_memory_limit_bytes > 80'
    for: 15m
    keep_firing_for: 20s
    labels: {severity: P3, yields_to: MemoryHigh}
    annotations:
      summary: "A node uses more than 80 % of its memory"
      description: "Probable cause: The shop or its number of connections has grown. Plan more memory. Report growth under a constant load with `agora support-bundle`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/MemoryElevated'
  - alert: DiskLow
    expr: '100 * agora_disk_free_bytes / agora_disk_size_bytes < 20 or agora_disk_state > 0'
    for: 15s
    keep_firing_for: 20s
    labels: {severity: P3, yields_to: DiskFull}
    annotations:
      summary: "Disk space is low"
      description: "Probable cause: The data has grown: less than 20 % is free, or less than `storage.free_bytes_warning`. Enlarge the disk, or delete old backups and unused pictures."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/DiskLow'
  - alert: NoBackupStore
    expr: 'max without (instance) (agora_backup_archive_success_timestamp_seconds == 0)'
    for: 1d
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "Nothing is backed up automatically"
      description: "Probable cause: No store is configured. Fill in the section `[backup]` on every node."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/NoBackupStore'
  - alert: FeedRetentionStuck
    expr: 'max without (instance) (agora_feed_retention_stuck == 1)'
    for: 30m
    keep_firing_for: 20s
    labels: {severity: P3, yields_to: BackupFailed}
    annotations:
      summary: "Old events do not move to the archive"
      description: "Probable cause: The backup store fails, or a webhook or a sink is far behind. The disks fill up meanwhile. Read the reason under Backups in the console. Repair the store or the receiver, or pause the webhook or the sink: it loses no event."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/FeedRetentionStuck'
  - alert: BackupLacksPictures
    expr: 'max without (instance) (agora_backup_missing_pictures > 0)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "The newest backup lacks pictures"
      description: "Probable cause: No running node has them. Start the missing nodes. If all run, take the pictures from `data/media` of an earlier copy."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/BackupLacksPictures'
  - alert: ReaderLost
    expr: '(max without (instance) (agora_member_lost{role="reader"} == 1)) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 1m
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "A reader is lost"
      description: "Probable cause: Its process, host or network has failed, or its join was interrupted. Start it, or take its address out of DNS. If it stays away, the cluster removes it."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ReaderLost'
  - alert: FollowerLag
    expr: '(max without (instance) (agora_member_lag_entries > 1000)) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 5m
    keep_firing_for: 20s
    labels: {severity: P3, yields_to: FollowerLagHigh}
    annotations:
      summary: "A node is more than 1,000 entries behind"
      description: "Probable cause: Its host is slower than the leader's. Compare `agora_fsync_seconds` and `agora_apply_seconds` of the nodes."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/FollowerLag'
  - alert: FeedLag
    expr: 'max without (instance) (agora_feed_lag_entries > 1000 or agora_sink_lag_seconds > 900)'
    for: 5m
    keep_firing_for: 20s
    labels: {severity: P3, yields_to: FeedLagHigh}
    annotations:
      summary: "A consumer of events is behind"
      description: "Probable cause: The receiver of a webhook or a sink is slow or failing. Read its attempts in the console. Make the receiver faster, or send it fewer types of events."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/FeedLag'
  - alert: MailboxDepth
    expr: 'max without (instance) (agora_actor_mailbox_depth > 100)'
    for: 10m
    keep_firing_for: 20s
    labels: {severity: P3, yields_to: MailboxFull}
    annotations:
      summary: "More than 100 commands keep waiting for their actors"
      description: "Probable cause: Many clients change the same object. Find it with `agora actors top`, and its commands with `agora actors inspect`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/MailboxDepth'
  - alert: BlockCacheMisses
    expr: '100 * increase(agora_store_cache_hits_total[5m]) / (increase(agora_store_cache_hits_total[5m]) + (increase(agora_store_cache_misses_total[5m]) > 300000)) < 80 and agora_store_cache_bytes > 0.9 * agora_store_cache_capacity_bytes'
    for: 30m
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "The cache serves less than 80 % of many reads"
      description: "Probable cause: The data in use is much larger than the cache. Raise `storage.cache_bytes`, and restart one node at a time."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/BlockCacheMisses'
  - alert: BreakerOpen
    expr: 'max without (instance) (agora_breaker_state > 0 and on (instance) agora_raft_is_leader == 1 or agora_lane_delay_seconds > 300)'
    for: 1m
    keep_firing_for: 20s
    labels: {severity: P3, yields_to: PaymentFailures}
    annotations:
      summary: "Calls to an external service fail or wait"
      description: "Probable cause: The service is down or rejects the keys, or a firewall blocks the leader. Read the last error of its lane in the console. Calls continue by themselves when it works."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/BreakerOpen'
  - alert: DeadLetters
    expr: 'max without (instance) (agora_lane_dead_letters > 0)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "Calls to an external service are no longer repeated"
      description: "Probable cause: The service has failed for too long. Remove the cause, and redeliver the dead letters of its lane in the console."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/DeadLetters'
  - alert: RefundFailed
    expr: 'max without (instance) (increase(agora_refunds_total{result="failed"}[1h]) > 0 and on (instance) agora_raft_is_leader == 1)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "A refund has failed"
      description: "Probable cause: The balance at the provider is too low, or the buyer's account is closed. Retry it in the console, or pay it by hand."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/RefundFailed'
  - alert: PayoutFailed
    expr: 'max without (instance) (increase(agora_payouts_failed_total[1h]) > 0 and on (instance) agora_raft_is_leader == 1)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "A payout to an agent has failed"
      description: "Probable cause: The account at the provider may not transfer money, or the agent has not confirmed in time or has another name. Read the reason of the failed withdrawal in the console, and remove the cause. Retry it. Until then, the money is in the agent's balance."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/PayoutFailed'
  - alert: SmsOverLimit
    expr: 'max without (instance) (increase(agora_sms_over_limit_total[1h]) > 0)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "SMS about unpaid orders are dropped"
      description: "Probable cause: Somebody orders with the numbers of strangers, or the shop has outgrown `sms_per_day`. Check the unpaid and the cancelled orders of the last day in the console. If they are real, raise the total per day in the settings for signing in, and send the dropped messages again."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/SmsOverLimit'
  - alert: ViesUnavailable
    expr: 'max without (instance) (increase(agora_vies_failures_total[1h]) > 5 and increase(agora_vies_answers_total[1h]) == 0)'
    for: 30m
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "VAT IDs cannot be checked"
      description: "Probable cause: VIES, a member state or HMRC is down or blocked, or HMRC refuses the credentials. Businesses pay VAT meanwhile. Read the reason in the node's log, and check that the node reaches `outbound.vies_url`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ViesUnavailable'
  - alert: RateAppFailing
    expr: 'max without (instance) (increase(agora_rate_app_failures_total[1h]) > 5 and increase(agora_rate_app_answers_total[1h]) == 0)'
    for: 30m
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "Apps give no shipping fees or tax rates"
      description: "Probable cause: An app is down, disabled, or answers wrongly. Orders use the shop's own tables meanwhile, or are refused. Check the app in the settings. The result explains what is wrong."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/RateAppFailing'
  - alert: TaxThresholdExceeded
    expr: 'max without (instance) (agora_tax_threshold_exceeded == 1)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "Sales to other EU countries exceed the threshold"
      description: "Probable cause: The shop still charges its own VAT rate to consumers in other member states. Ask your tax adviser about the one-stop shop, and enter in the tax settings from when the rates of destinations apply."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/TaxThresholdExceeded'
  - alert: WebhookDead
    expr: 'max without (instance) (increase(agora_webhook_dead_total[1h]) > 0)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "A webhook no longer retries some events"
      description: "Probable cause: Its receiver has rejected them for too long. Read its attempts, repair the receiver, and send the events again."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/WebhookDead'
  - alert: SinkShortened
    expr: 'max without (instance) (increase(agora_sink_shortened_total[1h]) > 0)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "A sink has sent events without their data"
      description: "Probable cause: They were larger than the broker accepts. Raise the broker's limit, and read those objects from the API."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/SinkShortened'
  - alert: ReportExportFailed
    expr: 'max without (instance) (agora_report_export_failing == 1 or time() - agora_report_export_success_timestamp_seconds > 7200)'
    for: 15m
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "The hourly upload of Parquet files fails"
      description: "Probable cause: The bucket is unreachable, or rejects the key. Read its last error in the console, and correct its settings."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ReportExportFailed'
  - alert: ReconDiff
    expr: 'max without (instance) (agora_reconciliation_differences > 0 or agora_reconciliation_overdue_days > 0)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "A reconciliation has differences or is overdue"
      description: "Probable cause: Money was moved at the provider without the shop, or a statement is missing. Resolve each difference in the console, and upload missing statements."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ReconDiff'
  - alert: BooksCheckOverdue
    expr: 'max without (instance) ((time() - agora_books_check_timestamp_seconds) / 86400 > 2)'
    for: 1h
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "The books have not been checked for two days"
      description: "Probable cause: The nightly check fails or is interrupted. Run `agora audit books`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/BooksCheckOverdue'
  - alert: AcmeFailing
    expr: 'max without (instance) (agora_acme_attempts > 2)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "The shop cannot get its public certificate"
      description: "Probable cause: The name does not lead to the shop, or the authority cannot reach it. Read the authority's reason in the console, and correct DNS or the firewall."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/AcmeFailing'
  - alert: DiskRewriteFailed
    expr: 'agora_disk_rewrite_failed == 1'
    for: 15m
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "A node cannot rewrite its files"
      description: "Probable cause: Its disk has no room for a copy of the rows. Plain or erased data stays in the old files. Run `agora keys list` for the reason, and enlarge the disk."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/DiskRewriteFailed'
  - alert: ProviderWebhookMissing
    expr: 'max without (instance) (agora_provider_webhook_missing == 1)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "A payment provider cannot notify the shop"
      description: "Probable cause: Its webhook is missing or disabled, or the shop may not read its disputes. Payments and disputes arrive late. At Stripe, enable a webhook endpoint with the account's callback URL, for the events of payments and disputes. At PayPal, check the account's keys in the console: the error says what to change. The alert ends within half an hour."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ProviderWebhookMissing'
  - alert: UnusualAccess
    expr: 'max without (instance) (agora_access_denied_requests{actor!="anyone"} > 30 or agora_access_denied_requests > 200)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "Many requests are denied access"
      description: "Probable cause: Somebody is trying out what an account may do, or a program lacks a permission. The actor `anyone` stands for unknown keys. Find the routes with status 401 or 403 in the access log. Correct the program's key. If it is not yours, disable the actor, or block the source at the balancer."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/UnusualAccess'
  - alert: AccessChanged
    expr: 'max without (instance) (increase(agora_access_changes_total[5m]) > 0)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "Staff, API keys or identity providers were changed"
      description: "Probable cause: An owner has changed who has access, or somebody uses a stolen account. Read the change in the audit trail. If nobody intended it, undo it and disable its actor."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/AccessChanged'
  - alert: BusinessAnomaly
    expr: '(max without (instance) (agora_sales_drops_open > 0)) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 10m
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "Sales stay far below the usual"
      description: "Probable cause: Buyers cannot reach the shop or cannot pay, or a popular product is sold out. Open the shop from outside, as a buyer does, and run `agora smoke`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/BusinessAnomaly'
  - alert: ConditionFailing
    expr: 'max without (instance) (agora_conditions_failing > 0)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "A condition or a surcharge cannot be calculated"
      description: "Probable cause: It divides by zero or overflows for some carts. Their buyers lose a discount or a method, or cannot order. Find the expression in the log, in the line `condition failed`, and correct it."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ConditionFailing'
  - alert: AutomationFailing
    expr: 'max without (instance) (agora_automation_failures > 0)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "An automation cannot do its work"
      description: "Probable cause: A step was refused, its author has lost a permission, or its channel, webhook or coupons are missing. Open the automations in the console, remove the cause that they name, and retry or stop the failed runs."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/AutomationFailing'
  - alert: ThemeFailing
    expr: 'max without (instance) (increase(agora_theme_failures_total[1h]) > 0)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "The theme fails on some pages"
      description: "Probable cause: A template has a mistake. Buyers see these pages in the default theme, and can still order. Find `theme_failed` in the log. It names the page, the file and the line. Correct a copy of the theme and publish it, or publish the previous theme."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ThemeFailing'
  - alert: ReloadFailed
    expr: 'agora_config_reload_failed == 1'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "A node has rejected its changed configuration"
      description: "Probable cause: The file has a mistake. The node runs with the old values, but would not start again. Correct what `agora config check` reports, and run `agora config reload`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ReloadFailed'
  - alert: LogFailing
    expr: 'agora_telemetry_failing{output="log"} == 1'
    for: 15s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "The log file cannot be written"
      description: "Probable cause: `log.dir` is full or not writable. Lines go to standard error. Free space there, or correct its owner. The node resumes by itself."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/LogFailing'
  - alert: ScrapeFailing
    expr: '(up{job="agora"} == 0) unless on (job) min by (job) (last_over_time(agora_alerts_quiet[30m])) == 1'
    for: 6m
    keep_firing_for: 20s
    labels: {severity: P3, yields_to: NodeLost}
    annotations:
      summary: "Prometheus cannot read a node"
      description: "Probable cause: The node is down, or the address, certificate or key in Prometheus is outdated. Read the error under Targets in Prometheus."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ScrapeFailing'
  - alert: ReceiverFailing
    expr: 'max without (instance) (agora_alerts_receivers_failing > 0)'
    for: 15s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "A receiver of alerts cannot be reached"
      description: "Probable cause: Its service is down, its address or key has changed, or a restore has paused it. `agora alerts list` gives the reason. Correct it, and run `agora alerts test`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ReceiverFailing'
  - alert: HeartbeatFailing
    expr: 'max without (instance) (agora_heartbeat_failing == 1)'
    for: 5s
    keep_firing_for: 20s
    labels: {severity: P3}
    annotations:
      summary: "The heartbeat is not accepted"
      description: "Probable cause: Its address is wrong, or the service is down. Nobody would learn that the whole shop is down. Check that the monitor exists at the service, and is not paused. Enter its address again under System alerts. The leader's log gives the reason."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/HeartbeatFailing'
  - alert: DrillOverdue
    expr: 'max without (instance) (time() - agora_backup_drill_success_timestamp_seconds > (agora_backup_drill_interval_seconds > 0) + 86400 and agora_backup_archive_success_timestamp_seconds > 0)'
    for: 1d
    keep_firing_for: 20s
    labels: {severity: P4}
    annotations:
      summary: "A drill is overdue"
      description: "Probable cause: Drills fail, or do not finish. Run `agora backup drill`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/DrillOverdue'
  - alert: BlockCacheSmall
    expr: '100 * increase(agora_store_cache_hits_total[5m]) / (increase(agora_store_cache_hits_total[5m]) + (increase(agora_store_cache_misses_total[5m]) > 30000)) < 90 and agora_store_cache_bytes > 0.9 * agora_store_cache_capacity_bytes'
    for: 2h
    keep_firing_for: 20s
    labels: {severity: P4, yields_to: BlockCacheMisses}
    annotations:
      summary: "The cache serves less than 90 % of reads"
      description: "Probable cause: The data in use has outgrown the cache. Plan a larger cache if requests have become slower."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/BlockCacheSmall'
  - alert: CertExpiry
    expr: '(agora_certificate_expiry_timestamp_seconds{certificate!="acme"} - time()) / 86400 < 30'
    for: 1d
    keep_firing_for: 20s
    labels: {severity: P4, yields_to: CertificateEnding}
    annotations:
      summary: "A certificate expires within 30 days"
      description: "Probable cause: Certificates in files are not renewed by the shop. Replace its files. The node loads them without a restart."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/CertExpiry'
  - alert: KeyChangeUnfinished
    expr: 'max without (instance) (agora_key_change_unfinished == 1)'
    for: 1d
    keep_firing_for: 20s
    labels: {severity: P4}
    annotations:
      summary: "A change of the peer key is unfinished"
      description: "Probable cause: Its last step was not taken, so the old key still works. Run `agora keys list`, and finish the change."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/KeyChangeUnfinished'
  - alert: ProviderKeysExpiry
    expr: 'max without (instance) ((agora_provider_keys_expiry_timestamp_seconds - time()) / 86400 < 30)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P4, yields_to: ProviderKeysUnusable}
    annotations:
      summary: "The keys of a payment provider expire within 30 days"
      description: "Probable cause: Their certificate reaches its end. Get new keys from the provider, and enter them in the console."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/ProviderKeysExpiry'
  - alert: UnusualSignIn
    expr: 'max without (instance) (agora_access_unknown_browsers > 0)'
    for: 0s
    keep_firing_for: 20s
    labels: {severity: P4}
    annotations:
      summary: "A member of staff has signed in with an unknown browser from an unknown network"
      description: "Probable cause: They use a new device, or somebody has their password. Read the address of the sign-in in the audit trail, and ask the member. If it was somebody else, reset the password, which ends all sessions, and require a second factor."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/UnusualSignIn'
  - alert: BudgetSpent
    expr: 'max without (instance) (agora_objective_budget_remaining_ratio < 0)'
    for: 1h
    keep_firing_for: 20s
    labels: {severity: P4}
    annotations:
      summary: "An objective of the last 30 days is missed"
      description: "Probable cause: Outages or slow periods have used up its budget. Find the days on the console's page of objectives, and remove their cause before the next risky change."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/BudgetSpent'
  - alert: TelemetryFailing
    expr: 'agora_telemetry_failing{output!="log"} == 1'
    for: 15m
    keep_firing_for: 20s
    labels: {severity: P4}
    annotations:
      summary: "Traces or errors cannot be exported"
      description: "Probable cause: The collector is down, or its address is wrong. Read the log event `telemetry_failed`, and check `traces.url` and `errors.dsn`."
      runbook_url: '{{ $externalLabels.shop_url }}/console/#/alerts/TelemetryFailing'
