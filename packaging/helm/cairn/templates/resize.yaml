{{- if eq .Values.mode "cluster" }}
{{- $name := include "cairn.name" . }}
{{- /*
The first Job drains the shards that are about to be removed. If it fails, Helm changes nothing. The second one forgets
their nodes and fills new shards. Both have the same name, so that each replaces a Job that Helm no longer waits for.
An upgrade that removes no shard skips the first one, because it may be the remedy for pods that do not start.
*/}}
{{- $surplus := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-shard%d" $name (int .Values.shards)) }}
{{- range $phase := list "pre" "post" }}
{{- with $ }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "cairn.metadata" (list . "resize" (printf "%s-resize" $name)) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $phase }}-rollback{{ if or $surplus (eq $phase "post") }},{{ $phase }}-upgrade{{ end }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  template:
    metadata:
      labels:
        {{- include "cairn.selector" (list . "resize") | nindent 8 }}
    spec:
      {{- include "cairn.pod" (list . $name) | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: resize
          {{- include "cairn.container" (list . .Values.image .Values.toolResources) | nindent 10 }}
          command:
            - cairn
            - cluster
            - resize
            - --timeout=600
            - --shards={{ .Values.shards }}
            {{- if eq $phase "pre" }}
            - --drain-only
            {{- end }}
            {{- include "cairn.tlsOptions" . | nindent 12 }}
            {{- range include "cairn.layout" . | trim | replace "\n" " " | splitList " " }}
            - {{ . }}
            {{- end }}
{{- end }}
{{- end }}
{{- end }}
