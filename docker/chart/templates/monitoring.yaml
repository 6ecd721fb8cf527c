{{- /* `helm upgrade --reuse-values` from an older chart has no such value. */}}
{{- $monitoring := .Values.monitoring | default dict }}
{{- $labels := merge (include "pyralog.labels" . | fromYaml) ($monitoring.labels | default dict) }}
{{- if $monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "pyralog.name" . }}
  labels: {{- toYaml $labels | nindent 4 }}
spec: {{- .Files.Get "alerts.yaml" | nindent 2 }}
{{- end }}
