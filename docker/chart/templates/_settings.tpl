{{/*
The settings that follow from the objects of the chart, as YAML. Users cannot set them. Kubernetes expands $(NAME), and
scripts/start.sh adds the advertised listeners and the rack.
*/}}
{{- define "pyralog.ownSettings" -}}
{{- $derived := .Values.derived -}}
{{- $ports := $derived.ports -}}
{{- $voters := list -}}
{{- range until (int $derived.voters) -}}
  {{- $voters = append $voters (printf "%d@%s-%d.%s:%d" . (include "pyralog.name" $) . (include "pyralog.domain" $) (int $ports.controller)) -}}
{{- end -}}
{{- $listeners := list -}}
{{- $protocols := list -}}
{{- range $listener, $protocol := $derived.protocols -}}
  {{- $host := and (eq $listener "external") (eq $.Values.external.type "localhost") | ternary "127.0.0.1" "" -}}
  {{- $listeners = append $listeners (printf "%s://%s:%d" (upper $listener) $host (get $ports $listener | int)) -}}
  {{- $protocols = append $protocols (printf "%s:%s" (upper $listener) $protocol) -}}
{{- end -}}
node.id: $(POD_INDEX)
log.dirs: /var/lib/kafka/data/pyralog
listeners: {{ join "," $listeners }}
listener.security.protocol.map: {{ join "," $protocols }}
controller.listener.names: CONTROLLER
controller.quorum.voters: {{ join "," $voters }}
cluster.founding.nodes: $(FOUNDING_NODES)
initial.cluster.id: {{ include "pyralog.clusterId" . | quote }}
admin.port: {{ $ports.admin | quote }}
{{- if $derived.plansForLimit }}
total.memory.bytes: $(MEMORY_BYTES)
{{- end }}
{{- range $api, $number := pick $ports "registry" "rest" }}
{{ $api }}.port: {{ $number | quote }}
{{- end }}
{{- if .Values.secretConfig }}
config.providers.env.class: org.apache.kafka.common.config.provider.EnvVarConfigProvider
{{- end }}
{{- if or .Values.tls.secretName .Values.sasl.existingSecret }}
config.providers.mounted.class: org.apache.kafka.common.config.provider.DirectoryConfigProvider
{{- end }}
{{- if .Values.tls.secretName }}
ssl.keystore.key: ${mounted:/etc/pyralog/tls:tls.key}
ssl.keystore.certificate.chain: ${mounted:/etc/pyralog/tls:tls.crt}
{{- with .Values.tls.caKey }}
ssl.truststore.location: /etc/pyralog/tls/{{ . }}
{{- end }}
{{- end }}
{{- if .Values.sasl.existingSecret }}
{{- if hasPrefix "SASL" $derived.protocols.controller }}
sasl.mechanism.controller.protocol: SCRAM-SHA-512
listener.name.controller.sasl.enabled.mechanisms: SCRAM-SHA-512
listener.name.controller.scram-sha-512.sasl.jaas.config: ${mounted:/run/pyralog:broker.jaas}
{{- end }}
{{- if hasPrefix "SASL" $derived.protocols.client }}
{{- /* As a PLAIN user, admin needs no entry in the metadata, so it also exists in an older or restored cluster. */}}
listener.name.client.plain.sasl.jaas.config: ${mounted:/run/pyralog:admin.jaas}
{{- end }}
{{- end }}
{{- end -}}

{{/* The settings that `config` and `secretConfig` may replace, as YAML. */}}
{{- define "pyralog.defaultSettings" -}}
{{- if .Values.sasl.existingSecret }}
{{- $mechanisms := get .Values.config "sasl.enabled.mechanisms" | default "SCRAM-SHA-512,SCRAM-SHA-256" | include "pyralog.text" }}
sasl.enabled.mechanisms: {{ quote $mechanisms }}
{{- if hasPrefix "SASL" .Values.derived.protocols.client }}
listener.name.client.sasl.enabled.mechanisms: {{ append (nospace $mechanisms | splitList ",") "PLAIN" | uniq | join "," | quote }}
{{- end }}
authorizer.class.name: {{ ternary "org.apache.kafka.metadata.authorizer.StandardAuthorizer" "none" .Values.sasl.authorizer }}
{{- end }}
{{- if and .Values.external.enabled (not (has "http.security.listener" (keys .Values.config .Values.secretConfig))) }}
{{- /* The HTTP ports serve clients inside the cluster, and would otherwise follow the external listener. */}}
{{- /* Users that only the external listener defines keep their access to the console. */}}
{{- $hasOwnUsers := has "listener.name.external.plain.sasl.jaas.config" (keys .Values.config .Values.secretConfig) }}
{{- if and .Values.sasl.existingSecret (hasPrefix "SASL" .Values.derived.protocols.client) (not $hasOwnUsers) }}
http.security.listener: CLIENT
{{- end }}
{{- /* These also work if the console needs the passwords of the external listener. */}}
{{- range $api, $_ := pick .Values.ports "registry" "rest" }}
{{ $api }}.security.listener: CLIENT
{{- end }}
{{- end }}
{{- end -}}

{{/* All settings, as the arguments of a container. */}}
{{- define "pyralog.settingArguments" -}}
{{- $settings := merge (include "pyralog.ownSettings" . | fromYaml) (include "pyralog.defaultSettings" . | fromYaml) -}}
{{- range $key, $value := .Values.config -}}
  {{- /* Distinguished names contain commas, so Kafka separates these with semicolons. */ -}}
  {{- if and (eq $key "super.users") (kindIs "slice" $value) }}{{ $value = join ";" $value }}{{ end -}}
  {{- /* Kubernetes reads $$ as $, and expands nothing after it. */ -}}
  {{- $_ := set $settings $key (include "pyralog.text" $value | replace "$" "$$") -}}
{{- end -}}
{{- range $index, $key := keys .Values.secretConfig | sortAlpha -}}
  {{- $_ := set $settings $key (printf "${env:SECRET_%d}" $index) -}}
{{- end -}}
{{- /* These two lists have elements of both the user and the chart. */ -}}
{{- $providers := get $settings "config.providers" | nospace | splitList "," -}}
{{- if .Values.secretConfig }}{{ $providers = append $providers "env" }}{{ end -}}
{{- if or .Values.tls.secretName .Values.sasl.existingSecret }}{{ $providers = append $providers "mounted" }}{{ end -}}
{{- with compact $providers }}{{ $_ := set $settings "config.providers" (uniq . | join ",") }}{{ end -}}
{{- if .Values.sasl.existingSecret -}}
  {{- $_ := set $settings "super.users" (list "User:admin" "User:broker" (get $settings "super.users") | compact | join ";") -}}
{{- end -}}
{{- range $key, $value := $settings }}
- {{ printf "--override=%s=%s" $key $value | quote }}
{{- end }}
{{- end -}}
