{{- $metrics := .Values.metrics }}
{{- $metadata := include "holdfast.metadata" (list . "" "metrics") | fromYaml }}
{{- $_ := mergeOverwrite $metadata.labels $metrics.labels }}
{{- if $metrics.podMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "holdfast.selector" (list . "broker") | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      interval: 15s
      {{- if .Values.auth.enabled }}
      {{- $name := include "holdfast.fullname" . }}
      scheme: https
      authorization:
        credentials: { name: {{ $name }}-metrics, key: token }
      tlsConfig:
        # Prometheus connects to the pods' addresses, and all pods have the same certificate.
        serverName: {{ $name }}-0.{{ include "holdfast.podDomain" . }}
        ca:
          {{- with .Values.tls.existingSecret }}
          secret: { name: {{ quote . }}, key: ca.crt }
          {{- else }}
          configMap: { name: {{ $name }}-ca, key: ca.crt }
          {{- end }}
      {{- end }}
      relabelings:
        - { action: replace, targetLabel: job, replacement: {{ quote $metrics.job }} }
        # A pod's address changes when it is replaced.
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- end }}
{{- if $metrics.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  {{- .Files.Get "files/alerts.yml" | replace "job=\"holdfast\"" (printf "job=%q" $metrics.job) | nindent 2 }}
{{- end }}
