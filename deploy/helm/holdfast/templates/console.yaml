{{- if and .Values.console.enabled (not (or .Values.restore.id .Values.restore.at)) }}
{{- $selector := include "holdfast.selector" (list . "console") }}
{{- $console := .Values.console }}
{{- $oidc := $console.oidc | default dict }}
{{- $hasTls := or $console.tlsSecret (hasPrefix "https://" (default "" $console.publicUrl)) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "holdfast.metadata" (list . "-console" "console") | nindent 2 }}
spec:
  # There is one pod, because it keeps the sessions in its memory.
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      {{- include "holdfast.toolMetadata" (list . "console") | nindent 6 }}
    spec:
      {{- include "holdfast.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      containers:
        - name: console
          {{- include "holdfast.container" . | nindent 10 }}
          command: [holdfast, console]
          args:
            # Without TLS, only `kubectl port-forward` reaches the console, so that no secret crosses the pods' network.
            - --host={{ if $hasTls }}0.0.0.0{{ else }}127.0.0.1{{ end }}
            - --port=9081
            {{- if $console.readOnly }}
            - --read-only
            {{- end }}
            {{- range $option, $value := dict "sign-in" $console.signIn "public-url" $console.publicUrl "oidc-issuer" $oidc.issuer "oidc-client-id" $oidc.clientId }}
            {{- with $value }}
            - {{ printf "--%s=%s" $option . | quote }}
            {{- end }}
            {{- end }}
            {{- if $console.tlsSecret }}
            - --tls-cert=/etc/holdfast/tls/tls.crt
            - --tls-key=/etc/holdfast/tls/tls.key
            {{- end }}
            {{- range $console.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            {{- include "holdfast.clientEnv" . | nindent 12 }}
            {{- with $oidc.existingSecret }}
            - name: HOLDFAST_OIDC_CLIENT_SECRET
              valueFrom:
                secretKeyRef: { name: {{ quote . }}, key: client-secret }
            {{- end }}
            {{- if $oidc.caConfigMap }}
            - { name: NODE_EXTRA_CA_CERTS, value: /etc/holdfast/issuer/ca.crt }
            {{- end }}
          ports:
            - { name: http, containerPort: 9081 }
          readinessProbe:
            {{- if $hasTls }}
            tcpSocket: { port: http }
            {{- else }}
            exec: { command: [bash, -c, ": < /dev/tcp/127.0.0.1/9081"] }
            {{- end }}
          resources:
            {{- toYaml .Values.toolResources | nindent 12 }}
          volumeMounts:
            - { name: config, mountPath: /etc/holdfast/config }
            {{- if $console.tlsSecret }}
            - { name: tls, mountPath: /etc/holdfast/tls }
            {{- end }}
            {{- if $oidc.caConfigMap }}
            - { name: issuer, mountPath: /etc/holdfast/issuer }
            {{- end }}
      volumes:
        {{- with $console.tlsSecret }}
        - { name: tls, secret: { secretName: {{ quote . }} } }
        {{- end }}
        {{- with $oidc.caConfigMap }}
        - { name: issuer, configMap: { name: {{ quote . }} } }
        {{- end }}
        {{- include "holdfast.configVolume" . | nindent 8 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "holdfast.metadata" (list . "-console" "console") | nindent 2 }}
spec:
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - { name: http, port: 9081 }
{{- if ($console.ingress).enabled }}
{{- $host := (urlParse $console.publicUrl).hostname | lower }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "holdfast.metadata" (list . "-console" "console") | nindent 2 }}
  annotations: {{ $console.ingress.annotations | default dict | toJson }}
spec:
  {{- with $console.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote $host }}]
      {{- with $console.ingress.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: { name: {{ include "holdfast.fullname" . }}-console, port: { name: http } }
{{- end }}
{{- end }}
