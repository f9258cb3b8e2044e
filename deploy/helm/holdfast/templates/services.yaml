{{- $selector := include "holdfast.selector" (list . "broker") }}
apiVersion: v1
kind: Service
metadata:
  {{- include "holdfast.metadata" (list . "" "broker") | nindent 2 }}
spec:
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - { name: tcp-client, port: 9092, targetPort: client }
    {{- if .Values.schemaRegistry.enabled }}
    - { name: registry, port: 8081, targetPort: registry }
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "holdfast.metadata" (list . "-headless" "broker") | nindent 2 }}
spec:
  clusterIP: None
  # A node votes, and may lead partitions, before it has caught up.
  publishNotReadyAddresses: true
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - { name: tcp-client, port: 9092 }
    - { name: tcp-internal, port: 9093 }
    - { name: tcp-controller, port: 9094 }
{{- /*
Clients reach each broker through its own Service. A pod's name does not resolve while the pod is replaced, name servers
cache that, and librdkafka then fails a transaction's commit instead of retrying it.
*/}}
{{- range $id := until (int .Values.replicaCount) }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "holdfast.metadata" (list $ (printf "-%d" $id) "broker") | nindent 2 }}
spec:
  publishNotReadyAddresses: true
  selector:
    {{- $selector | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "holdfast.fullname" $ }}-{{ $id }}
  ports:
    - { name: tcp-client, port: 9092, targetPort: client }
    # The console reads events at each broker's advertised host.
    - { name: tcp-http, port: 9095, targetPort: http }
{{- end }}
{{- $external := .Values.externalAccess }}
{{- if $external.enabled }}
{{- range $id, $address := $external.addresses }}
{{- $port := splitList ":" $address | last }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "holdfast.metadata" (list $ (printf "-%d-external" $id) "broker") | nindent 2 }}
  {{- $own := dict }}
  {{- if lt $id (len (default list $external.brokerAnnotations)) }}{{ $own = index $external.brokerAnnotations $id }}{{ end }}
  {{- with mergeOverwrite dict (default dict $external.annotations) $own }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $external.type }}
  {{- with $external.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  publishNotReadyAddresses: true
  selector:
    {{- $selector | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "holdfast.fullname" $ }}-{{ $id }}
  ports:
    - name: tcp-external
      port: {{ $port }}
      targetPort: external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ $port }}
      {{- end }}
{{- end }}
{{- end }}
