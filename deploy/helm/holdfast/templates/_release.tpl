{{/* What the hook knows of the new revision: the type Release in files/hook/release.mjs. */}}
{{- define "holdfast.release" -}}
{{- $name := include "holdfast.fullname" . }}
{{- $factor := get (.Values.config | default dict) "default.replication.factor" | int }}
{{- $release := dict "name" $name "namespace" .Release.Namespace "replicas" .Values.replicaCount "replicationFactor" $factor }}
{{- $_ := set $release "isSubchart" (contains "/charts/" .Template.BasePath) }}
{{- $_ = set $release "persistence" .Values.persistence }}
{{- $_ = set $release "skipChecks" (.Values.skipChecks | default list) }}
{{- $_ = include "holdfast.selector" (list . "broker") | fromYaml | set $release "selector" }}
{{- $_ = include "holdfast.podChecksum" . | set $release "checksum" }}
{{- $_ = include "holdfast.controllers" . | int | set $release "controllers" }}
{{- $_ = include "holdfast.mode" . | set $release "mode" }}
{{- $_ = include "holdfast.clusterId" . | set $release "clusterId" }}
{{- $_ = include "holdfast.references" . | fromYamlArray | default list | set $release "references" }}
{{- $_ = set $release "hasLogins" .Values.auth.enabled }}
{{- if and .Values.auth.enabled (not .Values.auth.existingSecret) }}
  {{- $_ = include "holdfast.users" . | fromJsonArray | set $release "users" }}
{{- end }}
{{- if and (include "holdfast.hasCertificate" .) (not .Values.tls.existingSecret) }}
  {{- $service := printf "%s.%s" $name .Release.Namespace }}
  {{- $hosts := list $name $service (print $service ".svc") (print $service ".svc." .Values.clusterDomain) }}
  {{- $hosts = append $hosts (print "*." (include "holdfast.podDomain" .)) }}
  {{- range until (int .Values.replicaCount) }}
    {{- $hosts = append $hosts (printf "%s-%d.%s.svc.%s" $name . $.Release.Namespace $.Values.clusterDomain) }}
  {{- end }}
  {{- range .Values.externalAccess.addresses }}
    {{- $hosts = append $hosts (splitList ":" . | first) }}
  {{- end }}
  {{- $_ = uniq $hosts | set $release "hosts" }}
{{- end }}
{{- toJson $release }}
{{- end }}

{{/* The objects without which a pod cannot start. An optional one, or a pull secret, may be missing. */}}
{{- define "holdfast.references" -}}
{{- $values := .Values }}
{{- with $values.auth.existingSecret }}
- value: auth.existingSecret
  kind: Secret
  name: {{ quote . }}
  keys: [{{ range include "holdfast.users" $ | fromJsonArray }}{{ printf "%s-password" . | quote }}, {{ end }}]
{{- end }}
{{- with $values.tls.existingSecret }}
- value: tls.existingSecret
  kind: Secret
  name: {{ quote . }}
  keys: [tls.crt, tls.key, ca.crt]
  {{- /* The nodes check each other's names, unless `config` turns that off. */}}
  {{- $count := contains "ssl.endpoint.identification.algorithm" (toJson $values.config) | ternary 0 (int $values.replicaCount) }}
  hosts: [{{ range until $count }}{{ include "holdfast.fullname" $ }}-{{ . }}.{{ include "holdfast.podDomain" $ }}, {{ end }}]
{{- end }}
{{- with include "holdfast.externalTlsSecret" . }}
- value: externalAccess.tlsSecret
  kind: Secret
  name: {{ quote . }}
  keys: [tls.crt, tls.key]
  hosts: [{{ range $values.externalAccess.addresses }}{{ splitList ":" . | first | quote }}, {{ end }}]
{{- end }}
{{- $usesS3 := or $values.tieredStorage.enabled $values.restore.url (and $values.backup.enabled $values.backup.url) }}
{{- if and $usesS3 (eq $values.s3.credentials "environment") $values.s3.existingSecret }}
- { value: s3.existingSecret, kind: Secret, name: {{ quote $values.s3.existingSecret }}, keys: [AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY] }
{{- end }}
{{- with and $values.console.enabled ($values.console.oidc).existingSecret }}
- { value: console.oidc.existingSecret, kind: Secret, name: {{ quote . }}, keys: [client-secret] }
{{- end }}
{{- with $values.restore.existingClaim }}
- { value: restore.existingClaim, kind: PersistentVolumeClaim, name: {{ quote . }}, keys: [] }
{{- end }}
{{- range $values.extraEnv }}
{{- range $kind, $source := dict "Secret" (.valueFrom).secretKeyRef "ConfigMap" (.valueFrom).configMapKeyRef }}
{{- if and $source (not ($source).optional) }}
- { value: extraEnv, kind: {{ $kind }}, name: {{ quote $source.name }}, keys: [{{ quote $source.key }}] }
{{- end }}
{{- end }}
{{- end }}
{{- range $volume := $values.extraVolumes }}
{{- range concat (list $volume) (default list ($volume.projected).sources) }}
{{- range $kind, $source := dict "Secret" .secret "ConfigMap" .configMap "PersistentVolumeClaim" .persistentVolumeClaim }}
{{- if and $source (not ($source).optional) }}
- value: extraVolumes
  kind: {{ $kind }}
  name: {{ coalesce $source.secretName $source.name $source.claimName | quote }}
  keys: [{{ range $source.items }}{{ quote .key }}, {{ end }}]
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
