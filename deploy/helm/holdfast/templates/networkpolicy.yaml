{{- if (.Values.networkPolicy).enabled }}
{{- $brokers := include "holdfast.selector" (list . "broker") | fromYaml }}
{{- $own := dict "podSelector" (dict "matchLabels" (omit $brokers "app.kubernetes.io/component")) }}
{{- $clients := .Values.networkPolicy.clients | default (list (dict "podSelector" dict)) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "holdfast.metadata" (list . "" "broker") | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{ toJson $brokers }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 9093 }, { port: 9094 }]
      from: [{ podSelector: { matchLabels: {{ toJson $brokers }} } }]
    - ports: [{ port: 9092 }{{ if .Values.schemaRegistry.enabled }}, { port: 9097 }{{ end }}]
      from: {{ prepend $clients $own | toJson }}
    - ports: [{ port: 9095 }]
      from: {{ concat (list $own) (default list .Values.networkPolicy.monitoring) | toJson }}
    {{- if .Values.externalAccess.enabled }}
    # A load balancer may hide the client's address, so only it can restrict that.
    - ports: [{ port: 9096 }]
    {{- end }}
{{- end }}
