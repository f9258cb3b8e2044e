{{- /* The right of files/rack.mjs. Its name is not in a namespace, so it contains that. */ -}}
{{- if (.Values.rack).enabled }}
{{- $name := include "holdfast.fullname" . }}
{{- $metadata := dict "name" (printf "%s:%s:rack" .Release.Namespace $name) "labels" (include "holdfast.labels" (list . "broker") | fromYaml) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {{ toJson $metadata }}
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {{ toJson $metadata }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $metadata.name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }} }
{{- end }}
