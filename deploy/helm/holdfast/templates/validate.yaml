{{- /* The rules between values, which values.schema.json could not explain. */ -}}
{{- with .Values }}
{{- $brokers := int .replicaCount }}
{{- if gt (int .controllers) $brokers }}
  {{- fail (printf "controllers is %v, but must be at most replicaCount, which is %d." .controllers $brokers) }}
{{- end }}
{{- if regexMatch ":[^/]*$" .image.repository }}
  {{- fail (printf "image.repository is %s, but its tag belongs in image.tag." .image.repository) }}
{{- end }}
{{- if and .externalAccess.enabled (lt (len .externalAccess.addresses) $brokers) }}
  {{- fail (printf "externalAccess.addresses has %d, but needs a HOST:PORT for each of the %d brokers." (len .externalAccess.addresses) $brokers) }}
{{- end }}
{{- with .externalAccess }}
  {{- if and .loadBalancerSourceRanges (ne .type "LoadBalancer") }}
    {{- fail (printf "externalAccess.loadBalancerSourceRanges needs the type LoadBalancer, not %s." .type) }}
  {{- end }}
  {{- if and .tlsSecret (not $.Values.tls.enabled) }}
    {{- fail "externalAccess.tlsSecret needs tls.enabled=true." }}
  {{- end }}
{{- end }}
{{- if and (.rack).enabled (get (default dict .config) "broker.rack") }}
  {{- fail "config cannot have broker.rack, because rack.enabled sets it." }}
{{- end }}
{{- if or (has "admin" .auth.users) (has "broker" .auth.users) }}
  {{- fail "auth.users cannot have admin or broker, because the chart creates these users." }}
{{- end }}
{{- with .console }}
  {{- if and .signIn (not $.Values.auth.enabled) }}
    {{- fail "console.signIn needs auth.enabled=true." }}
  {{- end }}
  {{- if and (.ingress).enabled (not (hasPrefix "https://" (default "" .publicUrl))) }}
    {{- fail "console.ingress needs a console.publicUrl that begins with https://." }}
  {{- end }}
  {{- if and .enabled .publicUrl (not (regexMatch "^(https://|http://(localhost|127[.]0[.]0[.]1)(:|/|$))" .publicUrl)) }}
    {{- fail (printf "With console.publicUrl=%s, passwords and tokens would not be encrypted. Use https://, or leave it out and use kubectl port-forward." .publicUrl) }}
  {{- end }}
  {{- if has .signIn (list "sso" "both") }}
    {{- if not (and .publicUrl (.oidc).issuer (.oidc).clientId) }}
      {{- fail (printf "console.signIn=%s needs console.publicUrl, console.oidc.issuer and console.oidc.clientId." .signIn) }}
    {{- end }}
    {{- if not (contains "OAUTHBEARER" (toJson (list $.Values.config $.Values.extraEnv))) }}
      {{- fail "Single sign-on needs OAUTHBEARER in sasl.enabled.mechanisms of config: see docs/guide/team.md." }}
    {{- end }}
  {{- else if or (.oidc).issuer (.oidc).clientId }}
    {{- fail "console.oidc needs console.signIn=sso or both." }}
  {{- end }}
{{- end }}
{{- if .seed.users }}
  {{- fail "seed.users would put passwords into a ConfigMap. List the names in auth.users." }}
{{- end }}
{{- if and (not .auth.enabled) (or .auth.users .auth.existingSecret .seed.acls) }}
  {{- fail "auth.users, auth.existingSecret and seed.acls need auth.enabled=true." }}
{{- end }}
{{- if and (not .tls.enabled) .tls.existingSecret }}
  {{- fail "tls.existingSecret needs tls.enabled=true." }}
{{- end }}
{{- range .seed.acls }}
  {{- if not (has .user (append $.Values.auth.users "*")) }}
    {{- fail (printf "seed.acls has the user %v, who must be in auth.users." .user) }}
  {{- end }}
{{- end }}
{{- if and .seed.schemas (or .auth.enabled .tls.enabled (not .schemaRegistry.enabled)) }}
  {{- fail "seed.schemas needs schemaRegistry.enabled, without auth and tls. Otherwise use `holdfast schema register`." }}
{{- end }}
{{- if and .backup.enabled (eq (empty .backup.url) (empty .backup.existingClaim)) }}
  {{- fail "backup.enabled needs either backup.url or backup.existingClaim." }}
{{- end }}
{{- with .restore }}
  {{- if and (or .id .at .url .existingClaim) (or (eq (empty .id) (empty .at)) (eq (empty .url) (empty .existingClaim))) }}
    {{- fail "A restore needs restore.id or restore.at, and either restore.url or restore.existingClaim." }}
  {{- end }}
{{- end }}
{{- end }}
