{{/* The prefix of all object names. */}}
{{- define "cairn.name" -}}
{{ .Release.Name }}{{ if not (contains "cairn" .Release.Name) }}-cairn{{ end }}
{{- end }}

{{/* The labels that select the pods of a component. Arguments: the root context and the component. */}}
{{- define "cairn.selector" -}}
app.kubernetes.io/name: cairn
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* Arguments: the root context, the component and the object's name. */}}
{{- define "cairn.metadata" -}}
name: {{ last . }}
namespace: {{ (first .).Release.Namespace | quote }}
labels:
  {{- include "cairn.selector" (initial .) | nindent 2 }}
  app.kubernetes.io/managed-by: {{ (first .).Release.Service }}
{{- end }}

{{/* The names of the StatefulSets of the nodes, one per shard, separated by spaces. */}}
{{- define "cairn.shards" -}}
{{- if eq .Values.mode "cluster" }}
{{- range $i := until (int .Values.shards) }}{{ if $i }} {{ end }}{{ include "cairn.name" $ }}-shard{{ $i }}{{ end }}
{{- else }}{{ include "cairn.name" . }}{{ end }}
{{- end }}

{{/* Not empty if the nodes run the cluster bus. */}}
{{- define "cairn.hasBus" -}}
{{ if has .Values.mode (list "cluster" "group") }}yes{{ end }}
{{- end }}

{{/* The DNS domain of the pods of a component. Arguments: the root context and the component. */}}
{{- define "cairn.domain" -}}
{{ include "cairn.name" (first .) }}-{{ last . }}s.{{ (first .).Release.Namespace }}.svc.{{ (first .).Values.clusterDomain }}
{{- end }}

{{/* The addresses of all nodes, one line per shard. */}}
{{- define "cairn.layout" -}}
{{- $domain := include "cairn.domain" (list . "node") }}
{{- range $shard := splitList " " (include "cairn.shards" .) }}
{{- range $i := until (int $.Values.nodesPerShard) }}{{ if $i }} {{ end }}{{ $shard }}-{{ $i }}.{{ $domain }}:{{ $.Values.ports.client }}{{ end }}
{{ end }}
{{- end }}

{{/* The directives that the nodes and the Sentinels have in common. Arguments: the root context and the port. */}}
{{- define "cairn.listener" -}}
{{- $tls := (first .).Values.tls -}}
protected-mode no
{{- if $tls.secretName }}
port 0
tls-port {{ last . }}
tls-cert-file /etc/tls/tls.crt
tls-key-file /etc/tls/tls.key
tls-ca-cert-file /etc/tls/ca.crt
tls-auth-clients {{ ternary "yes" "no" $tls.authClients }}
tls-replication yes
tls-auto-reload-interval 60
{{- else }}
port {{ last . }}
{{- end }}
{{- end }}

{{- define "cairn.conf" -}}
{{ include "cairn.listener" (list . .Values.ports.client) }}
{{- if .Values.tls.secretName }}
# All pods share one certificate, which need not have their names.
tls-check-hostname no
{{- with .Values.tls.serverName }}
tls-expected-peer-name {{ . }}
{{- end }}
{{- end }}
# A subdirectory belongs to the server's user, unlike the root of the volume.
dir /data/cairn
# The kubelet and Prometheus connect to the pod's address.
metrics-bind *
metrics-port {{ .Values.ports.metrics }}
{{- if .Values.tls.metrics }}
tls-metrics yes
{{- end }}
{{- if ne .Values.mode "standalone" }}
min-replicas-to-ack {{ .Values.minReplicasToAck }}
{{- end }}
{{- if eq .Values.mode "sentinel" }}
# A node starts as a replica of no server, until "cairn join" gives it the role that the Sentinels report.
replicaof 127.0.0.1 0
{{- else if include "cairn.hasBus" . }}
{{- if eq .Values.mode "group" }}
group-enabled yes
{{- if kindIs "bool" .Values.shareSettings }}
group-share-settings {{ ternary "yes" "no" .Values.shareSettings }}
{{- end }}
{{ if .Values.tls.secretName }}primary-tls-port{{ else }}primary-port{{ end }} {{ .Values.ports.primary }}
{{- else }}
cluster-enabled yes
{{- end }}
cluster-port {{ .Values.ports.bus }}
cluster-node-timeout {{ int .Values.failureTimeoutMillis }}
cluster-preferred-endpoint-type hostname
# A node must stay in the shard of its StatefulSet.
cluster-allow-replica-migration no
shutdown-on-sigterm failover
{{- if .Values.tls.secretName }}
tls-cluster yes
{{- end }}
{{- end }}
{{ .Values.config }}
{{- end }}

{{/* By default a JVM caches the address of a pod for 30 s, and its absence for 10 s. */}}
{{- define "cairn.javaSecurity" -}}
networkaddress.cache.ttl=1
networkaddress.cache.negative.ttl=1
{{- end }}

