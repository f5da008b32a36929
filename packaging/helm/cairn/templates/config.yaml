apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "cairn.metadata" (list . "node" (include "cairn.name" .)) | nindent 2 }}
data:
  mode: {{ .Values.mode }}
  replicationUser: {{ include "cairn.replicationUser" . }}
  cairn.conf: |
    {{- include "cairn.conf" . | trim | nindent 4 }}
  {{- if eq .Values.mode "group" }}
  definitions: |
    {{- include "cairn.definitions" . | trim | nindent 4 }}
  {{- end }}
  java.security: |
    {{- include "cairn.javaSecurity" . | nindent 4 }}
  {{- if ne .Values.mode "standalone" }}
  # "cairn join" rereads this file, so adding nodes restarts no pod.
  layout: |
    {{- include "cairn.layout" . | trim | nindent 4 }}
  {{- end }}
