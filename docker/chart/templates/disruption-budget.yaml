{{- include "pyralog.prepare" . -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "pyralog.name" . }}
  labels: {{- include "pyralog.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "pyralog.selector" . | nindent 6 }}
