{{- $name := include "cairn.name" . }}
{{- $host := printf "$(POD_NAME).%s" (include "cairn.domain" (list . "node")) }}
{{- $isReplicated := ne .Values.mode "standalone" }}
{{- $scheme := .Values.tls.metrics | default false | ternary "HTTPS" "HTTP" }}
{{- $shards := splitList " " (include "cairn.shards" .) }}
{{- $archives := include "cairn.archives" . | splitList " " | compact }}
{{- range $index, $shard := $shards }}
{{- $labels := set (include "cairn.selector" (list $ "node") | fromYaml) "cairn/shard" $shard }}
{{- with $ }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "cairn.metadata" (list . "node" $shard) | nindent 2 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ ternary .Values.nodesPerShard 1 $isReplicated }}
  # No node is ready without the others, so they must start together. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # Only a margin. Some versions of Kubernetes ignore it under Parallel, so a replica is not ready until it counts.
  minReadySeconds: {{ ternary 10 0 $isReplicated }}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels: {{ toJson $labels }}
  template:
    metadata:
      labels: {{ toJson $labels }}
      annotations:
        kubectl.kubernetes.io/default-container: server
        checksum/config: {{ include "cairn.conf" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "cairn.pod" (list . $name) | nindent 6 }}
        {{- with .Values.backup.keySecretName }}
        - name: archive-key
          secret: {secretName: {{ quote . }}, defaultMode: 288} # 0440: fsGroup may read the key
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
      {{- include "cairn.antiAffinity" (list . $labels) | nindent 6 }}
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      {{- $restores := and (lt $index (len $archives)) (ne (index $archives $index) "none") }}
      {{- $seeds := and $isReplicated .Values.backup.seedReplicas }}
      {{- if or $restores $seeds }}
      initContainers:
      {{- end }}
      {{- if $restores }}
        - name: restore
          {{- include "cairn.dataContainer" (list . (.Values.restore.secretName | default .Values.backup.secretName) true) | nindent 10 }}
          command:
            - cairn
            - backup
            - seed
            - {{ index $archives $index | quote }}
            - /data/cairn
            - --config=/etc/cairn/cairn.conf
            {{- if .Values.restore.allowPlain }}
            - --allow-plain
            {{- end }}
            {{- with .Values.restore.until }}
            - {{ printf "--until=%s" . | quote }}
            {{- end }}
            {{- if $isReplicated }}
            - --layout=/etc/cairn/layout
            - --node={{ $host }}:{{ .Values.ports.client }}
            - --timeout=0
            {{- include "cairn.toolOptions" . | nindent 12 }}
            {{- else }}
            - {{ printf "--own-archive=%s/$(POD_NAME)" (trimSuffix "/" .Values.backup.url) | quote }}
            {{- end }}
      {{- end }}
      {{- if $seeds }}
        - name: seed-replica
          {{- include "cairn.dataContainer" (list . .Values.backup.secretName true) | nindent 10 }}
          command:
            - cairn
            - backup
            - seed
            - {{ printf "%s/{primary}" (trimSuffix "/" .Values.backup.url) | quote }}
            - /data/cairn
            - --as-replica
            - --config=/etc/cairn/cairn.conf
            - --layout=/etc/cairn/layout
            - --node={{ $host }}:{{ .Values.ports.client }}
            {{- include "cairn.toolOptions" . | nindent 12 }}
      {{- end }}
      containers:
        - name: server
          {{- include "cairn.dataContainer" (list . .Values.backup.secretName false) | nindent 10 }}
          command:
            - cairn
            - server
            - /etc/cairn/cairn.conf
            {{- if .Values.auth.enabled }}
            {{- include "cairn.passwords" . | nindent 12 }}
            {{- include "cairn.replicationLogin" . | nindent 12 }}
            {{- end }}
            {{- if include "cairn.hasBus" . }}
            - --cluster-announce-ip
            - $(POD_IP)
            - --cluster-announce-hostname
            - {{ $host }}
            {{- else if eq .Values.mode "sentinel" }}
            - --replica-announce-ip
            - {{ $host }}
            {{- end }}
            {{- if .Values.backup.keySecretName }}
            - --archive-key-file
            - /etc/archive-key/archive.key
            {{- end }}
            {{- with .Values.backup.url }}
            - --archive-dir
            - {{ printf "%s/$(POD_NAME)" (trimSuffix "/" .) | quote }}
            {{- end }}
          ports:
            - {name: client, containerPort: {{ .Values.ports.client }}}
            - {name: metrics, containerPort: {{ .Values.ports.metrics }}}
            {{- if include "cairn.hasBus" . }}
            - {name: bus, containerPort: {{ .Values.ports.bus }}}
            {{- end }}
            {{- if eq .Values.mode "group" }}
            - {name: primary, containerPort: {{ .Values.ports.primary }}}
            {{- end }}
          {{- if include "cairn.hasBus" . }}
          {{- include "cairn.preStop" . | nindent 10 }}
          {{- end }}
          startupProbe:
            httpGet: {path: /live, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /live, port: metrics, scheme: {{ $scheme }}}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 5
        {{- if $isReplicated }}
        - name: join
          {{- include "cairn.container" (list . .Values.image .Values.toolResources (dict "isNodeTool" true)) | nindent 10 }}
          command:
            - cairn
            - join
            - --watch
            - --layout=/etc/cairn/layout
            {{- if eq .Values.mode "sentinel" }}
            - --name={{ .Values.sentinel.primaryName }}
            - --down-after={{ int .Values.failureTimeoutMillis }}
            {{- range $i := until (int .Values.sentinel.replicas) }}
            - --sentinel={{ $name }}-sentinel-{{ $i }}.{{ include "cairn.domain" (list $ "sentinel") }}:{{ $.Values.ports.sentinel }}
            {{- end }}
            {{- end }}
            {{- range $i, $archive := $archives }}
            {{- if and (eq $archive "none") (lt $i (len $shards)) }}
            - --empty-shard={{ index $shards $i }}-0.{{ include "cairn.domain" (list $ "node") }}:{{ $.Values.ports.client }}
            {{- end }}
            {{- end }}
            {{- with .Values.restore.giveUpSlots }}
            - --give-up-slots={{ . }}
            {{- end }}
            {{- include "cairn.toolOptions" . | nindent 12 }}
            - {{ $host }}:{{ .Values.ports.client }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
{{- if $isReplicated }}
---
{{ include "cairn.disruptionBudget" (list . "node" $shard $labels) }}
{{- end }}
{{- end }}
{{- end }}
