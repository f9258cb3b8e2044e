{{- $name := include "holdfast.fullname" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "holdfast.metadata" (list . "" "broker") | nindent 2 }}
  annotations:
    holdfast/mode: {{ include "holdfast.mode" . }}
    holdfast/cluster-id: {{ include "holdfast.clusterId" . | quote }}
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: {{ $name }}-headless
  # No pod becomes ready before a majority runs. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels:
      {{- include "holdfast.selector" (list . "broker") | nindent 6 }}
  template:
    {{- $pod := include "holdfast.brokerPod" . | fromYaml }}
    {{- with $pod.Error }}{{ fail . }}{{ end }}
    {{- $_ := include "holdfast.podChecksum" . | set $pod.metadata.annotations "checksum/pod" }}
    {{- toYaml $pod | nindent 4 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        annotations:
          holdfast/controllers: {{ include "holdfast.controllers" . | quote }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.persistence.size }} }
