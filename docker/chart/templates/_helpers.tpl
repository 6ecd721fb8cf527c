{{/* Short enough for the suffixes of pods, Services and revision labels. */}}
{{- define "pyralog.name" -}}
{{- $name := contains "pyralog" .Release.Name | ternary .Release.Name (printf "%s-pyralog" .Release.Name) -}}
{{- $name | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{- define "pyralog.selector" -}}
app.kubernetes.io/name: pyralog
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "pyralog.labels" -}}
{{ include "pyralog.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{/* What follows the name of a pod in its DNS name. */}}
{{- define "pyralog.domain" -}}
{{ include "pyralog.name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* The same at every rendering. Kafka's form is 16 bytes in base64, so the last character has only two bits. */}}
{{- define "pyralog.clusterId" -}}
{{ include "pyralog.domain" . | sha256sum | trunc 21 }}A
{{- end -}}

{{/* The settings that follow from the objects of the chart, as YAML. Kubernetes expands $(NAME). */}}
{{- define "pyralog.ownSettings" -}}
{{- $domain := include "pyralog.domain" . -}}
{{- $ports := .Values.ports -}}
{{- $voters := list -}}
{{- range until (int .Values.voters) -}}
{{- $voters = append $voters (printf "%d@%s-%d.%s:%d" . (include "pyralog.name" $) . $domain (int $ports.controller)) -}}
{{- end -}}
node.id: $(POD_INDEX)
log.dirs: /var/lib/kafka/data/pyralog
listeners: CLIENT://:{{ $ports.client }},CONTROLLER://:{{ $ports.controller }}
advertised.listeners: CLIENT://$(POD_NAME).{{ $domain }}:{{ $ports.client }},CONTROLLER://$(POD_NAME).{{ $domain }}:{{ $ports.controller }}
listener.security.protocol.map: CLIENT:{{ .Values.securityProtocol }},CONTROLLER:{{ .Values.securityProtocol }}
controller.listener.names: CONTROLLER
controller.quorum.voters: {{ join "," $voters }}
cluster.founding.nodes: $(FOUNDING_NODES)
initial.cluster.id: {{ include "pyralog.clusterId" . | quote }}
admin.port: {{ $ports.admin | quote }}
{{- if include "pyralog.memoryResource" . }}
total.memory.bytes: $(MEMORY_BYTES)
{{- end }}
{{- range $api, $number := pick $ports "registry" "rest" }}
{{ $api }}.port: {{ $number | quote }}
{{- end }}
{{- if .Values.secretConfig }}
config.providers: env
config.providers.env.class: org.apache.kafka.common.config.provider.EnvVarConfigProvider
{{- end }}
{{- end -}}

{{/* The limit that the brokers plan for; empty if there is none, or if the user has set the total. */}}
{{- define "pyralog.memoryResource" -}}
{{- if has "total.memory.bytes" (keys .Values.config .Values.secretConfig) -}}
{{- else if ((.Values.resources).limits).memory -}}
limits.memory
{{- end -}}
{{- end -}}

{{/* A value of `config` as text. Helm would print large numbers with an exponent. */}}
{{- define "pyralog.text" -}}
{{- if kindIs "string" . }}{{ . }}{{ else if kindIs "slice" . }}{{ join "," . }}{{ else }}{{ toJson . }}{{ end -}}
{{- end -}}

{{- define "pyralog.validate" -}}
{{- if gt (int .Values.voters) (int .Values.replicas) -}}
{{- fail (printf "voters=%d needs as many pods, but replicas=%d" (int .Values.voters) (int .Values.replicas)) -}}
{{- end -}}
{{- $own := include "pyralog.ownSettings" . | fromYaml -}}
{{- $keys := keys .Values.config .Values.secretConfig -}}
{{- range $keys -}}
{{- if or (hasKey $own .) (has . (list "broker.id" "log.dir" "process.roles" "admin.host")) -}}
{{- fail (printf "%s is set by the chart: remove it from config and secretConfig" .) -}}
{{- end -}}
{{- if and (hasKey $.Values.config .) (hasKey $.Values.secretConfig .) -}}
{{- fail (printf "%s is in both config and secretConfig" .) -}}
{{- end -}}
{{- end -}}
{{- $isSecured := or (ne .Values.securityProtocol "PLAINTEXT") (has "authorizer.class.name" $keys) -}}
{{- if and $isSecured (not (has "admin.token" $keys)) -}}
{{- fail "a secured cluster needs admin.token in secretConfig: without it the probes cannot reach the admin port" -}}
{{- end -}}
{{- end -}}
