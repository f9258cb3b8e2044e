{{/*
The files from which a broker starts. They are annotations of its pod, so that it keeps those of its own revision
whatever an upgrade or a rollback does to other objects. With one ConfigMap, a wrong value would reach every pod at its
next restart, and Helm deletes a ConfigMap that is named after its content while pods still need it. Only a seed can
exceed the 256 KiB of annotations, so it has such a ConfigMap. A deleted pod still gets the newest revision.
*/}}
{{- define "holdfast.brokerFiles" -}}
server.properties: {{ include "holdfast.serverProperties" . | toJson }}
users.json: {{ include "holdfast.users" . | toJson }}
{{ (.Files.Glob "files/{start.sh,seed.mjs}").AsConfig }}
{{- if (.Values.rack).enabled }}
{{ (.Files.Glob "files/{rack,kubernetes}.mjs").AsConfig }}
{{- end }}
{{- end }}

{{/*
A seed may be too large for an annotation, so it has a ConfigMap that is named after its content. A pod of the previous
revision then finds none, and needs none, because it has applied its seed.
*/}}
{{- define "holdfast.seedSuffix" -}}
-seed-{{ include "holdfast.seedFile" .Values.seed | sha256sum | trunc 10 }}
{{- end }}

{{/* The hook compares this with the running pods, to know which of them a rollout would replace. */}}
{{- define "holdfast.podChecksum" -}}
{{ include "holdfast.brokerPod" . | sha256sum }}
{{- end }}

