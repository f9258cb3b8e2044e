{{/* The properties that `config` cannot replace. files/start.sh adds those that differ between the nodes. */}}
{{- define "holdfast.fixedProperties" -}}
{{- $protocol := include "holdfast.protocol" . -}}
controller.quorum.voters={{ include "holdfast.addresses" (list . "ID@HOST:9094") }}
controller.listener.names=CONTROLLER
inter.broker.listener.name=INTERNAL
listener.security.protocol.map=CLIENT:{{ $protocol }},INTERNAL:{{ $protocol }},CONTROLLER:{{ $protocol }},EXTERNAL:{{ $protocol }}
http.listeners={{ if and .Values.auth.enabled (not .Values.tls.enabled) }}https://{{ end }}:9095
log.dirs=/var/lib/kafka/data/kafka
holdfast.schema.registry={{ .Values.schemaRegistry.enabled }}
{{- if .Values.schemaRegistry.enabled }}
holdfast.schema.registry.listener=http://:9097
{{- end }}
config.providers=dir,env
config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
{{- if .Values.tls.enabled }}
ssl.keystore.location=/etc/holdfast/tls
ssl.truststore.location=/etc/holdfast/tls/ca.crt
{{- else if .Values.auth.enabled }}
listener.name.client.ssl.keystore.location=/etc/holdfast/tls
{{- end }}
{{- if include "holdfast.hasCertificate" . }}
ssl.allow.dn.changes=true
ssl.allow.san.changes=true
{{- end }}
{{- if include "holdfast.externalTlsSecret" . }}
listener.name.external.ssl.keystore.location=/etc/holdfast/external-tls
{{- end }}
{{- if .Values.auth.enabled }}
{{- $module := "org.apache.kafka.common.security.plain.PlainLoginModule required" }}
{{- $password := "\"${dir:/etc/holdfast/auth:%s-password}\"" }}
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
sasl.mechanism.inter.broker.protocol=PLAIN
sasl.mechanism.controller.protocol=PLAIN
{{- range list "internal" "controller" }}
listener.name.{{ . }}.sasl.enabled.mechanisms=PLAIN
listener.name.{{ . }}.plain.sasl.jaas.config={{ $module }} username="broker" password={{ printf $password "broker" }} user_broker={{ printf $password "broker" }};
{{- end }}
{{- range .Values.externalAccess.enabled | ternary (list "client" "external") (list "client") }}
listener.name.{{ . }}.plain.sasl.jaas.config={{ $module }}{{ range prepend $.Values.auth.users "admin" }} user_{{ . }}={{ printf $password . }}{{ end }};
{{- end }}
{{- end }}
{{- include "holdfast.tierProperties" . }}
{{- end }}

{{- define "holdfast.tierProperties" -}}
{{- if .Values.tieredStorage.enabled }}
remote.log.storage.system.enable=true
remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
rsm.config.storage.s3.bucket.name={{ required "tieredStorage.enabled needs tieredStorage.bucket." .Values.tieredStorage.bucket }}
rsm.config.storage.s3.region={{ .Values.s3.region }}
rsm.config.storage.aws.credentials.source={{ .Values.s3.credentials }}
{{- with .Values.s3.endpoint }}
rsm.config.storage.s3.endpoint.url={{ . }}
{{- end }}
{{- with .Values.tieredStorage.prefix }}
rsm.config.key.prefix={{ . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "holdfast.defaultProperties" -}}
{{- $replicas := min 3 (include "holdfast.controllers" .) -}}
default.replication.factor: {{ $replicas }}
offsets.topic.replication.factor: {{ $replicas }}
transaction.state.log.replication.factor: {{ $replicas }}
share.coordinator.state.topic.replication.factor: {{ $replicas }}
min.insync.replicas: {{ min 2 $replicas }}
transaction.state.log.min.isr: {{ min 2 $replicas }}
share.coordinator.state.topic.min.isr: {{ min 2 $replicas }}
# Balances the leaders soon after a rollout.
leader.imbalance.check.interval.seconds: 30
{{- if .Values.auth.enabled }}
sasl.enabled.mechanisms: PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
{{- end }}
{{- if .Values.tieredStorage.enabled }}
rlmm.config.remote.log.metadata.topic.replication.factor: {{ $replicas }}
{{- end }}
{{- end }}

{{- define "holdfast.serverProperties" -}}
{{- $fixed := include "holdfast.fixedProperties" . -}}
{{- $ofNode := list "node.id" "broker.id" "process.roles" "listeners" "advertised.listeners" "log.dir" "holdfast.metrics.token" -}}
{{- $properties := include "holdfast.defaultProperties" . | fromYaml -}}
{{- range $name, $value := .Values.config -}}
  {{- if or (has $name $ofNode) (contains (printf "\n%s=" $name) (print "\n" $fixed)) -}}
    {{- fail (printf "config cannot have %s, because the chart sets it from its other values." $name) -}}
  {{- end -}}
  {{- if not (kindIs "invalid" $value) }}{{ $_ := set $properties $name $value }}{{ end -}}
{{- end -}}
{{- if .Values.auth.enabled -}}
  {{- $_ := list "User:broker" "User:admin" (get $properties "super.users") | compact | join ";" | set $properties "super.users" -}}
{{- end -}}
{{ $fixed }}
{{- range $name, $value := $properties }}
{{ $name }}={{ include "holdfast.configValue" (list $name $value) }}
{{- end }}
{{- end }}

{{/* Takes a name and a value. JSON has the same escapes as a properties file, and no exponent for large numbers. */}}
{{- define "holdfast.configValue" -}}
{{- $value := last . -}}
{{- if and (kindIs "float64" $value) (gt (float64 $value) 9007199254740991.0) -}}
  {{- fail (printf "%s is about %v, and Helm rounds such numbers. Put it in quotes." (first .) $value) -}}
{{- end -}}
{{ toRawJson $value | trimPrefix "\"" | trimSuffix "\"" }}
{{- end }}

{{/* Takes a seed, and returns it as a seed file, whose configs must be strings. */}}
{{- define "holdfast.seedFile" -}}
{{- $seed := deepCopy . -}}
{{- range $entry := concat (default list $seed.topics) (default list $seed.groups) -}}
  {{- if and (kindIs "map" $entry) (kindIs "map" $entry.configs) -}}
    {{- range $name, $value := $entry.configs -}}
      {{- if has (kindOf $value) (list "float64" "int64" "bool") -}}
        {{- $_ := include "holdfast.configValue" (list $name $value) | set $entry.configs $name -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{ toJson $seed }}
{{- end }}

{{- define "holdfast.clientProperties" -}}
security.protocol={{ include "holdfast.protocol" . }}
{{- if .Values.tls.enabled }}
ssl.truststore.location=/etc/holdfast/config/ca.crt
{{- else if .Values.auth.enabled }}
https.ca.location=/etc/holdfast/config/ca.crt
{{- end }}
{{- if .Values.auth.enabled }}
config.providers=env
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="${env:ADMIN_PASSWORD}";
{{- end }}
{{- end }}
