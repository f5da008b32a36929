{{- /* The rules that the schema cannot express. */}}
{{- $name := include "cairn.name" . }}
{{- if or (gt (len $name) 43) (not (regexMatch "^[a-z][a-z0-9-]*$" $name)) }}
{{- fail (printf "%s is not usable in the names of pods: choose a release name of at most 37 letters, digits and hyphens that starts with a letter" $name) }}
{{- end }}
{{- if and (ne .Values.mode "cluster") (ne (int .Values.shards) 1) }}
{{- fail "shards needs mode=cluster" }}
{{- end }}
{{- if and .Values.shareSettings (ne .Values.mode "group") }}
{{- fail "shareSettings needs mode=group" }}
{{- end }}
{{- $replicationUser := include "cairn.replicationUser" . }}
{{- if and (ne $replicationUser "none") (or (ne .Values.mode "group") (not .Values.auth.enabled)) }}
{{- fail "auth.replicationUser needs mode=group and auth.enabled" }}
{{- end }}
{{- if and (ne $replicationUser "none") (regexMatch "(?im)^\\s*aclfile\\s" (toString .Values.config)) }}
{{- fail "auth.replicationUser cannot be combined with an aclfile" }}
{{- end }}
{{- if and .Values.monitoring.serviceMonitor .Values.networkPolicy (not .Values.monitoring.namespaces) }}
{{- fail "monitoring.serviceMonitor needs the namespace of Prometheus in monitoring.namespaces, because the NetworkPolicy closes the metrics port" }}
{{- end }}
{{- if and .Values.tls.metrics (or (not .Values.tls.secretName) .Values.tls.authClients) }}
{{- fail "tls.metrics needs tls.secretName, and cannot be combined with tls.authClients, because the kubelet's probes have no certificate" }}
{{- end }}
{{- if regexMatch "(?im)^\\s*tls-metrics\\s" (toString .Values.config) }}
{{- fail "config cannot set tls-metrics, on which the probes depend: use tls.metrics" }}
{{- end }}
{{- if le (int .Values.nodesPerShard) (mul 2 .Values.minReplicasToAck) }}
{{- fail "nodesPerShard must be at least 2 * minReplicasToAck + 1" }}
{{- end }}
{{- $archives := include "cairn.archives" . | splitList " " | compact }}
{{- /* The value may stay when the number of shards changes later. */}}
{{- if and .Release.IsInstall $archives (ne (len $archives) (int .Values.shards)) }}
{{- fail (printf "restore.archives needs one entry for each of the %d shards: an archive, or none for a shard that starts without data" (int .Values.shards)) }}
{{- end }}
{{- if and (eq .Values.mode "standalone") (without $archives "none") (not .Values.backup.url) }}
{{- fail "restore.archives in the mode standalone needs backup.url, by which a pod with a replaced volume knows that the backup is outdated" }}
{{- end }}
{{- if and .Values.backup.seedReplicas (not .Values.backup.url) }}
{{- fail "backup.seedReplicas needs backup.url" }}
{{- end }}
{{- range .Values.extraEnv }}
{{- if has .name (list "CAIRN_JAVA_OPTS" "REDISCLI_AUTH" "SECOND_PASSWORD" "CAIRN_REPLICA_PASSWORD" "CAIRN_SECOND_REPLICA_PASSWORD" "POD_NAME" "POD_IP") }}
{{- fail (printf "extraEnv cannot set %s, which the chart sets: use javaOptions for JVM options, and auth for passwords" .name) }}
{{- end }}
{{- end }}
{{- with lookup "v1" "ConfigMap" .Release.Namespace $name }}
{{- if ne .data.mode $.Values.mode }}
{{- fail (printf "mode cannot be changed from %s: install another release and migrate the data" .data.mode) }}
{{- end }}
{{- $states := list (.data.replicationUser | default "none") $replicationUser }}
{{- if and (has "none" $states) (has "used" $states) }}
{{- fail "upgrade with auth.replicationUser=defined first, because the old and the new pods could not log in to each other" }}
{{- end }}
{{- end }}
{{- /* The value names one revision, because --reuse-values would keep a switch on for all later upgrades. */}}
{{- $isRepair := eq (toString .Values.upgradeWhenNotReady) (toString .Release.Revision) }}
{{- range $shard := splitList " " (include "cairn.shards" .) }}
{{- with lookup "apps/v1" "StatefulSet" $.Release.Namespace $shard }}
{{- if gt (int .spec.replicas) (int $.Values.nodesPerShard) }}
{{- fail (printf "nodesPerShard cannot be lowered while %s has %d pods, because an election would wait for the removed ones: see docs/operate/kubernetes.md" $shard (int .spec.replicas)) }}
{{- end }}
{{- /* The controller replaces the highest pod even if a lower one is down. */}}
{{- $notReady := sub (int .status.replicas) (int .status.readyReplicas) }}
{{- if and (gt $notReady 0) (ne $.Values.mode "standalone") (not $isRepair) }}
{{- fail (printf "%s has pods that are not ready, so replacing another one could stop writes: wait, or set upgradeWhenNotReady=%d for a repair" $shard $.Release.Revision) }}
{{- end }}
{{- end }}
{{- end }}
