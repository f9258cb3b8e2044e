{{/* The variables of Service links would look like configs if a Service is named kafka. */}}
{{- define "holdfast.pod" -}}
enableServiceLinks: false
securityContext:
  {{- $context := .Values.podSecurityContext | default dict }}
  {{- .Values.openshift | default false | ternary (omit $context "runAsUser" "runAsGroup" "fsGroup") $context | toYaml | nindent 2 }}
{{- range $field, $value := pick .Values "imagePullSecrets" "nodeSelector" "tolerations" }}
{{- with $value }}
{{ $field }}:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}

{{/* The metadata of a pod that is not a broker. Takes the context and the component. */}}
{{- define "holdfast.toolMetadata" -}}
{{- $values := (first .).Values -}}
labels:
  {{- merge (include "holdfast.labels" . | fromYaml) $values.podLabels | toYaml | nindent 2 }}
annotations:
  {{- with mergeOverwrite dict (default dict $values.podAnnotations) (default dict (eq (last .) "prepare" | ternary $values.hookPodAnnotations nil)) }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{- define "holdfast.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion | toJson | trimAll "\"" }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  {{- toYaml .Values.securityContext | nindent 2 }}
{{- end }}

{{/*
With these variables and the volume below, `holdfast` commands log in as admin.
Their sources are optional, because the hook also runs before they exist.
*/}}
{{- define "holdfast.clientEnv" -}}
- name: KAFKA_BROKERS
  value: {{ include "holdfast.addresses" (list . "HOST:9092") }}
- name: HOLDFAST_COMMAND_CONFIG
  value: /etc/holdfast/config/client.properties
{{- if .Values.auth.enabled }}
- name: ADMIN_PASSWORD
  valueFrom:
    secretKeyRef: { name: {{ include "holdfast.authSecret" . | quote }}, key: admin-password, optional: true }
{{- end }}
{{- if .Values.schemaRegistry.enabled }}
- name: HOLDFAST_REGISTRY_URL
  value: {{ include "holdfast.addresses" (list . (print (include "holdfast.hasCertificate" . | empty | ternary "http" "https") "://HOST:9095")) }}
{{- end }}
{{- end }}

{{- define "holdfast.configVolume" -}}
- name: config
  projected:
    sources:
      - configMap:
          name: {{ include "holdfast.fullname" . }}
          items: [{ key: client.properties, path: client.properties }]
          optional: true
      {{- if include "holdfast.hasCertificate" . }}
      - secret:
          name: {{ include "holdfast.tlsSecret" . | quote }}
          items: [{ key: ca.crt, path: ca.crt }]
          optional: true
      {{- end }}
{{- end }}

{{- define "holdfast.s3Env" -}}
- { name: AWS_REGION, value: {{ quote .Values.s3.region }} }
{{- with .Values.s3.endpoint }}
- { name: AWS_ENDPOINT_URL_S3, value: {{ quote . }} }
{{- end }}
{{- if eq .Values.s3.credentials "environment" }}
{{- $secret := required "S3 needs s3.existingSecret, or a role in s3.credentials." .Values.s3.existingSecret }}
{{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
- name: {{ . }}
  valueFrom:
    secretKeyRef: { name: {{ quote $secret }}, key: {{ . }} }
{{- end }}
{{- else }}
- { name: HOLDFAST_S3_CREDENTIALS, value: {{ .Values.s3.credentials }} }
{{- end }}
{{- end }}
