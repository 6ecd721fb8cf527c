{{/*
Values without effect that expose and lose nothing, as a YAML list of sentences. They are no errors, because one file
may hold the details of a feature that another file turns off.
*/}}
{{- define "pyralog.warnings" -}}
{{- $values := .Values -}}
{{- if $values.derived.lacksAuthorizer }}
- There is no authorizer, so everyone who can log in may do everything. Set authorizer.class.name and super.users in config, or confirm it with sasl.authorizer=false.
{{- end }}
{{- range $need, $isSet := include "pyralog.dependentValues" . | fromYaml }}
{{- range $name, $_ := $isSet }}
{{- if $_ }}
- {{ $name }} has no effect without {{ $need }}.
{{- end }}
{{- end }}
{{- end }}
{{- range include "pyralog.unreadVariables" . | fromYamlArray }}
- The brokers do not read the variable {{ . }}. Put settings into config or secretConfig.
{{- end }}
{{- end -}}

{{/* The names of the variables that look like settings, and that no setting refers to, as a YAML list. */}}
{{- define "pyralog.unreadVariables" -}}
{{- $pattern := "^(PYRALOG_ADMIN_TOKEN|KAFKA_(CFG|ADMIN|ALLOW|AUTHORIZER|CONSOLE|LISTENER|LOG|SASL|SSL|SUPER)_\\w+)$" -}}
{{- $variables := concat (.Values.extraEnvVars | default list) (.Values.extraEnv | default list) -}}
{{- range $variables }}
{{- $name := toString .name }}
{{- $isUsed := or (toJson $.Values.config | contains (printf ":%s}" $name)) (toJson $variables | contains (printf "$(%s)" $name)) }}
{{- if and (regexMatch $pattern $name) (not $isUsed) }}
- {{ $name }}
{{- end }}
{{- end }}
{{- end -}}

{{/* For each feature that is off: its values, and whether each differs from its default. As YAML. */}}
{{- define "pyralog.dependentValues" -}}
{{- $values := .Values -}}
{{- $external := $values.external -}}
{{- if not $external.enabled }}
external.enabled=true:
  external.type: {{ ne $external.type "NodePort" }}
  {{- range list "addresses" "domain" "advertisedPorts" "annotations" "loadBalancerSourceRanges" }}
  external.{{ . }}: {{ not (empty (get $external .)) }}
  {{- end }}
  listeners.external.protocol: {{ not (empty $values.listeners.external.protocol) }}
  ports.external: {{ not (empty $values.ports.external) }}
{{- else if eq $external.type "localhost" }}
a Service for each broker:
  external.annotations: {{ not (empty $external.annotations) }}
{{- end }}
{{- if not $values.monitoring.enabled }}
monitoring.enabled=true:
  monitoring.scrapeInterval: {{ ne $values.monitoring.scrapeInterval "30s" }}
  monitoring.tlsConfig: {{ not (empty $values.monitoring.tlsConfig) }}
  monitoring.labels: {{ not (or $values.monitoring.alerts (empty $values.monitoring.labels)) }}
{{- end }}
{{- if not $values.rackAwareness.enabled }}
rackAwareness.enabled=true:
  rackAwareness.nodeLabel: {{ ne $values.rackAwareness.nodeLabel "topology.kubernetes.io/zone" }}
{{- end }}
{{- if not $values.sasl.users }}
sasl.users:
  sasl.jobAnnotations: {{ not (empty $values.sasl.jobAnnotations) }}
{{- end }}
{{- end -}}
