{{- if ne .Values.mode "standalone" }}
{{- $name := include "cairn.name" . }}
{{- /*
A rollback applies a stored revision, so it skips checks.yaml, but it runs that revision's hooks. This one fails it
before anything is changed if it would remove pods that an election needs.
*/}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "cairn.metadata" (list . "check-members" (printf "%s-check-members" $name)) | nindent 2 }}
  annotations:
    helm.sh/hook: pre-rollback
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        {{- include "cairn.selector" (list . "check-members") | nindent 8 }}
    spec:
      {{- include "cairn.pod" (list . $name) | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: check-members
          {{- include "cairn.container" (list . .Values.image .Values.toolResources) | nindent 10 }}
          command:
            - cairn
            - check-members
            - --shards={{ .Values.shards }}
            {{- include "cairn.tlsOptions" . | nindent 12 }}
            {{- range include "cairn.layout" . | trim | replace "\n" " " | splitList " " }}
            - {{ . }}
            {{- end }}
{{- end }}