{{- define "holdfast.brokerPod" -}}
{{- $name := include "holdfast.fullname" . }}
{{- $selector := include "holdfast.selector" (list . "broker") }}
{{- $files := include "holdfast.brokerFiles" . | fromYaml }}
metadata:
  labels:
    {{- merge (include "holdfast.labels" (list . "broker") | fromYaml) .Values.podLabels | toYaml | nindent 4 }}
  annotations:
    {{- range $file, $text := $files }}
    files.holdfast/{{ $file }}: {{ toJson $text }}
    {{- end }}
    {{- with .Values.podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- include "holdfast.pod" . | nindent 2 }}
  serviceAccountName: {{ $name }}
  {{- with .Values.priorityClassName }}
  priorityClassName: {{ quote . }}
  {{- end }}
  affinity:
    {{- if .Values.affinity }}
    {{- toYaml .Values.affinity | nindent 4 }}
    {{- else }}
    {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (fromYaml $selector)) }}
    podAntiAffinity:
      {{- if eq .Values.podAntiAffinityPreset "hard" }}
      requiredDuringSchedulingIgnoredDuringExecution:
        {{- list $term | toYaml | nindent 8 }}
      {{- else }}
      preferredDuringSchedulingIgnoredDuringExecution:
        {{- list (dict "weight" 100 "podAffinityTerm" $term) | toYaml | nindent 8 }}
      {{- end }}
    {{- end }}
  topologySpreadConstraints:
    {{- with .Values.topologySpreadConstraints }}
    {{- toYaml . | nindent 4 }}
    {{- else }}
    - topologyKey: topology.kubernetes.io/zone
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          {{- $selector | nindent 10 }}
    {{- end }}
  {{- if (.Values.rack).enabled }}
  # Only this container gets a token for Kubernetes.
  initContainers:
    - name: rack
      {{- include "holdfast.container" . | nindent 6 }}
      command: [node, /etc/holdfast/config/rack.mjs]
      env:
        - name: NODE_NAME
          valueFrom:
            fieldRef: { fieldPath: spec.nodeName }
        - { name: TOPOLOGY_KEY, value: {{ .Values.rack.topologyKey | default "topology.kubernetes.io/zone" | quote }} }
        - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
      resources:
        {{- toYaml .Values.toolResources | nindent 8 }}
      volumeMounts:
        - { name: run, mountPath: /run/holdfast }
        - { name: config, mountPath: /etc/holdfast/config }
        - { name: token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount }
  {{- end }}
  containers:
    - name: holdfast
      {{- include "holdfast.container" . | nindent 6 }}
      command: [bash, /etc/holdfast/config/start.sh]
      env:
        - name: POD_NAME
          valueFrom:
            fieldRef: { fieldPath: metadata.name }
        - name: MEMORY_LIMIT_MB
          valueFrom:
            resourceFieldRef: { resource: limits.memory, divisor: 1Mi }
        - { name: POD_DOMAIN, value: {{ include "holdfast.podDomain" . }} }
        - { name: SERVICE_DOMAIN, value: {{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }} }
        - { name: CONTROLLERS, value: {{ include "holdfast.controllers" . | quote }} }
        - { name: CLUSTER_ID, value: {{ include "holdfast.clusterId" . | quote }} }
        - { name: HOLDFAST_READY_FILE, value: /run/holdfast/ready }
        {{- include "holdfast.clientEnv" . | nindent 8 }}
        {{- if .Values.externalAccess.enabled }}
        - { name: EXTERNAL_ADDRESSES, value: {{ join " " .Values.externalAccess.addresses | quote }} }
        {{- end }}
        {{- if or .Values.restore.id .Values.restore.at }}
        - { name: RESTORE_CHOICE, value: {{ empty .Values.restore.at | ternary (print "--id=" (int .Values.restore.id)) (print "--at=" .Values.restore.at) | quote }} }
        - { name: RESTORE_FROM, value: {{ .Values.restore.url | default "/backup" | quote }} }
        {{- if .Values.restore.allowIncomplete }}
        - { name: RESTORE_INCOMPLETE, value: "true" }
        {{- end }}
        {{- end }}
        {{- if or .Values.tieredStorage.enabled .Values.restore.url }}
        {{- include "holdfast.s3Env" . | nindent 8 }}
        {{- end }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - { name: client, containerPort: 9092 }
        - { name: internal, containerPort: 9093 }
        - { name: controller, containerPort: 9094 }
        - { name: http, containerPort: 9095 }
        {{- if .Values.schemaRegistry.enabled }}
        - { name: registry, containerPort: 9097 }
        {{- end }}
        {{- if .Values.externalAccess.enabled }}
        - { name: external, containerPort: 9096 }
        {{- end }}
      # Waits a day for the logs, the quorum and the seed, because a restart would speed up none of them.
      startupProbe:
        exec:
          command: [test, -e, /run/holdfast/ready]
        periodSeconds: 3
        timeoutSeconds: 5
        failureThreshold: 28800
      {{- if not (or .Values.restore.id .Values.restore.at) }}
      readinessProbe:
        httpGet: { path: /caught-up, port: http }
        periodSeconds: 3
        timeoutSeconds: 5
      livenessProbe:
        httpGet: { path: /healthz, port: http }
        timeoutSeconds: 10
        failureThreshold: 6
      {{- end }}
      resources:
        {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        - { name: data, mountPath: /var/lib/kafka/data }
        - { name: run, mountPath: /run/holdfast }
        - { name: config, mountPath: /etc/holdfast/config }
        {{- if .Values.auth.enabled }}
        - { name: auth, mountPath: /etc/holdfast/auth }
        - { name: metrics-token, mountPath: /etc/holdfast/metrics }
        {{- end }}
        {{- if include "holdfast.hasCertificate" . }}
        - { name: tls, mountPath: /etc/holdfast/tls }
        {{- end }}
        {{- if include "holdfast.externalTlsSecret" . }}
        - { name: external-tls, mountPath: /etc/holdfast/external-tls }
        {{- end }}
        {{- if .Values.restore.existingClaim }}
        - { name: backup, mountPath: /backup, readOnly: true }
        {{- end }}
        {{- with .Values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - name: run
      emptyDir: { medium: Memory }
    {{- include "holdfast.configVolume" . | nindent 4 }}
          - downwardAPI:
              items:
                {{- range $file, $_ := $files }}
                - { path: {{ $file }}, fieldRef: { fieldPath: "metadata.annotations['files.holdfast/{{ $file }}']" } }
                {{- end }}
          {{- if .Values.seed }}
          - configMap: { name: {{ $name }}{{ include "holdfast.seedSuffix" . }}, optional: true }
          {{- end }}
    {{- if (.Values.rack).enabled }}
    - name: token
      projected:
        sources:
          - serviceAccountToken: { path: token }
          - configMap: { name: kube-root-ca.crt }
    {{- end }}
    {{- if .Values.auth.enabled }}
    - name: auth
      secret: { secretName: {{ include "holdfast.authSecret" . | quote }} }
    - name: metrics-token
      secret: { secretName: {{ $name }}-metrics, optional: true }
    {{- end }}
    {{- if include "holdfast.hasCertificate" . }}
    - name: tls
      secret:
        secretName: {{ include "holdfast.tlsSecret" . | quote }}
        items:
          - { key: tls.crt, path: tls.crt }
          - { key: tls.key, path: tls.key }
          - { key: ca.crt, path: ca.crt }
    {{- end }}
    {{- with include "holdfast.externalTlsSecret" . }}
    - name: external-tls
      secret: { secretName: {{ quote . }} }
    {{- end }}
    {{- with .Values.restore.existingClaim }}
    - name: backup
      persistentVolumeClaim: { claimName: {{ quote . }} }
    {{- end }}
    {{- with .Values.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
