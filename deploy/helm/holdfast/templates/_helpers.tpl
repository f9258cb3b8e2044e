{{/* Leaves room for the suffixes, because a CronJob's name may have only 52 characters. */}}
{{- define "holdfast.fullname" -}}
{{- $name := .Values.nameOverride | default .Chart.Name | lower -}}
{{- $full := contains $name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $name) -}}
{{- .Values.fullnameOverride | default $full | replace "." "-" | trunc 45 | trimSuffix "-" -}}
{{- end }}

{{/* Takes the root and a component, as does holdfast.labels. */}}
{{- define "holdfast.selector" -}}
{{- $root := first . -}}
app.kubernetes.io/name: {{ $root.Values.nameOverride | default $root.Chart.Name | quote }}
app.kubernetes.io/instance: {{ $root.Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "holdfast.labels" -}}
{{- $root := first . -}}
{{ include "holdfast.selector" . }}
app.kubernetes.io/version: {{ $root.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ $root.Release.Service }}
{{- end }}

{{/* Takes the root, the name's suffix and a component. */}}
{{- define "holdfast.metadata" -}}
name: {{ include "holdfast.fullname" (first .) }}{{ index . 1 }}
namespace: {{ (first .).Release.Namespace | quote }}
labels:
  {{- include "holdfast.labels" (list (first .) (last .)) | nindent 2 }}
{{- end }}

{{- define "holdfast.controllers" -}}
{{ .Values.controllers | default (ge (int .Values.replicaCount) 3 | ternary 3 1) }}
{{- end }}

{{/* The final A makes it the canonical base64 of 16 bytes. */}}
{{- define "holdfast.clusterId" -}}
{{- $hash := printf "%s/%s" .Release.Namespace (include "holdfast.fullname" .) | sha256sum -}}
{{ .Values.clusterId | default (printf "%.21sA" $hash) }}
{{- end }}

{{- define "holdfast.podDomain" -}}
{{ include "holdfast.fullname" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* Takes the root and a text with ID and HOST. Lists only controllers, so that a new broker restarts no pod. */}}
{{- define "holdfast.addresses" -}}
{{- $root := first . -}}
{{- range $id := until (include "holdfast.controllers" $root | int) -}}
{{- $host := printf "%s-%d.%s" (include "holdfast.fullname" $root) $id (include "holdfast.podDomain" $root) -}}
{{ if $id }},{{ end }}{{ last $ | replace "ID" (toString $id) | replace "HOST" $host }}
{{- end -}}
{{- end }}

{{- define "holdfast.protocol" -}}
{{ if .Values.auth.enabled }}SASL_{{ end }}{{ .Values.tls.enabled | ternary "SSL" "PLAINTEXT" }}
{{- end }}

{{/* Pods in different modes cannot form a cluster. */}}
{{- define "holdfast.mode" -}}
{{ if or .Values.restore.id .Values.restore.at }}restore{{ else }}{{ include "holdfast.protocol" . }}{{ end }}
{{- end }}

{{- define "holdfast.authSecret" -}}
{{ .Values.auth.existingSecret | default (printf "%s-auth" (include "holdfast.fullname" .)) }}
{{- end }}

{{- define "holdfast.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" (include "holdfast.fullname" .)) }}
{{- end }}

{{/* With logins, the HTTP port needs a certificate even if the other ports have no TLS. */}}
{{- define "holdfast.hasCertificate" -}}
{{ if or .Values.tls.enabled .Values.auth.enabled }}true{{ end }}
{{- end }}

{{- define "holdfast.externalTlsSecret" -}}
{{ if .Values.externalAccess.enabled }}{{ .Values.externalAccess.tlsSecret | default "" }}{{ end }}
{{- end }}

{{- define "holdfast.users" -}}
{{ .Values.auth.enabled | ternary (concat (list "admin" "broker") .Values.auth.users) list | toJson }}
{{- end }}
