{{- define "holdfast.backupPod" -}}
{{- $backup := .Values.backup -}}
metadata:
  {{- include "holdfast.toolMetadata" (list . "backup") | nindent 2 }}
spec:
  {{- include "holdfast.pod" . | nindent 2 }}
  serviceAccountName: {{ include "holdfast.fullname" . }}
  {{- if $backup.continuous }}
  # A stop writes a last increment.
  terminationGracePeriodSeconds: 120
  {{- else }}
  restartPolicy: Never
  {{- end }}
  containers:
    - name: backup
      {{- include "holdfast.container" . | nindent 6 }}
      {{- if $backup.continuous }}
      command: [holdfast, backup, run, {{ $backup.url | default "/backup" | quote }}, --every={{ $backup.every | default "5s" }}, --keep-for={{ $backup.keepFor | default "2d" }}]
      {{- else }}
      command: [holdfast, backup, create, {{ $backup.url | default "/backup" | quote }}, --keep={{ int $backup.keep }}]
      {{- end }}
      env:
        {{- include "holdfast.clientEnv" . | nindent 8 }}
        {{- if $backup.url }}
        {{- include "holdfast.s3Env" . | nindent 8 }}
        {{- end }}
      resources:
        {{- toYaml .Values.toolResources | nindent 8 }}
      volumeMounts:
        - { name: config, mountPath: /etc/holdfast/config }
        {{- if $backup.existingClaim }}
        - { name: backup, mountPath: /backup }
        {{- end }}
  volumes:
    {{- include "holdfast.configVolume" . | nindent 4 }}
    {{- with $backup.existingClaim }}
    - name: backup
      persistentVolumeClaim: { claimName: {{ quote . }} }
    {{- end }}
{{- end }}

{{- if and .Values.backup.enabled (not (or .Values.restore.id .Values.restore.at)) }}
{{- if .Values.backup.continuous }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "holdfast.metadata" (list . "-backup" "backup") | nindent 2 }}
spec:
  # Only one may write.
  strategy: { type: Recreate }
  selector:
    matchLabels:
      {{- include "holdfast.selector" (list . "backup") | nindent 6 }}
  template:
    {{- include "holdfast.backupPod" . | nindent 4 }}
{{- else }}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "holdfast.metadata" (list . "-backup" "backup") | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        {{- include "holdfast.backupPod" . | nindent 8 }}
{{- end }}
{{- end }}
