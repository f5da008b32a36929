{{- $name := include "cairn.name" . }}
{{- $entry := ternary "sentinel" "node" (eq .Values.mode "sentinel") }}
# Gives each node its DNS name. No replica is ready while its primary is down, which is when it must be found.
apiVersion: v1
kind: Service
metadata:
  {{- include "cairn.metadata" (list . "node" (printf "%s-nodes" $name)) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "cairn.selector" (list . "node") | nindent 4 }}
  ports:
    - {name: client, port: {{ .Values.ports.client }}}
    - {name: metrics, port: {{ .Values.ports.metrics }}}
---
# The address that clients are given: the node, the Sentinels, or any node of the group or the cluster.
apiVersion: v1
kind: Service
metadata:
  {{- include "cairn.metadata" (list . "client" $name) | nindent 2 }}
spec:
  selector:
    {{- include "cairn.selector" (list . $entry) | nindent 4 }}
  ports:
    {{- if eq .Values.mode "group" }}
    - {name: client, port: {{ .Values.ports.client }}, targetPort: primary}
    {{- else }}
    - {name: client, port: {{ ternary .Values.ports.sentinel .Values.ports.client (eq $entry "sentinel") }}}
    {{- end }}
{{- if .Values.networkPolicy }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "cairn.metadata" (list . "node" $name) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "cairn.selector" (list . "node") | nindent 6 }}
  ingress:
    - ports:
        - port: {{ .Values.ports.client }}
        {{- if eq .Values.mode "group" }}
        - port: {{ .Values.ports.primary }}
        {{- end }}
    {{- /* A rule without sources would admit everybody. The kubelet's probes need no rule. */}}
    {{- with .Values.monitoring.namespaces }}
    - ports:
        - port: {{ $.Values.ports.metrics }}
      from:
        - namespaceSelector:
            matchExpressions:
              - {key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }}}
    {{- end }}
    {{- if include "cairn.hasBus" . }}
    - ports:
        - port: {{ .Values.ports.bus }}
      from:
        - podSelector:
            matchLabels:
              {{- include "cairn.selector" (list . "node") | nindent 14 }}
    {{- end }}
{{- end }}
