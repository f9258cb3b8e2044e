{{- /* The brokers' own files are part of their pods: see holdfast.brokerFiles. */ -}}
{{- $name := include "holdfast.fullname" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "holdfast.metadata" (list . "" "broker") | nindent 2 }}
data:
  client.properties: |
    {{- include "holdfast.clientProperties" . | nindent 4 }}
  {{- /* Pods of an earlier chart start from this ConfigMap, so their files stay as they are while such a pod exists. */}}
  {{- $isMounted := false }}
  {{- range until (int .Values.replicaCount) }}
    {{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name .) }}
    {{- $isMounted = or $isMounted (dig "metadata" "annotations" "checksum/config" "" $pod) }}
  {{- end }}
  {{- if $isMounted }}
  {{- range $file, $text := omit (lookup "v1" "ConfigMap" .Release.Namespace $name | dig "data" dict) "client.properties" }}
  {{ $file }}: {{ toJson $text }}
  {{- end }}
  {{- end }}
{{- with .Values.seed }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "holdfast.metadata" (list $ (include "holdfast.seedSuffix" $) "broker") | nindent 2 }}
data:
  seed.json: {{ include "holdfast.seedFile" . | quote }}
{{- end }}
