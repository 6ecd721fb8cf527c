{{- include "pyralog.prepare" . }}
{{- $monitoring := .Values.monitoring }}
{{- $labels := merge (include "pyralog.labels" . | fromYaml) $monitoring.labels }}
{{- if $monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "pyralog.name" . }}
  labels: {{- toYaml $labels | nindent 4 }}
spec: {{- .Files.Get "alerts.yaml" | nindent 2 }}
{{- end }}
{{- if $monitoring.enabled }}
{{- if hasKey .Values.config "admin.token" }}
{{- fail "Prometheus reads admin.token from a Secret: move it from config to secretConfig" }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "pyralog.name" . }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "pyralog.selector" . | nindent 6 }}
  endpoints:
    # Only the headless Service has this port, and it also lists the pods that are not ready.
    - port: admin
      scheme: {{ .Values.derived.adminScheme }}
      interval: {{ $monitoring.scrapeInterval | quote }}
      # The alerts expect one job for each cluster.
      relabelings:
        - { action: replace, targetLabel: job, replacement: {{ .Release.Namespace }}/{{ include "pyralog.name" . }} }
      {{- with get .Values.secretConfig "admin.token" }}
      authorization:
        credentials: {{- toYaml . | nindent 10 }}
      {{- end }}
      {{- with $monitoring.tlsConfig }}
      tlsConfig: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
