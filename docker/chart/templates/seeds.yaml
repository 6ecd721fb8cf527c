{{- include "pyralog.prepare" . -}}
{{- if .Values.seeds -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "pyralog.name" . }}-seeds
  labels: {{- include "pyralog.labels" . | nindent 4 }}
data:
  seeds.jsonl: |
    {{- range .Values.seeds }}
    {{ toRawJson . }}
    {{- end }}
{{- end }}
