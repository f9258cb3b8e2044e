{{- /* The hook that runs files/hook/prepare.mjs. */ -}}
{{- define "holdfast.hookMetadata" -}}
{{ include "holdfast.metadata" (list . "-prepare" "prepare") }}
annotations:
  helm.sh/hook: pre-install,pre-upgrade,pre-rollback
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}

{{- $name := include "holdfast.fullname" . }}
{{- $release := include "holdfast.release" . | fromJson }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "holdfast.hookMetadata" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "holdfast.hookMetadata" . | nindent 2 }}
rules:
  - { apiGroups: [apps], resources: [statefulsets], verbs: [list] }
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get, delete] }
  - { apiGroups: [""], resources: [pods], verbs: [list] }
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: [{{ range until (int .Values.replicaCount) }}data-{{ $name }}-{{ . }}, {{ end }}]
    verbs: [get, patch]
  {{- range $release.references }}
  - { apiGroups: [""], resources: [{{ lower .kind }}s], resourceNames: [{{ quote .name }}], verbs: [get] }
  {{- end }}
  {{- if or $release.hasLogins $release.hosts }}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ $name }}-auth, {{ $name }}-metrics, {{ $name }}-revoked, {{ $name }}-tls]
    verbs: [get, update]
  - { apiGroups: [""], resources: [configmaps], resourceNames: [{{ $name }}-ca], verbs: [get, update] }
  - { apiGroups: [""], resources: [secrets, configmaps], verbs: [create] }
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "holdfast.hookMetadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-prepare }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-prepare, namespace: {{ quote .Release.Namespace }} }
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "holdfast.hookMetadata" . | nindent 2 }}
data:
  {{- (.Files.Glob "files/hook/*.mjs").AsConfig | nindent 2 }}
  {{- (.Files.Glob "files/kubernetes.mjs").AsConfig | nindent 2 }}
  {{- $seed := .Values.seed | default dict | deepCopy }}
  {{- range .Values.auth.users }}
    {{- $seed = merge $seed (dict "users" (dict . "placeholder")) }}
  {{- end }}
  seed.json: {{ include "holdfast.seedFile" $seed | quote }}
  config.properties: |
    # A minimal broker, with the values of `config` that need no volume or variable.
    node.id=9
    process.roles=broker
    controller.listener.names=CONTROLLER
    controller.quorum.voters={{ include "holdfast.addresses" (list . "ID@HOST:9094") }}
    {{- include "holdfast.tierProperties" . | indent 4 }}
    {{- range $name, $value := .Values.config }}
    {{- if not (or (kindIs "invalid" $value) (contains "${" (toString $value))) }}
    {{ $name }}={{ include "holdfast.configValue" (list $name $value) }}
    {{- end }}
    {{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "holdfast.hookMetadata" . | nindent 2 }}
    helm.sh/hook-weight: "1"
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    metadata:
      {{- include "holdfast.toolMetadata" (list . "prepare") | nindent 6 }}
    spec:
      {{- include "holdfast.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}-prepare
      restartPolicy: Never
      containers:
        - name: prepare
          {{- include "holdfast.container" . | nindent 10 }}
          command: [node, /etc/holdfast/hook/prepare.mjs]
          env:
            - { name: RELEASE, value: {{ toJson $release | quote }} }
            - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
            {{- include "holdfast.clientEnv" . | nindent 12 }}
          resources:
            {{- toYaml .Values.toolResources | nindent 12 }}
          volumeMounts:
            - { name: config, mountPath: /etc/holdfast/config }
            - { name: hook, mountPath: /etc/holdfast/hook }
      volumes:
        {{- include "holdfast.configVolume" . | nindent 8 }}
        - name: hook
          configMap: { name: {{ $name }}-prepare }
