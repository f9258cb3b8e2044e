{{- /* The brokers' own files are part of their pods: see holdfast.brokerFiles. */ -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "holdfast.metadata" (list . "" "broker") | nindent 2 }}
data:
  client.properties: |
    {{- include "holdfast.clientProperties" . | nindent 4 }}
{{- with .Values.seed }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "holdfast.metadata" (list $ (include "holdfast.seedSuffix" $) "broker") | nindent 2 }}
data:
  seed.json: {{ include "holdfast.seedFile" . | quote }}
{{- end }}