{{/* The TLS options of the cairn subcommands in a pod. The shared certificate need not have the names of the pods. */}}
{{- define "cairn.tlsOptions" -}}
{{- if .Values.tls.secretName -}}
{{ include "cairn.cliTlsOptions" . }}
- {{ with .Values.tls.serverName }}--sni={{ . }}{{ else }}--no-check-hostname{{ end }}
{{- end }}
{{- end }}

{{/* The TLS options that valkey-cli has too. */}}
{{- define "cairn.cliTlsOptions" -}}
{{- if .Values.tls.secretName -}}
- --tls
- --cacert
- /etc/tls/ca.crt
- --cert
- /etc/tls/tls.crt
- --key
- /etc/tls/tls.key
{{- end }}
{{- end }}

{{/* What all pods have in common, ending with their volumes. Arguments: the root context and a ConfigMap's name. */}}
{{- define "cairn.pod" -}}
{{- $values := (first .).Values -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson $values.podSecurityContext }}
{{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
volumes:
  - name: tmp
    emptyDir: {}
  - name: config
    configMap: {name: {{ last . }}}
  {{- with $values.tls.secretName }}
  - name: tls
    secret: {secretName: {{ quote . }}, defaultMode: 288} # 0440: fsGroup may read the key
  {{- end }}
{{- end }}

{{/* The tag of the image that was built with this chart. It is empty in the chart's sources. */}}
{{- define "cairn.ownTag" -}}
{{ .Chart.AppVersion | replace "~" "-" }}
{{- end }}

{{/*
The tag of Cairn's image. The packaged charts of release 1 have their version as the default of image.tag, which
--reuse-values carries into every later upgrade. This chart cannot run those images, so an upgrade ignores their tags.
*/}}
{{- define "cairn.tag" -}}
{{- $tag := .Values.image.tag }}
{{- if regexMatch "^1\\.[0-5]\\.\\d+(-\\d{8}\\.\\d{6})?$" $tag }}
{{- if or .Release.IsInstall (not .Chart.AppVersion) }}
{{- fail (printf "image.tag is %s, but this chart needs an image of its own release: set image.tag, or use the chart of that release" $tag) }}
{{- end }}
{{- $tag = "" }}
{{- end }}
{{- $tag | default (include "cairn.ownTag" .) | required "image.tag is required, unless you use the packaged chart" }}
{{- end }}

{{/*
Delays SIGTERM for the containers behind the clients' Service. Kubernetes removes a pod from a Service while it stops
the pod, and the machines that have not heard of that yet still send it new connections.
*/}}
{{- define "cairn.preStop" -}}
lifecycle:
  preStop:
    exec: {command: [sleep, "5"]}
{{- end }}

{{/*
What all containers have in common, ending with their mounts. Arguments: the root context, an image, resources, and
optionally a dictionary with javaOptions, env and volumeMounts to add, isSentinel, and isNodeTool (see cairn.toolOptions).
*/}}
{{- define "cairn.container" -}}
{{- $values := (first .).Values }}
{{- $more := index (append . dict) 3 }}
{{- $image := index . 1 -}}
image: "{{ $image.repository }}:{{ if $more.isSentinel }}{{ $image.tag }}{{ else }}{{ include "cairn.tag" (first .) }}{{ end }}"
imagePullPolicy: {{ $image.pullPolicy }}
resources: {{ toJson (index . 2) }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
env:
  - name: POD_NAME
    valueFrom: {fieldRef: {fieldPath: metadata.name}}
  - name: POD_IP
    valueFrom: {fieldRef: {fieldPath: status.podIP}}
  - name: CAIRN_JAVA_OPTS
    value: {{ printf "-Djava.security.properties=/etc/cairn/java.security %s" (get $more "javaOptions" | default "") | trim | quote }}
  {{- if $values.auth.enabled }}
  - name: REDISCLI_AUTH
    valueFrom:
      secretKeyRef:
        name: {{ required "auth.secretName is required, unless auth.enabled is false" $values.auth.secretName | quote }}
        key: {{ if and $more.isNodeTool (eq (include "cairn.replicationUser" (first .)) "used") }}replication-password{{ else }}password{{ end }}
  {{- with $values.auth.secondSecretName }}
  - name: SECOND_PASSWORD
    valueFrom:
      secretKeyRef: {name: {{ quote . }}, key: password}
  {{- end }}
  {{- if ne (include "cairn.replicationUser" (first .)) "none" }}
  - name: CAIRN_REPLICA_PASSWORD
    valueFrom:
      secretKeyRef: {name: {{ quote $values.auth.secretName }}, key: replication-password}
  {{- with $values.auth.secondSecretName }}
  - name: CAIRN_SECOND_REPLICA_PASSWORD
    valueFrom:
      secretKeyRef: {name: {{ quote . }}, key: replication-password}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- range $more.env }}
  - {{ toJson . }}
  {{- end }}
volumeMounts:
  - {name: tmp, mountPath: /tmp}
  - {name: config, mountPath: /etc/cairn, readOnly: true}
  {{- if $values.tls.secretName }}
  - {name: tls, mountPath: /etc/tls, readOnly: true}
  {{- end }}
  {{- range $more.volumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* What the containers that open the data directory have in common. Arguments: the root context, a Secret's name,
and whether the container runs a tool with cairn.toolOptions. */}}
{{- define "cairn.dataContainer" -}}
{{- $values := (first .).Values }}
{{- $env := $values.extraEnv | default list }}
{{- if $values.backup.keySecretName }}
{{- $env = prepend $env (dict "name" "CAIRN_ARCHIVE_KEY_FILE" "value" "/etc/archive-key/archive.key") }}
{{- end }}
{{- $more := dict "javaOptions" $values.javaOptions "env" $env "volumeMounts" $values.extraVolumeMounts "isNodeTool" (index . 2) -}}
{{ include "cairn.container" (list (first .) $values.image $values.resources $more) }}
  - {name: data, mountPath: /data}
{{- if $values.backup.keySecretName }}
  - {name: archive-key, mountPath: /etc/archive-key, readOnly: true}
{{- end }}
{{- with index . 1 }}
envFrom:
  - secretRef: {name: {{ quote . }}}
{{- end }}
{{- end }}

{{/* The options of a server or a Sentinel that set its passwords. */}}
{{- define "cairn.passwords" -}}
- --requirepass
- $(REDISCLI_AUTH)
{{- if .Values.auth.secondSecretName }}
{{ toYaml (list "--user" "default" "on" ">$(REDISCLI_AUTH)" ">$(SECOND_PASSWORD)" "allkeys" "allchannels" "allcommands") }}
{{- end }}
{{- end }}

{{/* With --reuse-values, an installation keeps the values of its first chart through all upgrades, and those may lack it. */}}
{{- define "cairn.replicationUser" -}}
{{ .Values.auth.replicationUser | default "none" }}
{{- end }}

{{/* The options with which the servers log in to each other. "cairn join" needs the subcommands of GROUP and QUORUM. */}}
{{- define "cairn.replicationLogin" -}}
{{- $state := include "cairn.replicationUser" . }}
{{- $options := list "--masterauth" "$(REDISCLI_AUTH)" }}
{{- if eq $state "used" }}
{{- $options = list "--masteruser" "cairn-replica" "--masterauth" "$(CAIRN_REPLICA_PASSWORD)" }}
{{- else if eq $state "defined" }}
{{- $options = concat $options (list "--cluster-bus-other-user" "cairn-replica") }}
{{- end }}
{{- if ne $state "none" }}
{{- $options = concat $options (splitList " " "--user cairn-replica on +psync +replconf +ping +info +group|info +group|nodes +group|writes-after +group|create +group|meet +group|replicate +group|forget +quorum|leave >$(CAIRN_REPLICA_PASSWORD)") }}
{{- if .Values.auth.secondSecretName }}
{{- $options = append $options ">$(CAIRN_SECOND_REPLICA_PASSWORD)" }}
{{- end }}
{{- end }}
{{- toYaml $options }}
{{- end }}

{{/* The configuration and the password options of the servers as one file, with the names of Secrets as passwords. */}}
{{- define "cairn.definitions" -}}
{{ include "cairn.conf" . }}
{{- if .Values.auth.enabled }}
{{- $options := concat (include "cairn.passwords" . | fromYamlArray) (include "cairn.replicationLogin" . | fromYamlArray) }}
{{- $lines := printf " %s" (join " " $options) | replace " --" "\n" }}
{{- $lines = regexReplaceAllLiteral "\\$\\(\\w*SECOND\\w*\\)" $lines (toString .Values.auth.secondSecretName) }}
{{- regexReplaceAllLiteral "\\$\\(\\w+\\)" $lines (toString .Values.auth.secretName) }}
{{- end }}
{{- end }}

{{/* The options of the tools in a node's pod. The password of default may have changed at runtime.
Their containers set isNodeTool, which puts the password of this user into REDISCLI_AUTH. */}}
{{- define "cairn.toolOptions" -}}
{{- if eq (include "cairn.replicationUser" .) "used" -}}
{{ toYaml (list "--user" "cairn-replica") }}
{{ end }}
{{- include "cairn.tlsOptions" . }}
{{- end }}

{{/* The archive of each shard, or "none", separated by spaces. It is empty if nothing is to be restored. */}}
{{- define "cairn.archives" -}}
{{ with .Values.restore }}{{ join " " .archives }}{{ end }}
{{- end }}

{{/* Spreads the pods of one StatefulSet. Arguments: the root context and their labels. */}}
{{- define "cairn.antiAffinity" -}}
{{- $values := (first .).Values }}
{{- $term := dict "topologyKey" $values.topologyKey "labelSelector" (dict "matchLabels" (last .)) -}}
affinity:
  podAntiAffinity:
    {{- if eq $values.antiAffinity "required" }}
    requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $term }}}]
    {{- end }}
{{- end }}

{{/* Arguments: the root context, the component, the name of a StatefulSet and the labels of its pods. */}}
{{- define "cairn.disruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "cairn.metadata" (initial .) | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ toJson (last .) }}
{{- end }}
